package vaultconfig

import (
	"testing"

	"github.com/strongroom/strongroom/api/v1beta1"
	"github.com/strongroom/strongroom/internal/operator/condition"
	"github.com/strongroom/strongroom/internal/operator/vaultclient"
)

func TestTargetNamespace(t *testing.T) {
	const refused = "refused"
	for _, test := range []struct{ spec, login, mount, want string }{
		{"", "shop", "k", "shop"}, {"/", "shop", "k", "shop"}, {"//", "/shop/", "k", "shop"}, {"", " shop ", "k", "shop"},
		{"root", "shop", "k", ""}, {"/root/", "", "k", ""}, {"", "root", "k", ""}, {"root/a", "", "k", "a"}, {"Root", "", "k", "Root"},
		{"shop/..", "shop", "k", refused}, {".", "shop", "k", refused}, {"a//b", "", "k", refused}, {"a/ b", "", "k", refused},
		{"", "", "../shop/auth/k", refused},
	} {
		got, err := targetNamespace(&v1beta1.ManagedSpec{Namespace: test.spec}, vaultclient.Login{Namespace: test.login, Mount: test.mount})
		if err != nil {
			got = refused
		}
		if got != test.want {
			t.Errorf("%+v: got %q (%v)", test, got, err)
		}
	}
}

func TestSamePath(t *testing.T) {
	for _, test := range []struct {
		namespace, path, fromRoot string
		same                      bool
	}{
		{"root", "sys/mounts/a", "sys/mounts/a", true},
		{"shop", "sys/policies/acl/A/b", "shop/sys/policies/acl/a/B", true},
		{"root/shop", "auth/k/role/web", "shop/auth/k/role/web", true},
		{"", "auth/token/roles/Deploy", "auth/token/roles/deploy", false},
		{"", "auth/k/role/Web", "auth/k/role/web", true},
		{"", "identity/group/name/Ops", "identity/group/name/ops", true},
		{"Shop", "sys/policies/acl/a", "shop/sys/policies/acl/a", false},
		{"", "auth/K/role/web", "auth/k/role/web", false},
		{"", "sys/auth/A", "sys/auth/a", false},
		{"", "pki/roles/Web", "pki/roles/web", false},
	} {
		if samePath(&v1beta1.PathClaim{Namespace: test.namespace, Path: test.path}, &v1beta1.PathClaim{Path: test.fromRoot}) != test.same {
			t.Errorf("%+v", test)
		}
	}
}

func TestSameAddress(t *testing.T) {
	for address, same := range map[string]bool{
		"https://Vault.prod.svc:443": true, "https://vault.prod.svc.cluster.local./": true,
		"http://vault.prod": false, "https://vault.prod:8200": false, "https://vault.prod/shop": false, "https://vault.prod@shop": false,
	} {
		if sameAddress("https://vault.prod", address) != same {
			t.Errorf("%s: want %v", address, same)
		}
	}
	if sameAddress("https://vault.example.com:8200", "https://vault.example.com.svc:8200") {
		t.Error("a pod's name in the namespace com counts as an external host")
	}
}

func TestAdopterKeepsItsClaimThroughAnOutage(t *testing.T) {
	for reason, temporary := range map[string]bool{
		v1beta1.ReasonServerUnreachable: true, v1beta1.ReasonServerSealed: true, v1beta1.ReasonThrottled: true, v1beta1.ReasonSourceNotFound: true,
		v1beta1.ReasonPermissionDenied: false, v1beta1.ReasonWriteRefused: false, v1beta1.ReasonInvalidSpec: false,
	} {
		for _, adopt := range []bool{true, false} {
			run := &syncRun{object: &v1beta1.VaultConfig{}}
			run.spec, run.status = run.object.Managed()
			run.spec.Adopt, run.status.Claim = adopt, &v1beta1.PathClaim{Path: "sys/mounts/a", Authorized: true}
			run.handleProblem(&condition.Problem{Reason: reason})
			if kept := run.status.Claim != nil; kept != (adopt && temporary) {
				t.Errorf("%s with adopt=%t: the claim is kept: %t", reason, adopt, kept)
			}
		}
	}
}
