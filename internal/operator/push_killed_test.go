package operator_test

import (
	"context"
	"fmt"
	"net/http/httputil"
	"net/url"
	"testing"

	vault "github.com/hashicorp/vault/api"
	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/strongroom/strongroom/api/v1beta1"
	"github.com/strongroom/strongroom/test/helpers/poll"
)

// testPushKilled kills the operator at every step of pushing a change, of moving to another path, and of going: no version
// on the server is of two, and no mark is left behind.
func testPushKilled(t *testing.T, p *plane) {
	r := newRealServer(t, p)
	for name, test := range map[string]func(*testing.T, *pushed){
		"changed": testPushedChanged, "moved": testPushedMoved, "made": testPushedMade, "made-changed": testPushedMadeAndChanged,
		"report": testPushedReport, "ended": testPushedEnded,
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			test(t, newPushed(t, p, r, "push-"+name))
		})
	}
}

// pushed is a VaultPushSecret whose operator is killed. Both keys of its Secret carry the same number, so that a mixture shows.
type pushed struct {
	*world
	s         *scythe
	root      *vault.Client
	namespace string
	path      string // on the server, below secret/
	policy    string // driftPolicy
	last      int    // what the Secret holds
}

func newPushed(t *testing.T, p *plane, r *realServer, namespace string) *pushed {
	t.Helper()
	target, err := url.Parse("http://" + r.address)
	if err != nil {
		t.Fatal(err)
	}
	k := &pushed{root: r.root, namespace: namespace, path: "push/" + namespace, policy: "Restore"}
	k.world, k.s = newMortal(t, p, namespace, httputil.NewSingleHostReverseProxy(target))
	r.tenant(t, p, namespace)
	k.apply(t, resource("VaultConnection", namespace, "push", "{address: 'http://vault.vault:8200'}")+"---\n"+
		resource("VaultAuth", namespace, "push", "{vaultConnectionRef: push, kubernetes: {role: "+namespace+"}}"))
	k.plain(t, namespace, "killed", map[string]string{"left": text(0), "right": text(0)})
	k.push(t)
	poll.Within(t, limit, func() error { return asError(k.holds(0)) })
	return k
}

func text(n int) string { return canary + fmt.Sprint(n) }

// push asks for the Secret to be at the path.
func (k *pushed) push(t *testing.T) {
	t.Helper()
	k.apply(t, pushManifest(k.namespace, "killed", "secret", k.path, "deletionPolicy: Delete\n  driftPolicy: "+k.policy))
}

// write changes the Secret.
func (k *pushed) write(t *testing.T, n int) {
	t.Helper()
	secret := &corev1.Secret{}
	secret.Name, secret.Namespace = "killed", k.namespace
	body := fmt.Sprintf(`{"stringData":{"left":%[1]q,"right":%[1]q}}`, text(n))
	if err := k.kube.Patch(t.Context(), secret, client.RawPatch("application/merge-patch+json", []byte(body))); err != nil {
		t.Fatal(err)
	}
	k.last = n
}

func (k *pushed) end(t *testing.T) {
	t.Helper()
	k.leave(t, &v1beta1.VaultPushSecret{}, k.namespace, "killed")
}

// kill kills the operator at every step of a change.
func (k *pushed) kill(t *testing.T, v victim) {
	t.Helper()
	v.counts = steps(k.namespace, "vaultpushsecrets", "PUT secret/data/push/", "PUT secret/metadata/push/", "PATCH secret/metadata/push/", "DELETE secret/data/push/")
	k.reap(t, k.s, v)
}

func (k *pushed) found() (*v1beta1.VaultPushSecret, error) {
	push := &v1beta1.VaultPushSecret{}
	return push, k.kube.Get(context.Background(), client.ObjectKey{Namespace: k.namespace, Name: "killed"}, push)
}

// owner is the mark of a secret on the server.
func (k *pushed) owner(path string) any {
	meta, err := k.root.KVv2("secret").GetMetadata(context.Background(), path)
	if err != nil {
		return nil
	}
	return meta.CustomMetadata["strongroom-owner"]
}

// holds tells what is missing until the server holds a number, and the status says so.
func (k *pushed) holds(n int) string {
	push, err := k.found()
	if err != nil {
		return err.Error()
	}
	secret, err := k.root.KVv2("secret").Get(context.Background(), k.path)
	if err != nil {
		return err.Error()
	}
	switch {
	case secret.Data["left"] != text(n) || secret.Data["right"] != text(n):
		return fmt.Sprintf("the server holds %v", secret.Data["left"])
	case k.owner(k.path) != "VaultPushSecret/"+k.namespace+"/killed":
		return fmt.Sprintf("the mark is %v", k.owner(k.path))
	case push.Status.Status.Status != v1beta1.ReasonValid || push.Status.SyncedGeneration != push.Generation ||
		push.Status.SecretVersion != fmt.Sprint(secret.VersionMetadata.Version) || len(push.Status.Former) > 0:
		return fmt.Sprintf("the status is %s, version %s of %d", push.Status.Status.Status, push.Status.SecretVersion, secret.VersionMetadata.Version)
	}
	return ""
}

func (k *pushed) holdsLast(int) string { return k.holds(k.last) }

func (k *pushed) whole(int) string {
	secret, err := k.root.KVv2("secret").Get(context.Background(), k.path)
	if err == nil && secret.Data != nil && (len(secret.Data) != 2 || secret.Data["left"] != secret.Data["right"]) {
		return "the server holds a mixed secret"
	}
	return ""
}

func (k *pushed) ended(int) string {
	if _, err := k.found(); !apierrors.IsNotFound(err) {
		return fmt.Sprintf("the resource is still there (%v)", err)
	}
	return k.leftAt(k.path)
}

// leftAt tells what is left of a secret on the server.
func (k *pushed) leftAt(path string) string {
	secret, err := k.root.KVv2("secret").Get(context.Background(), path)
	if mark := k.owner(path); mark != nil || err == nil && secret.Data != nil {
		return fmt.Sprintf("%s is left behind, marked %v", path, mark)
	}
	return ""
}

func testPushedChanged(t *testing.T, k *pushed) {
	k.kill(t, victim{settled: k.holds, sound: k.whole, least: 4, change: func(n int) { k.write(t, n) }})
}

func testPushedMoved(t *testing.T, k *pushed) {
	at := func(n int) string { return fmt.Sprintf("push/%s-%d", k.namespace, n) }
	k.kill(t, victim{sound: k.whole, least: 12, change: func(n int) {
		k.path = at(n)
		k.push(t)
	}, prepare: func(n int) {
		k.write(t, n)
		poll.Within(t, limit, func() error { return asError(k.holds(n)) })
	}, settled: func(n int) string {
		if wrong := k.holds(n); wrong != "" {
			return wrong
		}
		for i := range n { // none of those that it left
			if wrong := k.leftAt(at(i)); wrong != "" {
				return wrong
			}
		}
		return ""
	}})
}

// The server has had something of a resource that is made anew, which was given back, or nothing at all.
func testPushedMade(t *testing.T, k *pushed) { k.killMaking(t, nil) }

// What was about to be pushed is in the Secret no longer.
func testPushedMadeAndChanged(t *testing.T, k *pushed) {
	k.killMaking(t, func(int) { k.write(t, k.last+1) })
}

func (k *pushed) killMaking(t *testing.T, between func(int)) {
	t.Helper()
	k.kill(t, victim{settled: k.holdsLast, sound: k.whole, least: 10, change: func(int) { k.push(t) }, between: between, prepare: func(n int) {
		k.end(t)
		poll.Within(t, limit, func() error { return asError(k.ended(n)) })
		k.path = fmt.Sprintf("push/%s-%d", k.namespace, n)
	}})
}

// What it is to tell of others' writes, and not undo, it never tells of its own.
func testPushedReport(t *testing.T, k *pushed) {
	k.policy = "Report"
	k.push(t)
	poll.Within(t, limit, func() error { return asError(k.holds(k.last)) })
	change := func(int) { k.write(t, k.last+1) }
	k.kill(t, victim{settled: k.holdsLast, sound: k.whole, least: 6, change: change, between: change})
}

func testPushedEnded(t *testing.T, k *pushed) {
	k.kill(t, victim{settled: k.ended, least: 6, change: func(int) { k.end(t) }, prepare: func(n int) {
		k.path = fmt.Sprintf("push/%s-%d", k.namespace, n)
		k.push(t)
		poll.Within(t, limit, func() error { return asError(k.holds(k.last)) })
	}})
}
