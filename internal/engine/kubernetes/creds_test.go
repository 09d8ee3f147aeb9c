package kubernetes

import (
	"encoding/base64"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/strongroom/strongroom/internal/cluster/active/activetest"
	"github.com/strongroom/strongroom/internal/core/mount"
	"github.com/strongroom/strongroom/internal/engine"
	"github.com/strongroom/strongroom/internal/kube"
	"github.com/strongroom/strongroom/internal/request/gateway"
	"github.com/strongroom/strongroom/test/helpers/poll"
)

const rbacAPI = "/apis/rbac.authorization.k8s.io/v1"

// grant configures the engine with a new account that has a ClusterRole in the fixture's namespace, and others everywhere.
func (f *fixture) grant(inNamespace string, everywhere ...string) {
	f.admin("POST", f.accounts(), `{"metadata":{"name":"engine"}}`)
	const binding = `{"metadata":{"name":"%s-%s"},"roleRef":{"kind":"ClusterRole","name":%[2]q},"subjects":[{"kind":"ServiceAccount","name":"engine","namespace":%[1]q}]}`
	f.admin("POST", rbacAPI+"/namespaces/"+f.namespace+"/rolebindings", binding, f.namespace, inNamespace)
	for _, name := range everywhere {
		f.admin("POST", rbacAPI+"/clusterrolebindings", binding, f.namespace, name)
	}
	var out struct{ Status struct{ Token string } }
	if err := json.Unmarshal(f.admin("POST", f.accounts()+"/engine/token", `{}`), &out); err != nil {
		f.t.Fatal(err)
	}
	f.must("config", object{"service_account_jwt": out.Status.Token})
}

// issueOnceAllowed repeats a request until RBAC's caches have the engine's new rights.
func (f *fixture) issueOnceAllowed(request object) (resp *engine.Response) {
	f.t.Helper()
	poll.Until(f.t, "a token is issued", func() bool {
		var err error
		if resp, err = f.Do(engine.Update, "creds/r", request); err != nil {
			f.wantError(err, engine.Upstream, "RBAC")
			_ = f.Revoke(resp.Lease.Revoke) // it may lack the same right
		}
		return err == nil
	})
	return resp
}

// Every mode works with the RBAC of the guide and no more, and revocation deletes each object itself.
func TestModesWithTheGuidesRBAC(t *testing.T) {
	guide, err := os.ReadFile("../../../docs/guides/kubernetes-engine.md")
	if err != nil {
		t.Fatal(err)
	}
	newFixture(t).apply(string(regexp.MustCompile("(?s)```yaml\n(.*?)```").FindSubmatch(guide)[1]))
	for name, c := range map[string]struct {
		rbac          []string
		role, request object
		kinds         []string
		elsewhere     int
	}{
		"existing account": {[]string{"strongroom-existing-account"}, object{"service_account_name": "app"}, nil, nil, 403},
		"existing role":    {[]string{"strongroom-existing-role"}, object{"kubernetes_role_name": "reader"}, nil, []string{kube.ServiceAccount, kube.RoleBinding}, 403},
		"generated Role":   {[]string{"strongroom-generated-rules"}, object{"generated_role_rules": listPods}, nil, []string{kube.Role, kube.ServiceAccount, kube.RoleBinding}, 403},
		"generated ClusterRole": {[]string{"strongroom-generated-rules", "strongroom-cluster-roles"}, object{"generated_role_rules": listPods, "kubernetes_role_type": "ClusterRole"},
			nil, []string{kube.ClusterRole, kube.ServiceAccount, kube.RoleBinding}, 403},
		"cluster-wide": {[]string{"strongroom-generated-rules", "strongroom-cluster-roles"}, object{"generated_role_rules": listPods, "kubernetes_role_type": "ClusterRole", "allow_cluster_role_binding": true},
			object{"cluster_role_binding": true}, []string{kube.ClusterRole, kube.ServiceAccount, kube.ClusterRoleBinding}, 200},
	} {
		t.Run(name, func(t *testing.T) {
			f := newFixture(t)
			f.admin("POST", f.accounts(), `{"metadata":{"name":"app"}}`)
			f.admin("POST", rbacAPI+"/namespaces/"+f.namespace+"/roles", `{"metadata":{"name":"reader"},%s`, listPods[1:])
			f.admin("POST", rbacAPI+"/namespaces/"+f.namespace+"/rolebindings", `{"metadata":{"name":"app"},"roleRef":{"kind":"Role","name":"reader"},"subjects":[{"kind":"ServiceAccount","name":"app"}]}`)
			f.grant(c.rbac[0], c.rbac[1:]...)
			f.role(c.role)
			resp := f.issueOnceAllowed(c.request)
			f.wantObjects(c.kinds...)
			f.awaitPods(tokenOf(resp), f.namespace, 200)
			f.awaitPods(tokenOf(resp), "default", c.elsewhere)
			f.intercept(nil)
			f.revoke(resp)
			f.wantObjects()
			if deletes := slices.DeleteFunc(f.intercept(nil), func(r string) bool { return !strings.HasPrefix(r, "DELETE") }); len(deletes) != len(c.kinds) {
				t.Errorf("revocation sent %v", deletes)
			}
			f.revoke(resp)
		})
	}
	t.Run("selector", func(t *testing.T) {
		f := newFixture(t)
		f.grant("strongroom-generated-rules", "strongroom-namespace-selector")
		f.must("roles/r", object{"generated_role_rules": listPods, "allowed_kubernetes_namespace_selector": "matchLabels: {kubernetes.io/metadata.name: " + f.namespace + "}"})
		f.issueOnceAllowed(object{"kubernetes_namespace": f.namespace})
		f.fails("creds/r", object{"kubernetes_namespace": "default"}, engine.Invalid, "does not allow the namespace")
		f.must("roles/r", object{"allowed_kubernetes_namespace_selector": "matchExpressions: [{key: a, operator: DoesNotExist}]"})
		f.fails("creds/r", object{"kubernetes_namespace": "missing"}, engine.Invalid, "does not allow the namespace")
	})
}

func TestTokenAndObjectsFollowTheRole(t *testing.T) {
	f := newFixture(t)
	f.Before = func(req *engine.Request) { req.Caller.DisplayName = "O_a@b/é" }
	f.must("roles/r", object{namespacesParam: "*", "generated_role_rules": listPods, "token_default_ttl": "20m", "token_max_ttl": "30m", "token_default_audiences": "a",
		"extra_labels": object{"team": "a", markLabel: "mine"}, "extra_annotations": object{"note": "\"a\"\n"}})
	for _, c := range []struct {
		ttl, audiences string
		lease          time.Duration
		token          string
	}{{"", "", 20 * time.Minute, "[a] 1200"}, {"2h", "b,c", 30 * time.Minute, "[b c] 1800"}, {"1m", "", time.Minute, "[a] 600"}} {
		resp := f.must("creds/r", object{"kubernetes_namespace": f.namespace, "ttl": c.ttl, "audiences": c.audiences})
		var claims struct {
			Aud      []string
			Exp, Iat int64
		}
		payload, _ := base64.RawURLEncoding.DecodeString(strings.Split(tokenOf(resp), ".")[1])
		if err := json.Unmarshal(payload, &claims); err != nil || fmt.Sprint(claims.Aud, claims.Exp-claims.Iat) != c.token || resp.Lease.TTL != c.lease || resp.Lease.Renewable {
			t.Errorf("%+v: claims %+v, lease of %s, %v", c, claims, resp.Lease.TTL, err)
		}
		name := resp.Data.(*Credentials).Name
		objects := f.existing(name)
		if !regexp.MustCompile(`^v-o-a-b---r-\d+-[a-z0-9]{24}$`).MatchString(name) || len(objects) != 3 {
			t.Errorf("%s: %v", name, objects)
		}
		for kind, m := range objects {
			if m.Labels["team"] != "a" || m.Annotations["note"] != "\"a\"\n" || m.Labels[markLabel] == "mine" {
				t.Errorf("%s: %+v", kind, m)
			}
		}
	}
}

func TestRefusedRequestsSendNothing(t *testing.T) {
	f := newFixture(t)
	f.role(object{"kubernetes_role_name": "view", "kubernetes_role_type": "ClusterRole"})
	f.fails("creds/r", object{"cluster_role_binding": true}, engine.Invalid, "allow_cluster_role_binding")
	f.fails("creds/r", object{"kubernetes_namespace": "default"}, engine.Invalid, "does not allow the namespace")
	f.must("roles/r", object{namespacesParam: "*", "kubernetes_role_type": "Role"})
	f.fails("creds/r", nil, engine.Invalid, "kubernetes_namespace is required")
	f.fails("creds/r", object{"kubernetes_namespace": "default", "cluster_role_binding": true}, engine.Invalid, "kubernetes_role_type=ClusterRole")
	for _, name := range []string{"..", "a/b", "a?b", "a%2Fb", "*", "A"} {
		f.fails("creds/r", object{"kubernetes_namespace": name}, engine.Invalid, "not a valid name")
		f.fails("roles/bad", object{namespacesParam: "a", "service_account_name": name}, engine.Invalid, "not a valid name")
		f.must("roles/r", object{"name_template": name})
		f.fails("creds/r", object{"kubernetes_namespace": "default"}, engine.Invalid, "invalid name")
	}
	f.role(object{"service_account_name": "app"})
	f.fails("creds/r", object{"ttl": "9m"}, engine.Invalid, "at least 10 minutes")
	f.fails("roles/r", object{"extra_labels": object{"a b": "c"}}, engine.Invalid, "extra_labels")
	f.fails("roles/r", object{"allowed_kubernetes_namespace_selector": "{}"}, engine.Invalid, "no matchLabels or matchExpressions")
	if sent := f.intercept(nil); len(sent) > 0 {
		t.Errorf("sent %v", sent)
	}
}

// Through the whole server: Kubernetes shortens the token, the response is wrapped, and the lease is revoked.
func TestShortenedAndWrappedToken(t *testing.T) {
	f := newFixture(t)
	f.intercept(func(w http.ResponseWriter, r *http.Request, forward http.Handler) {
		if strings.HasSuffix(r.URL.Path, "/token") { // as --service-account-max-token-expiration=1h does
			const body = `{"spec":{"expirationSeconds":3600}}`
			r.Body, r.ContentLength = io.NopCloser(strings.NewReader(body)), int64(len(body))
		}
		forward.ServeHTTP(w, r)
	})
	s := activetest.StartWith(t, map[string]mount.Type{"kubernetes": {Factory: f.factory}})
	s.Must(s.Root, engine.Update, "sys/mounts/k", `{"type":"kubernetes","config":{"default_lease_ttl":"5h","max_lease_ttl":"5h"}}`)
	s.Must(s.Root, engine.Update, "k/config", toJSON(f.config()))
	s.Must(s.Root, engine.Update, "k/roles/r", toJSON(object{namespacesParam: f.namespace, "generated_role_rules": listPods}))
	plain := s.Must(s.Root, engine.Update, "k/creds/r", "")
	unwrapped := s.Must(s.Wrap(s.Root, engine.Update, "k/creds/r", ""), engine.Update, "sys/wrapping/unwrap", "")
	for i, resp := range []*gateway.Response{plain, unwrapped} {
		id := toJSON(object{"lease_id": resp.LeaseID, "sync": true})
		left := activetest.Data(t, s.Must(s.Root, engine.Update, "sys/leases/lookup", id))["ttl"].(float64)
		token, _ := activetest.Data(t, resp)["service_account_token"].(string)
		if token == "" || resp.Lease.TTL != time.Hour || left > 3601 || !strings.Contains(fmt.Sprint(resp.Warnings), "set a shorter lifetime") {
			t.Fatalf("response %d: token of %d bytes, TTL %s, %v s left, warnings %q", i, len(token), resp.Lease.TTL, left, resp.Warnings)
		}
		if resp == unwrapped { // the API server would cache the other token, which is to be refused at once
			f.awaitPods(token, f.namespace, 200)
			continue
		}
		s.Must(s.Root, engine.Update, "sys/leases/revoke", id)
		f.awaitPods(token, f.namespace, 401)
	}
}
