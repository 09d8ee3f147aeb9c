//go:build services

package operator_test

import (
	"net/http/httputil"
	"net/url"
	"strings"
	"testing"

	"github.com/strongroom/strongroom/api/v1beta1"
)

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
