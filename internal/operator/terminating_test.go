package operator_test

import (
	"net/http/httputil"
	"net/url"
	"strings"
	"testing"

	corev1 "k8s.io/api/core/v1"

	"github.com/strongroom/strongroom/api/v1beta1"
	"github.com/strongroom/strongroom/internal/operator"
	"github.com/strongroom/strongroom/internal/operator/condition"
)

// finalizedKinds returns one kind for each implementation of the finalizer.
func finalizedKinds() []condition.Object {
	return []condition.Object{&v1beta1.VaultPolicy{}, &v1beta1.VaultPushSecret{}, &v1beta1.VaultPKISecret{}}
}

// testNamespaceDeletion deletes the server's namespace and an application's.
func testNamespaceDeletion(t *testing.T, p *plane) {
	const servers, app = "deleted-servers", "deleted-app"
	w := configWorld{prepareWorld(p, servers, app), newRealServer(t, p)}
	w.host = "vault." + servers + ":8200"
	target := &url.URL{Scheme: "http", Host: w.server.address}
	w.net.serve(t, w.host, httputil.NewSingleHostReverseProxy(target))
	w.server.write(t, "sys/policies/acl/app", map[string]any{"policy": `path "*" { capabilities = ["create", "read", "update", "patch", "delete"] }`})
	w.server.write(t, "sys/mounts/pki", map[string]any{"type": "pki"})
	w.server.write(t, "pki/root/generate/internal", map[string]any{"common_name": "root", "key_type": "ec"})
	w.server.write(t, "pki/roles/web", map[string]any{"allow_any_name": true, "key_type": "ec", "ttl": "1h"})
	for _, namespace := range w.namespaces {
		w.addFinalizedResources(t, namespace)
	}
	t.Cleanup(w.replica(t, func(o *operator.Options) { o.ConfigResources = true }, nil))
	await := func(namespace, status string, says ...string) {
		t.Helper()
		for _, kind := range finalizedKinds() {
			if w.status(t, kind, namespace, "r", status, says...); len(kind.GetFinalizers()) == 0 {
				t.Fatalf("%T in %s has no finalizer", kind, namespace)
			}
		}
	}
	for _, namespace := range w.namespaces {
		await(namespace, "Valid")
	}

	w.setDown(true)
	for _, kind := range finalizedKinds() {
		w.leave(t, kind, servers, "r")
	}
	await(servers, v1beta1.ReasonServerUnreachable, "is waiting") // a mere outage
	w.leave(t, &corev1.Namespace{}, "", app)
	w.remove(t, &corev1.Namespace{}, "", servers)
	await(app, v1beta1.ReasonServerUnreachable, "is waiting") // the server can be restored
	for _, skipped := range []string{"sys/policies/acl/" + servers, "path=secret/" + servers, "were not revoked"} {
		if !strings.Contains(w.logs.String(), skipped) {
			t.Errorf("the log lacks %q", skipped)
		}
	}
}

func (w configWorld) addFinalizedResources(t *testing.T, namespace string) {
	t.Helper()
	w.server.tenant(t, w.plane, namespace)
	w.addLogin(t, namespace, "push", "http://"+serverName)
	w.plain(t, namespace, "r", map[string]string{"u": "1"})
	w.apply(t, pushManifest(namespace, "r", "secret", namespace, "deletionPolicy: Delete"))
	w.apply(t, resource("VaultPolicy", namespace, "r", "{vaultAuthRef: push, name: "+namespace+", rules: [{path: a, capabilities: [read]}]}"))
	w.apply(t, resource("VaultPKISecret", namespace, "r", "{vaultAuthRef: push, mount: pki, role: web, commonName: a.example, revoke: true, destination: {name: cert, create: true}}"))
}
