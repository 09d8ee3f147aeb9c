package kubernetes

import (
	"maps"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	"github.com/strongroom/strongroom/internal/engine"
	"github.com/strongroom/strongroom/internal/engine/mountimport/mountimporttest"
	"github.com/strongroom/strongroom/test/helpers/kubetest"
	"github.com/strongroom/strongroom/test/helpers/poll"
)

// A service account whose annotations cannot be used must not log in as one without annotations.
func TestAnnotationsFailClosed(t *testing.T) {
	s := newSigner(t)
	annotated := func(uid, key, value string) object {
		return object{"kind": "ServiceAccount", "metadata": object{"uid": uid, "annotations": object{annotationPrefix + key: value}}}
	}
	for name, c := range map[string]struct {
		status int
		body   object
		kind   engine.Kind
		want   string
	}{
		"deleted":               {http.StatusNotFound, nil, engine.Denied, "was deleted"},
		"created again":         {http.StatusOK, annotated("other", "team", "a"), engine.Denied, "was deleted"},
		"an outage":             {http.StatusInternalServerError, nil, engine.Upstream, "status 500"},
		"not a service account": {http.StatusOK, object{}, engine.Upstream, "did not return the service account"},
		"another namespace":     {http.StatusOK, annotated("uid-web", "service_account_namespace", "billing"), engine.Invalid, "service_account_namespace"},
		"another role":          {http.StatusOK, annotated("uid-web", "role", "admin"), engine.Invalid, annotationPrefix + "role"},
		"a long value":          {http.StatusOK, annotated("uid-web", "team", strings.Repeat("a", 513)), engine.Invalid, "512 bytes"},
	} {
		server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) { send(w, c.status, c.body) }))
		defer server.Close()
		f := mountMethod(t)
		f.must(t, engine.Update, "config", object{"kubernetes_host": server.URL, "local_token_verification": true, "pem_keys": []string{s.publicPEM(t)}, "use_annotations_as_alias_metadata": true})
		f.must(t, engine.Create, "role/r", object{"bound_service_account_names": "*", "bound_service_account_namespaces": "shop"})
		_, err := f.login("r", s.token(t, "shop", "web", nil))
		wantError(t, name, err, c.kind, c.want)
	}
}

func TestImportKeepsAnnotations(t *testing.T) {
	f := mountMethod(t)
	if lost := mountimporttest.Import(t, f.Mounted, map[string]string{"config": `{"host":"https://127.0.0.1:1","use_annotations_as_alias_metadata":true}`}); len(lost) > 0 {
		t.Errorf("not imported: %q", lost)
	}
	if config := f.must(t, engine.Read, "config", nil).Data.(object); config["use_annotations_as_alias_metadata"] != true {
		t.Errorf("the imported config: %v", config)
	}
}

func TestRealAnnotations(t *testing.T) {
	cp := kubetest.New(t)
	kubectl := kubectlOf(t, cp)
	kubectl("create", "namespace", "shop")
	kubectl("create", "serviceaccount", "web", "-n=shop")
	kubectl("create", "serviceaccount", "vault", "-n=shop")
	kubectl("create", "clusterrolebinding", "reviewer", "--clusterrole=system:auth-delegator", "--serviceaccount=shop:vault")
	kubectl("annotate", "serviceaccount", "web", "-n=shop", annotationPrefix+"Team=billing", "example.com/owner=mira")
	jwt := kubectl("create", "token", "web", "-n=shop")

	f := mountMethod(t)
	config := object{"kubernetes_host": cp.URL, "kubernetes_ca_cert": string(cp.CA), "token_reviewer_jwt": kubectl("create", "token", "vault", "-n=shop")}
	f.must(t, engine.Update, "config", config)
	f.must(t, engine.Create, "role/r", object{"bound_service_account_names": "web", "bound_service_account_namespaces": "shop"})
	check := func(what string, added map[string]string) {
		t.Helper()
		var g *engine.Grant
		poll.Within(t, poll.Timeout, func() (err error) { g, err = f.login("r", jwt); return err }) // a new binding takes a moment to apply
		want := maps.Clone(g.Metadata)
		maps.Copy(want, added)
		if !maps.Equal(g.MetadataOfAlias(), want) || g.Metadata["Team"] != "" {
			t.Errorf("%s: the alias has %v, and the token has %v", what, g.MetadataOfAlias(), g.Metadata)
		}
	}
	check("without the setting", nil)

	config["use_annotations_as_alias_metadata"] = true
	f.must(t, engine.Update, "config", config)
	_, err := f.login("r", jwt)
	wantError(t, "without permission", err, engine.Upstream, "verb get on serviceaccounts")

	kubectl("create", "clusterrole", "accounts", "--verb=get", "--resource=serviceaccounts")
	kubectl("create", "clusterrolebinding", "accounts", "--clusterrole=accounts", "--serviceaccount=shop:vault")
	check("annotated", map[string]string{"Team": "billing"})
	kubectl("annotate", "serviceaccount", "web", "-n=shop", annotationPrefix+"Team-")
	check("the annotation was removed", nil)
}
