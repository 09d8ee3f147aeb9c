package operator_test

import (
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"testing"
	"time"

	vault "github.com/hashicorp/vault/api"
	corev1 "k8s.io/api/core/v1"

	"github.com/strongroom/strongroom/api/v1beta1"
	"github.com/strongroom/strongroom/test/helpers/poll"
)

// testRealEngines has the operator sync certificates from our own PKI engine.
func testRealEngines(t *testing.T, p *plane) {
	w, r := newEnginesWorld(t, p)
	testRealPKI(t, w, r.root, r.writer(t))
}

// newEnginesWorld starts an operator for the namespace "engines", which may use the engines of a real server.
func newEnginesWorld(t *testing.T, p *plane) (*world, *realServer) {
	const namespace = "engines"
	r := newRealServer(t, p)
	w := prepareWorld(p, namespace)
	w.net.set(w.host, host{address: r.address})
	r.tenant(t, p, namespace)
	w.begin(t)
	r.write(t, "sys/policies/acl/app", map[string]any{"policy": `
path "pki/issuer/default/issue/web" { capabilities = ["update"] }
path "pki/revoke"         { capabilities = ["update"] }
path "db/creds/app"       { capabilities = ["read"] }
path "db/static-creds/app" { capabilities = ["read"] }
path "maria/creds/app"    { capabilities = ["read"] }
path "manual/static-creds/app" { capabilities = ["read"] }
path "ldap/static-cred/team/ada" { capabilities = ["read"] }
path "sys/leases/revoke"  { capabilities = ["update"] }`})
	w.apply(t, resource("VaultConnection", namespace, "server", "{address: 'http://vault.vault:8200'}"))
	w.apply(t, resource("VaultAuth", namespace, "auth", "{vaultConnectionRef: server, kubernetes: {role: "+namespace+"}}"))
	return w, r
}

// A certificate is issued, replaced while it is still good, and revoked with its resource.
func testRealPKI(t *testing.T, w *world, root *vault.Client, write func(string, map[string]any)) {
	t.Helper()
	write("sys/mounts/pki", map[string]any{"type": "pki"})
	write("pki/root/generate/internal", map[string]any{"common_name": "A root", "ttl": "24h"})
	write("pki/roles/web", map[string]any{"allowed_domains": "shop.test", "allow_subdomains": true, "max_ttl": "12h"})
	authority, err := root.Logical().ReadWithContext(t.Context(), "pki/cert/ca")
	if err != nil {
		t.Fatal(err)
	}
	roots := x509.NewCertPool()
	if !roots.AppendCertsFromPEM([]byte(fmt.Sprint(authority.Data["certificate"]))) {
		t.Fatal("pki/cert/ca holds no certificate")
	}
	spec := func(more string) string {
		return resource("VaultPKISecret", "engines", "cert", "{vaultAuthRef: auth, mount: pki, role: web, issuerRef: default, commonName: app.shop.test, altNames: [b.shop.test], revoke: true, "+more+
			", destination: {name: cert, create: true, type: kubernetes.io/tls}}")
	}
	// holds waits for another certificate than former's, and checks it.
	holds := func(former *x509.Certificate) *x509.Certificate {
		t.Helper()
		var leaf *x509.Certificate
		w.eventuallyHolds(t, "engines", "cert", func(secret *corev1.Secret) string {
			pair, err := tls.X509KeyPair(secret.Data["tls.crt"], secret.Data["tls.key"])
			if err != nil {
				return err.Error()
			}
			if leaf = pair.Leaf; former != nil && leaf.SerialNumber.Cmp(former.SerialNumber) == 0 {
				return "the certificate is still the former"
			}
			return ""
		})
		for _, name := range []string{"app.shop.test", "b.shop.test"} {
			if _, err := leaf.Verify(x509.VerifyOptions{Roots: roots, DNSName: name, KeyUsages: []x509.ExtKeyUsage{x509.ExtKeyUsageServerAuth}}); err != nil {
				t.Errorf("for %s: %v", name, err)
			}
		}
		return leaf
	}
	w.apply(t, spec("ttl: 40s, expiryOffset: 34s"))
	first := holds(nil)
	second := holds(first)
	if now := time.Now(); now.After(first.NotAfter) {
		t.Errorf("replaced at %s only, and the former ended at %s", now, first.NotAfter)
	}
	w.apply(t, spec("ttl: 2h"))
	third := holds(second)
	poll.Within(t, limit, func() error {
		if third = holds(nil); time.Until(third.NotAfter) < time.Hour {
			return errors.New("it is still a short one")
		}
		return nil
	})
	pki := &v1beta1.VaultPKISecret{}
	w.status(t, pki, "engines", "cert", v1beta1.ReasonValid)
	revoked := func() any {
		found, err := root.Logical().ReadWithContext(t.Context(), "pki/cert/"+pki.Status.SerialNumber)
		if err != nil || found == nil {
			t.Fatalf("the server does not know certificate %s: %v", pki.Status.SerialNumber, err)
		}
		return found.Data["revocation_time"]
	}
	if at := revoked(); fmt.Sprint(at) != "0" {
		t.Errorf("revoked at %v while it is in use", at)
	}
	w.remove(t, &v1beta1.VaultPKISecret{}, "engines", "cert")
	if at := revoked(); fmt.Sprint(at) == "0" {
		t.Error("it is not revoked with its resource")
	}
	w.gone(t, "engines", "cert")
}
