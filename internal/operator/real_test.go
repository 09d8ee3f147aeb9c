package operator_test

import (
	"crypto/rand"
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	vault "github.com/hashicorp/vault/api"

	"github.com/strongroom/strongroom/api/v1beta1"
	"github.com/strongroom/strongroom/test/helpers/cluster"
	"github.com/strongroom/strongroom/test/helpers/poll"
)

const realPolicy = `
path "sys/events/subscribe/kv-v2/*" { capabilities = ["read"] }
path "secret/data/app/*" {
  capabilities          = ["read", "subscribe"]
  subscribe_event_types = ["kv-v2/*"]
}
path "secret/metadata/app/*" { capabilities = ["list"] }
path "secret/data/quiet/*" { capabilities = ["read"] }
path "secret/data/push/*" { capabilities = ["create", "read", "update", "delete"] }
path "secret/metadata/push/*" { capabilities = ["create", "read", "update", "patch"] }
path "secret/metadata/push/p2" { capabilities = ["create", "read", "update"] }
path "old/push/*" { capabilities = ["create", "read", "update", "delete"] }
`

// realServer is a real server, which logs in service accounts by asking a control plane.
type realServer struct {
	*cluster.Cluster
	root     *vault.Client // with the root token
	address  string        // HOST:PORT
	reviewer string        // the service account with which it reviews tokens
}

func newRealServer(t *testing.T, p *plane) *realServer {
	t.Helper()
	r := &realServer{Cluster: cluster.NewReady(t, 1)}
	node := r.Nodes[0]
	r.address = strings.TrimPrefix(node.Addr, "http://")
	var err error
	if r.root, err = node.Client(r.Keys.Root); err != nil {
		t.Fatal(err)
	}
	r.configure(t, p)
	return r
}

// configure adds a KV engine, the policy app, and logins for the service accounts of a control plane.
func (r *realServer) configure(t *testing.T, p *plane) {
	t.Helper()

	// Servers share a control plane, and a later one may get an earlier one's port, so the address would not be unique.
	r.reviewer = "reviewer-" + strings.ToLower(rand.Text())
	p.kubectl(t, "", "create", "serviceaccount", r.reviewer)
	p.kubectl(t, "", "create", "clusterrolebinding", r.reviewer, "--clusterrole=system:auth-delegator", "--serviceaccount=default:"+r.reviewer)

	r.write(t, "sys/mounts/secret", map[string]any{"type": "kv", "options": map[string]any{"version": "2"}})
	r.write(t, "sys/auth/kubernetes", map[string]any{"type": "kubernetes"})
	r.write(t, "auth/kubernetes/config", map[string]any{
		"kubernetes_host": p.cp.URL, "kubernetes_ca_cert": string(p.cp.CA),
		"token_reviewer_jwt": strings.TrimSpace(p.kubectl(t, "", "create", "token", r.reviewer)),
	})
	r.write(t, "sys/policies/acl/app", map[string]any{"policy": realPolicy})
}

func (r *realServer) write(t *testing.T, path string, body map[string]any) {
	t.Helper()
	if _, err := r.root.Logical().WriteWithContext(t.Context(), path, body); err != nil {
		t.Fatalf("write %s: %v", path, err)
	}
}

// writer is write within t.
func (r *realServer) writer(t *testing.T) func(path string, body map[string]any) {
	return func(path string, body map[string]any) { t.Helper(); r.write(t, path, body) }
}

// tenant makes a namespace, and lets its service account default log in with the policy app.
func (r *realServer) tenant(t *testing.T, p *plane, namespace string) {
	t.Helper()
	p.create(t, namespace)
	r.write(t, "auth/kubernetes/role/"+namespace, map[string]any{
		"bound_service_account_names": "default", "bound_service_account_namespaces": namespace, "token_policies": "app", "token_ttl": "1h",
	})
}

// testRealServer runs the operator between a real control plane and a real server.
func testRealServer(t *testing.T, p *plane) {
	r := newRealServer(t, p)
	w := prepareWorld(p, "app")
	w.reportAs = "prod"
	w.net.set(w.host, host{address: r.address})
	r.tenant(t, p, "app")
	w.begin(t)
	root, write := r.root, r.writer(t)

	const count = 20
	for i := range count {
		write(fmt.Sprintf("secret/data/app/%d", i), map[string]any{"data": map[string]any{"A": "1"}})
		text := manifest("app", fmt.Sprintf("s%d", i), fmt.Sprintf("secret/app/%d", i), inline("app"), "")
		w.apply(t, strings.Replace(text, "  refreshAfter: 1s\n", "", 1))
	}
	write("secret/data/quiet/q", map[string]any{"data": map[string]any{"A": "1"}})
	w.apply(t, resource("VaultSecret", "app", "quiet", "{refreshAfter: 1s, "+inline("app")+", sources: [{path: secret/data/quiet/q}], target: {name: quiet}}"))
	for i := range count {
		vs := w.secretStatus(t, "app", fmt.Sprintf("s%d", i), "Valid")
		poll.Within(t, 2*limit, func() error {
			vs = w.secretStatus(t, "app", fmt.Sprintf("s%d", i), "Valid")
			if vs.Status.Updates != v1beta1.UpdatesEvents {
				return fmt.Errorf("s%d learns of changes by %q", i, vs.Status.Updates)
			}
			return nil
		})
	}
	if vs := w.secretStatus(t, "app", "quiet", "Valid"); vs.Status.Updates != v1beta1.UpdatesPolling {
		t.Errorf("a path whose changes are not told is followed by %q", vs.Status.Updates)
	}
	for _, part := range []struct {
		name string
		run  func(t *testing.T)
	}{
		{"events", func(t *testing.T) { testInstant(t, w, r.writer(t), count) }},
		{"kinds that read", func(t *testing.T) { testRealKinds(t, w, r.writer(t)) }},
		{"plugin", func(t *testing.T) { testPlugin(t, w, r.writer(t)) }},
		{"push", func(t *testing.T) { testPush(t, w, root) }},
		{"consumers", func(t *testing.T) { testConsumers(t, w, root, count) }},
		{"denials", func(t *testing.T) { testDenials(t, w, r) }},
		{"sealed", func(t *testing.T) { testSealed(t, w, r.Cluster, root, count) }},
		{"uninstalled", func(t *testing.T) { testUninstall(t, w, root) }},
	} {
		t.Run(part.name, part.run)
	}
}

// A value changed on the server is in the Secret at once, although nothing polls for an hour.
func testInstant(t *testing.T, w *world, write func(string, map[string]any), count int) {
	t.Helper()
	var took []time.Duration
	for i := range count {
		value := fmt.Sprintf("changed %d", i)
		began := time.Now()
		write(fmt.Sprintf("secret/data/app/%d", i), map[string]any{"data": map[string]any{"A": value}})
		w.holds(t, "app", fmt.Sprintf("s%d", i), map[string]string{"A": value})
		took = append(took, time.Since(began))
	}
	slices.Sort(took)
	t.Logf("from the write to the Secret: median %s, worst %s (looked at every 20 ms)", took[count/2], took[count-1])
}

// A sealed server is told of, and all is well again within seconds of the unsealing, without any restart.
func testSealed(t *testing.T, w *world, servers *cluster.Cluster, root *vault.Client, count int) {
	t.Helper()
	if err := root.Sys().SealWithContext(t.Context()); err != nil {
		t.Fatal(err)
	}
	w.secretStatus(t, "app", "quiet", "ServerSealed", "vault operator unseal")
	w.secretStatus(t, "app", "s0", "ServerSealed", "vault operator unseal") // its stream is gone, so it polls
	if err := servers.Unseal(t.Context(), servers.Nodes[0]); err != nil {
		t.Fatal(err)
	}
	began := time.Now()
	w.secretStatus(t, "app", "quiet", "Valid")
	for i := range count {
		w.secretStatus(t, "app", fmt.Sprintf("s%d", i), "Valid")
	}
	if took := time.Since(began); took > 30*time.Second {
		t.Errorf("all is well %s after the unsealing", took)
	} else {
		t.Logf("all is well %s after the unsealing", took)
	}
}

// An operator that is told to end, as `helm uninstall` does it, leaves none of its logins on the server.
func testUninstall(t *testing.T, w *world, root *vault.Client) {
	t.Helper()
	w.stop()
	former := accessors(t, root)
	w.start(t)
	held := 0
	poll.Within(t, limit, func() error {
		for accessor := range accessors(t, root) {
			if !former[accessor] {
				held++
			}
		}
		if held == 0 {
			return errors.New("the operator has not logged in")
		}
		return nil
	})
	w.secretStatus(t, "app", "s0", "Valid")
	w.stop()
	for accessor := range accessors(t, root) {
		if !former[accessor] {
			t.Errorf("after the end of the operator its login %s lives", accessor)
		}
	}
}

// accessors are those of all tokens that live.
func accessors(t *testing.T, root *vault.Client) map[string]bool {
	t.Helper()
	answer, err := root.Logical().ListWithContext(t.Context(), "auth/token/accessors")
	if err != nil {
		t.Fatal(err)
	}
	all := make(map[string]bool)
	keys, _ := answer.Data["keys"].([]any)
	for _, key := range keys {
		all[fmt.Sprint(key)] = true
	}
	return all
}
