//go:build pods

package e2e_test

import (
	"encoding/json"
	"errors"
	"fmt"
	"strings"
	"testing"

	"github.com/strongroom/strongroom/test/helpers/poll"
)

// helmTests runs what the charts bring for `helm test`.
func helmTests(t *testing.T, d *days) {
	for _, release := range []string{"vault", "vault-secrets-operator"} {
		if out := d.helm(t, "test", release, "-n", release, "--timeout", "90s"); !strings.Contains(out, "Succeeded") {
			t.Errorf("helm test %s:\n%s", release, out)
		}
	}
}

// operatorRemoved uninstalls the operator while it makes Secrets, changes what
// they follow, and installs it again. None of its logins outlives it.
func operatorRemoved(t *testing.T, d *days) {
	const more = 20
	// A login whose answer was lost, as when the leader's node was, lives until its time is over: begin without.
	d.vault(t, d.leader(t).Metadata.Name, "lease", "revoke", "-prefix", "auth/kubernetes/login")
	d.pipe(t, followers(2, more), "create", "-f", "-")
	poll.Within(t, soonPods, func() error {
		if d.logins(t, "days") == 0 {
			return errors.New("the operator has no login")
		}
		return nil
	})
	d.helm(t, "uninstall", "vault-secrets-operator", "-n", "vault-secrets-operator")
	d.kubectl(t, "wait", "--for=delete", "pod", "-l", "app.kubernetes.io/name=vault-secrets-operator", "-n", "vault-secrets-operator", "--timeout=60s")
	if left := d.logins(t, "days"); left > 0 {
		t.Errorf("%d logins of the operator live after it was uninstalled", left)
	}
	if got := d.secret(t, daysSpace, "follow-1"); len(got) == 0 {
		t.Error("with the operator a Secret has gone")
	}

	// Helm deletes the operator's Role while the pod stops, so the pod usually cannot release its Lease.
	// The new pod then waits up to 39 seconds for it: 30 until it expires, and one retry.
	oldHolder := operatorLeaseHolder(t, d)
	d.helm(t, "install", "vault-secrets-operator", "./charts/vault-secrets-operator", "-n", "vault-secrets-operator")
	d.kubectl(t, "rollout", "status", "deployment/vault-secrets-operator", "-n", "vault-secrets-operator", "--timeout=60s")
	poll.Within(t, soonPods, func() error {
		if holder := operatorLeaseHolder(t, d); holder == oldHolder {
			return fmt.Errorf("the holder of the operator's Lease is still %q", holder)
		}
		return nil
	})

	d.follows(t, 1+more)
	d.pipe(t, followers(2, more), "delete", "-f", "-")
}

func operatorLeaseHolder(t *testing.T, d *days) string {
	t.Helper()
	var lease struct {
		Spec struct{ HolderIdentity string }
	}
	d.object(t, "/apis/coordination.k8s.io/v1/namespaces/vault-secrets-operator/leases/vault-secrets-operator", &lease)
	return lease.Spec.HolderIdentity
}

// logins counts the tokens of a role that live.
func (d *days) logins(t *testing.T, role string) int {
	t.Helper()
	const lookup = `for each in $(vault list -format=json auth/token/accessors | tr -d '[]",'); do vault token lookup -format=json -accessor $each 2>/dev/null; done; true`
	out, err := d.inPod(t, "vault", d.leader(t).Metadata.Name, "env", "VAULT_TOKEN="+d.root, "sh", "-c", lookup)
	if err != nil {
		t.Fatalf("look up tokens: %v", err)
	}
	count := 0
	for tokens := json.NewDecoder(strings.NewReader(out)); tokens.More(); {
		var token struct {
			Data struct {
				Meta map[string]string
			}
		}
		if err := tokens.Decode(&token); err != nil {
			t.Fatalf("look up tokens: %v", err)
		}
		if token.Data.Meta["role"] == role {
			count++
		}
	}
	return count
}

// definitionsUpgraded takes a column out of a definition, as an older one would
// lack it, and has the chart's hook bring it back.
func definitionsUpgraded(t *testing.T, d *days) {
	const crd = "vaultsecrets.secrets.hashicorp.com"
	columns := func() int {
		var definition struct {
			Spec struct {
				Versions []struct{ AdditionalPrinterColumns []any }
			}
		}
		if err := json.Unmarshal([]byte(d.kubectl(t, "get", "crd", crd, "-o", "json")), &definition); err != nil {
			t.Fatal(err)
		}
		return len(definition.Spec.Versions[0].AdditionalPrinterColumns)
	}
	want := columns()
	d.kubectl(t, "patch", "crd", crd, "--type=json", "-p", `[{"op": "remove", "path": "/spec/versions/0/additionalPrinterColumns/0"}]`)
	if columns() != want-1 {
		t.Fatalf("%d columns are left of %d", columns(), want)
	}
	d.helm(t, "upgrade", "vault-secrets-operator", "./charts/vault-secrets-operator", "-n", "vault-secrets-operator", "--set", "controller.manager.logging.level=debug")
	if got := columns(); got != want {
		t.Errorf("after the upgrade there are %d columns, want %d", got, want)
	}
	d.kubectl(t, "rollout", "status", "deployment/vault-secrets-operator", "-n", "vault-secrets-operator", "--timeout=60s")
}
