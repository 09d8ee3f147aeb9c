package operator_test

import (
	"net/http/httputil"
	"net/url"
	"strings"
	"testing"

	corev1 "k8s.io/api/core/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/strongroom/strongroom/api/v1beta1"
	"github.com/strongroom/strongroom/operator"
	"github.com/strongroom/strongroom/operator/condition"
)

// finalizedKinds returns one kind for each implementation of the finalizer.
func finalizedKinds() []condition.Object {
	return []condition.Object{&v1beta1.VaultPolicy{}, &v1beta1.VaultPushSecret{}, &v1beta1.VaultPKISecret{}}
}

// testNamespaceDeletion deletes the server's namespace, an application's, and the operator's.
func testNamespaceDeletion(t *testing.T, p *plane) {
	const servers, app, own = "deleted-servers", "deleted-app", "deleted-operator"
	w := configWorld{prepareWorld(p, servers, app, own), newRealServer(t, p)}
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
	start := func() func() {
		stop := w.replica(t, func(o *operator.Options) { o.ConfigResources, o.OperatorNamespace = true, own }, nil)
		t.Cleanup(stop)
		return stop
	}
	await := func(namespace, status string, says ...string) {
		t.Helper()
		for _, kind := range finalizedKinds() {
			if w.status(t, kind, namespace, "r", status, says...); len(kind.GetFinalizers()) == 0 {
				t.Fatalf("%T in %s has no finalizer", kind, namespace)
			}
		}
	}
	stop := start()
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
	stop()
	for _, kind := range finalizedKinds() {
		if err := w.kube.Get(t.Context(), client.ObjectKey{Namespace: own, Name: "r"}, kind); err != nil || len(kind.GetFinalizers()) == 0 {
			t.Errorf("an ordinary exit removed the finalizer of %T (%v)", kind, err)
		}
	}

	w.setDown(false)
	stop = start()
	w.testRetainedHasNoFinalizer(t, own)
	w.leave(t, &corev1.Namespace{}, "", own)
	stop()
	w.kubectl(t, "", "wait", "--for=delete", "--timeout="+limit.String(), "namespace/"+own)
	for _, skipped := range []string{"sys/policies/acl/" + servers, "path=secret/" + servers, "were not revoked", "skipping the cleanup"} {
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

func (w configWorld) testRetainedHasNoFinalizer(t *testing.T, namespace string) {
	for _, policy := range []string{"Retain", "Delete", "Retain"} {
		w.apply(t, resource("VaultPolicy", namespace, "retained", "{vaultAuthRef: push, rules: [{path: a, capabilities: [read]}], deletionPolicy: "+policy+"}"))
		var got v1beta1.VaultPolicy
		if w.status(t, &got, namespace, "retained", "Valid"); (len(got.Finalizers) == 0) != (policy == "Retain") {
			t.Errorf("with %s, the finalizers are %v", policy, got.Finalizers)
		}
	}
}
