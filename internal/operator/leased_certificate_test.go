package operator_test

import (
	"fmt"
	"slices"
	"testing"

	appsv1 "k8s.io/api/apps/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/strongroom/strongroom/api/v1beta1"
	"github.com/strongroom/strongroom/test/helpers/poll"
)

// certificateWorld has the PKI roles "leased" and "plain". Each VaultPKISecret has the name of its role and its workload.
type certificateWorld struct {
	*world
	server    *realServer
	namespace string
}

func newCertificateWorld(t *testing.T, p *plane, namespace string, authRole map[string]any) certificateWorld {
	r := newRealServer(t, p)
	w := certificateWorld{world: prepareWorld(p, namespace), server: r, namespace: namespace}
	w.net.set(w.host, host{address: r.address})
	r.tenant(t, p, namespace)
	r.write(t, "auth/kubernetes/role/"+namespace, authRole)
	r.write(t, "sys/mounts/pki", map[string]any{"type": "pki"})
	r.write(t, "pki/root/generate/internal", map[string]any{"common_name": "A root", "ttl": "24h", "key_type": "ec"})
	r.write(t, "pki/roles/leased", map[string]any{"allow_any_name": true, "key_type": "ec", "ttl": "12h", "generate_lease": true})
	r.write(t, "pki/roles/plain", map[string]any{"allow_any_name": true, "key_type": "ec", "ttl": "12h"})
	w.allow(t, "pki/issue/*")

	w.begin(t)
	w.apply(t, resource("VaultConnection", namespace, "server", "{address: 'http://vault.vault:8200'}"))
	w.apply(t, resource("VaultAuth", namespace, "auth", "{vaultConnectionRef: server, kubernetes: {role: "+namespace+"}}"))
	return w
}

func (w certificateWorld) allow(t *testing.T, paths ...string) {
	policy := `path "nothing" { capabilities = ["read"] }`
	for _, path := range paths {
		policy += fmt.Sprintf("\npath %q { capabilities = [\"update\"] }", path)
	}
	w.server.write(t, "sys/policies/acl/app", map[string]any{"policy": policy})
}

// request creates a resource and its workload, and returns the serial number of the first certificate.
func (w certificateWorld) request(t *testing.T, role string) string {
	t.Helper()
	w.kubectl(t, "", "create", "deployment", role, "-n", w.namespace, "--image=none", "--replicas=0")
	w.apply(t, resource("VaultPKISecret", w.namespace, role, fmt.Sprintf(`{vaultAuthRef: auth, mount: pki, role: %[1]s, commonName: a.test,
  destination: {name: %[1]s, create: true}, rolloutRestartTargets: [{kind: Deployment, name: %[1]s}]}`, role)))
	return w.replaced(t, role, "")
}

func (w certificateWorld) serial(t *testing.T, name string) string {
	t.Helper()
	secret, err := w.secret(w.namespace, name)
	if err != nil {
		t.Fatal(err)
	}
	return string(secret.Data["serial_number"])
}

// replaced waits until the status and the Secret have another certificate than former, and returns its serial number.
func (w certificateWorld) replaced(t *testing.T, name, former string) string {
	t.Helper()
	var pki v1beta1.VaultPKISecret
	poll.Within(t, limit, func() error {
		w.status(t, &pki, w.namespace, name, "Valid")
		if pki.Status.SerialNumber == former {
			return fmt.Errorf("%s is Valid with its former certificate (revoked: %t)", name, w.isRevoked(t, former))
		}
		if serial := w.serial(t, name); serial != pki.Status.SerialNumber {
			return fmt.Errorf("the Secret has %s, and the status %s", serial, pki.Status.SerialNumber)
		}
		return nil
	})
	return pki.Status.SerialNumber
}

func (w certificateWorld) isRevoked(t *testing.T, serial string) bool {
	t.Helper()
	found, err := w.server.root.Logical().ReadWithContext(t.Context(), "pki/cert/"+serial)
	if err != nil || found == nil {
		t.Fatalf("read certificate %s: %v", serial, err)
	}
	return fmt.Sprint(found.Data["revocation_time"]) != "0"
}

func (w certificateWorld) revokeTokens(t *testing.T) {
	w.server.write(t, "sys/leases/revoke-prefix/auth/kubernetes", nil)
}

// resync waits for a whole sync of a resource.
func (w certificateWorld) resync(t *testing.T, name, request string) {
	t.Helper()
	w.kubectl(t, "", "annotate", "--overwrite", "vaultpkisecret", name, "-n", w.namespace, v1beta1.SyncNowAnnotation+"="+request)
	poll.Until(t, "the sync of "+name, func() bool {
		var pki v1beta1.VaultPKISecret
		w.status(t, &pki, w.namespace, name, "Valid")
		return pki.Status.LastSyncRequest == request
	})
}

// checkUntouched checks that a resource still has its first certificate, and never restarted its workload.
func (w certificateWorld) checkUntouched(t *testing.T, name, first string) {
	t.Helper()
	w.resync(t, name, "after "+t.Name())
	if w.serial(t, name) != first {
		t.Errorf("the certificate of %s was replaced", name)
	}

	var workload appsv1.Deployment
	err := w.kube.Get(t.Context(), client.ObjectKey{Namespace: w.namespace, Name: name}, &workload)
	if err != nil || workload.Generation != 1 {
		t.Errorf("the workload of %s has the generation %d: %v", name, workload.Generation, err)
	}
}

// forgetLease makes the status one from before leases were recorded. It plans its next sync much later.
func (w certificateWorld) forgetLease(t *testing.T, name string) {
	w.kubectl(t, "", "patch", "vaultpkisecret", name, "-n", w.namespace, "--subresource=status", "--type=merge", "-p",
		`{"status":{"leaseSerialNumber":"00","leased":null,"nextSyncTime":"2999-01-01T00:00:00Z"}}`)
}

// Each certificate is replaced while it is still valid, although its token reaches the maximum TTL.
func testLeasedCertificateAtMaxTTL(t *testing.T, p *plane) {
	w := newCertificateWorld(t, p, "leased-max", map[string]any{"token_ttl": "16s", "token_max_ttl": "16s"})
	plain := w.request(t, "plain")
	serials := []string{w.request(t, "leased")}

	poll.Within(t, 2*limit, func() error {
		serial := w.serial(t, "leased")
		if w.isRevoked(t, serial) && w.serial(t, "leased") == serial {
			t.Fatal("the Secret has a revoked certificate")
		}
		if !slices.Contains(serials, serial) {
			serials = append(serials, serial)
		}
		if len(serials) < 3 || !w.isRevoked(t, serials[0]) {
			return fmt.Errorf("only %d certificates so far", len(serials))
		}
		return nil
	})
	if len(serials) > 4 {
		t.Errorf("%d certificates were issued during one token's life", len(serials))
	}
	w.checkUntouched(t, "plain", plain)
}

func testLeasedCertificateRevoked(t *testing.T, p *plane) {
	w := newCertificateWorld(t, p, "leased-revoked", map[string]any{"token_ttl": "80s"})
	plain := w.request(t, "plain")
	serial := w.request(t, "leased")
	w.server.write(t, "pki/revoke", map[string]any{"serial_number": plain})

	w.server.write(t, "sys/leases/revoke-prefix/pki/issue/leased", nil)
	serial = w.replaced(t, "leased", serial)

	w.allow(t)
	w.revokeTokens(t)
	w.status(t, &v1beta1.VaultPKISecret{}, w.namespace, "leased", v1beta1.ReasonPermissionDenied, serial+" is revoked")

	w.allow(t, "pki/issue/*")
	if serial = w.replaced(t, "leased", serial); w.isRevoked(t, serial) {
		t.Error("the new certificate is revoked")
	}
	w.checkUntouched(t, "plain", plain)
}

// A replica that takes over a shard is in the same position as a restarted operator: it has the status, but not the token.
func testLeasedCertificateRestart(t *testing.T, p *plane) {
	w := newCertificateWorld(t, p, "leased-restart", map[string]any{"token_ttl": "1h"})
	plain := w.request(t, "plain")
	w.stop()
	if tokens := accessors(t, w.server.root); len(tokens) != 1 {
		t.Errorf("without a lease, the operator must log out, but %d tokens are valid", len(tokens))
	}

	w.allow(t, "pki/issue/*", "auth/token/renew-accessor")
	w.start(t)
	first := w.request(t, "leased")
	w.stop()
	if tokens := accessors(t, w.server.root); len(tokens) != 2 {
		t.Fatalf("only the root token and the lease's must be valid, but %d are", len(tokens))
	}

	w.start(t)
	w.checkUntouched(t, "leased", first)
	w.stop()

	w.allow(t, "pki/issue/*")
	w.start(t)
	w.replaced(t, "leased", first)
	if w.isRevoked(t, first) {
		t.Error("the former certificate was revoked, although pods may still use it")
	}
	w.checkUntouched(t, "plain", plain)
}

func testLeasedCertificateUpgrade(t *testing.T, p *plane) {
	w := newCertificateWorld(t, p, "leased-upgrade", map[string]any{"token_ttl": "1h"})
	role := map[string]any{"allow_any_name": true, "key_type": "ec", "ttl": "12h", "generate_lease": true}
	w.server.write(t, "pki/roles/switched", role)
	plain := w.request(t, "plain")
	switched := w.request(t, "switched")
	leased := w.request(t, "leased")

	w.stop()
	w.revokeTokens(t) // as an operator that knew of no leases did at its exit
	role["generate_lease"] = false
	w.server.write(t, "pki/roles/switched", role)
	poll.Until(t, "the revocations", func() bool { return w.isRevoked(t, leased) && w.isRevoked(t, switched) })
	for _, name := range []string{"plain", "switched", "leased"} {
		w.forgetLease(t, name)
	}

	w.start(t)
	w.replaced(t, "leased", leased)
	w.checkUntouched(t, "plain", plain)
	w.replaced(t, "switched", switched)

	w.server.write(t, "sys/seal", nil)
	w.forgetLease(t, "plain")
	w.resync(t, "plain", "while sealed")
}
