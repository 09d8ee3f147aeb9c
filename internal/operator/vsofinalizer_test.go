package operator_test

import (
	"errors"
	"fmt"
	"strings"
	"testing"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/strongroom/strongroom/api/v1beta1"
	"github.com/strongroom/strongroom/test/helpers/poll"
)

func ofKind(kind string) *unstructured.Unstructured {
	object := &unstructured.Unstructured{}
	object.SetGroupVersionKind(v1beta1.GroupVersion().WithKind(kind))
	return object
}

// setOldFinalizer replaces a resource's finalizers with that of the Vault Secrets Operator, and more.
func (p *plane) setOldFinalizer(t *testing.T, kind, name, more string) {
	t.Helper()
	p.edit(t, ofKind(kind), broughtNamespace, name, `{"metadata":{"finalizers":["`+strings.ToLower(kind)+`.secrets.hashicorp.com/finalizer"`+more+`]}}`)
}

// awaitFinalizers waits until a resource has these finalizers, or is "gone".
func (p *plane) awaitFinalizers(t *testing.T, kind, name, want string) {
	t.Helper()
	poll.Within(t, limit, func() error {
		object, got := ofKind(kind), "gone"
		if err := p.kube.Get(t.Context(), client.ObjectKey{Namespace: broughtNamespace, Name: name}, object); err == nil {
			got = strings.Join(object.GetFinalizers(), " ")
		} else if client.IgnoreNotFound(err) != nil {
			return err
		}
		if got != want {
			return fmt.Errorf("%s %s: finalizers %q, want %q", kind, name, got, want)
		}
		return nil
	})
}

func testOldFinalizers(t *testing.T, w *world) {
	const unusable = "vaultAuthRef: none, mount: m, destination: {name: absent}, " // so no sync adds the new finalizer
	kinds := map[string]string{
		"VaultConnection": "{address: 'http://vault.vault:8200'}", "VaultAuth": "{vaultConnectionRef: none}", "VaultAuthGlobal": "{}", "SecretTransformation": "{}",
		"VaultStaticSecret":  "{" + unusable + "type: kv-v2, path: p}",
		"VaultDynamicSecret": "{" + unusable + "path: p, revoke: true}",
		"VaultPKISecret":     "{" + unusable + "role: r, revoke: true}",
	}
	w.stop()
	for kind, spec := range kinds {
		for name, more := range map[string]string{"kept": `,"example.com/other"`, "deleted": ""} {
			w.apply(t, resource(kind, broughtNamespace, name, spec))
			w.setOldFinalizer(t, kind, name, more)
		}
		w.leave(t, ofKind(kind), broughtNamespace, "deleted")
	}
	w.start(t)
	for kind, spec := range kinds {
		want := "example.com/other"
		if strings.Contains(spec, "revoke") {
			want += " secrets.hashicorp.com/finalizer"
		}
		w.awaitFinalizers(t, kind, "kept", want)
		w.awaitFinalizers(t, kind, "deleted", "gone")
	}

	// An old operator that still runs adds its finalizer again. That is reported, and does not block a deletion.
	w.setOldFinalizer(t, "VaultAuth", "kept", "")
	poll.Within(t, limit, func() error {
		if out := w.kubectl(t, "", "get", "events", "-n", broughtNamespace, "--field-selector=reason=OldOperatorRunning"); !strings.Contains(out, "stop the Vault Secrets Operator") {
			return errors.New("no event: " + out)
		}
		return nil
	})
	w.awaitFinalizers(t, "VaultAuth", "kept", "vaultauth.secrets.hashicorp.com/finalizer")
	w.remove(t, ofKind("VaultAuth"), broughtNamespace, "kept")
}
