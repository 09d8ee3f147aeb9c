package kubernetes

import (
	"net/http"
	"net/http/httptest"
	"testing"

	"github.com/strongroom/strongroom/internal/engine"
	"github.com/strongroom/strongroom/test/helpers/kubetest"
	"github.com/strongroom/strongroom/test/helpers/poll"
)

// A namespace whose labels cannot be read must not pass as one without labels.
func TestSelectorFailsClosed(t *testing.T) {
	s := newSigner(t)
	for name, c := range map[string]struct {
		status int
		body   object
		kind   engine.Kind
		want   string
	}{
		"deleted":           {http.StatusNotFound, nil, engine.Denied, "namespace not authorized"},
		"an outage":         {http.StatusInternalServerError, nil, engine.Upstream, "status 500"},
		"not a namespace":   {http.StatusOK, object{}, engine.Upstream, "did not return the namespace"},
		"another namespace": {http.StatusOK, object{"kind": "Namespace", "metadata": object{"name": "other"}}, engine.Upstream, "did not return the namespace"},
	} {
		server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) { send(w, c.status, c.body) }))
		defer server.Close()
		f := mountMethod(t)
		f.must(t, engine.Update, "config", object{"kubernetes_host": server.URL, "local_token_verification": true, "pem_keys": []string{s.publicPEM(t)}})
		f.must(t, engine.Create, "role/r", object{"bound_service_account_names": "*",
			"bound_service_account_namespace_selector": `{"matchExpressions":[{"key":"blocked","operator":"DoesNotExist"}]}`})
		_, err := f.login("r", s.token(t, "apps", "default", nil))
		wantError(t, name, err, c.kind, c.want)
	}
}

func TestRealNamespaceSelector(t *testing.T) {
	cp := kubetest.New(t)
	kubectl := kubectlOf(t, cp)
	jwts := map[string]string{}
	for _, ns := range []string{"vault", "labelled", "listed", "other"} {
		kubectl("create", "namespace", ns)
		kubectl("create", "serviceaccount", "app", "-n="+ns)
		jwts[ns] = kubectl("create", "token", "app", "-n="+ns)
	}
	kubectl("label", "namespace", "labelled", "team=a")
	kubectl("label", "namespace", "other", "team=b")
	kubectl("create", "clusterrolebinding", "reviewer", "--clusterrole=system:auth-delegator", "--serviceaccount=vault:app")

	f := mountMethod(t)
	config := object{"kubernetes_host": cp.URL, "kubernetes_ca_cert": string(cp.CA), "token_reviewer_jwt": jwts["vault"]}
	f.must(t, engine.Update, "config", config)
	const selector = "bound_service_account_namespace_selector"
	f.must(t, engine.Create, "role/json", object{"bound_service_account_names": "app", "bound_service_account_namespaces": "listed", selector: `{"matchLabels":{"team":"a"}}`})
	f.must(t, engine.Create, "role/yaml", object{"bound_service_account_names": "app", selector: "matchExpressions:\n- {key: team, operator: In, values: [a, c]}\n"})
	f.must(t, engine.Create, "role/name", object{"bound_service_account_names": "another", selector: `{"matchLabels":{"team":"a"}}`})
	check := func(role, ns string, kind engine.Kind, want string) {
		t.Helper()
		if _, err := f.login(role, jwts[ns]); want != "" {
			wantError(t, role+" from "+ns, err, kind, want)
		} else if err != nil {
			t.Errorf("%s from %s: %v", role, ns, err)
		}
	}
	check("json", "listed", 0, "")
	check("json", "labelled", engine.Upstream, "verb get on namespaces")

	kubectl("create", "clusterrole", "namespaces", "--verb=get", "--resource=namespaces")
	kubectl("create", "clusterrolebinding", "namespaces", "--clusterrole=namespaces", "--serviceaccount=vault:app")
	poll.Within(t, poll.Timeout, func() error { _, err := f.login("json", jwts["labelled"]); return err }) // RBAC has a cache
	jwts["forged"] = newSigner(t).token(t, "labelled", "app", nil)
	for _, local := range []bool{false, true} {
		config["local_token_verification"] = local
		f.must(t, engine.Update, "config", config)
		for _, role := range []string{"json", "yaml"} {
			check(role, "labelled", 0, "")
			check(role, "other", engine.Denied, "namespace not authorized")
			check(role, "vault", engine.Denied, "namespace not authorized")
			check(role, "forged", engine.Denied, ": ")
		}
		check("yaml", "listed", engine.Denied, "namespace not authorized")
		check("name", "labelled", engine.Denied, "service account name not authorized")
		kubectl("label", "namespace", "labelled", "team-")
		check("json", "labelled", engine.Denied, "namespace not authorized")
		kubectl("label", "namespace", "labelled", "team=a")
	}
}
