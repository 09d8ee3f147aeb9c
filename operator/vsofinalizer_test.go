package operator_test

import (
	"fmt"
	"net/http/httputil"
	"net/url"
	"strings"
	"testing"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/strongroom/strongroom/api/v1beta1"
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
	eventually(t, limit, func() string {
		object, got := ofKind(kind), "gone"
		if err := p.kube.Get(t.Context(), client.ObjectKey{Namespace: broughtNamespace, Name: name}, object); err == nil {
			got = strings.Join(object.GetFinalizers(), " ")
		} else if client.IgnoreNotFound(err) != nil {
			return err.Error()
		}
		if got != want {
			return fmt.Sprintf("%s %s: finalizers %q, want %q", kind, name, got, want)
		}
		return ""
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
	eventually(t, limit, func() string {
		if out := w.kubectl(t, "", "get", "events", "-n", broughtNamespace, "--field-selector=reason=OldOperatorRunning"); !strings.Contains(out, "stop the Vault Secrets Operator") {
			return "no event: " + out
		}
		return ""
	})
	w.awaitFinalizers(t, "VaultAuth", "kept", "vaultauth.secrets.hashicorp.com/finalizer")
	w.remove(t, ofKind("VaultAuth"), broughtNamespace, "kept")
}

// Resources were deleted together with their login while no operator ran. The login must outlast their revocations.
func testOldFinalizersRevoke(t *testing.T, w *world, r *realServer) {
	const name = "revoked"
	r.write(t, "db/roles/app", map[string]any{"db_name": "pg", "creation_statements": `CREATE ROLE "{{name}}" WITH LOGIN PASSWORD '{{password}}';`})
	kinds := map[string]string{
		"VaultConnection":    "{address: 'http://vault.vault:8200'}",
		"VaultAuthGlobal":    "{vaultConnectionRef: revoked}",
		"VaultAuth":          "{vaultAuthGlobalRef: {name: revoked}, kubernetes: {role: brought}}",
		"VaultDynamicSecret": "{vaultAuthRef: revoked, mount: db, path: creds/app, revoke: true, destination: {name: revoked-user, create: true}}",
		"VaultPKISecret":     "{vaultAuthRef: revoked, mount: pki, role: web, commonName: app.example, ttl: 1h, revoke: true, destination: {name: revoked-cert, create: true}}",
	}
	for kind, spec := range kinds {
		w.apply(t, resource(kind, broughtNamespace, name, spec))
	}
	vds, pki := &v1beta1.VaultDynamicSecret{}, &v1beta1.VaultPKISecret{}
	w.status(t, vds, broughtNamespace, name, v1beta1.ReasonValid)
	w.status(t, pki, broughtNamespace, name, v1beta1.ReasonValid)
	w.stop()
	leaseExists := func() bool {
		_, err := r.root.Sys().LookupWithContext(t.Context(), vds.Status.SecretLease.ID)
		return err == nil
	}
	if !leaseExists() {
		t.Fatal("the lease is revoked before its resource is deleted")
	}
	for kind := range kinds {
		w.setOldFinalizer(t, kind, name, "")
		w.leave(t, ofKind(kind), broughtNamespace, name)
	}
	w.net.serve(t, w.host, httputil.NewSingleHostReverseProxy(&url.URL{Scheme: "http", Host: r.address}))
	w.setDown(true)
	w.start(t)
	w.status(t, pki, broughtNamespace, name, v1beta1.ReasonServerUnreachable, "deletion of this resource is waiting")
	w.apply(t, resource("VaultAuth", broughtNamespace, "unrelated", "{vaultConnectionRef: none}"))
	w.setOldFinalizer(t, "VaultAuth", "unrelated", "")
	w.remove(t, ofKind("VaultAuth"), broughtNamespace, "unrelated")
	for kind := range kinds {
		w.awaitFinalizers(t, kind, name, strings.ToLower(kind)+".secrets.hashicorp.com/finalizer")
	}
	w.setDown(false)
	for kind := range kinds {
		w.awaitFinalizers(t, kind, name, "gone")
	}
	if leaseExists() || r.field(t, "pki/cert/"+pki.Status.SerialNumber, "revocation_time") == "0" {
		t.Errorf("the lease (%v) or the certificate is not revoked", leaseExists())
	}
}
