package operator_test

import (
	"fmt"
	"testing"

	"sigs.k8s.io/controller-runtime/pkg/metrics"

	"github.com/strongroom/strongroom/test/helpers/poll"
)

// Each kind counts its looks by result; those that carry secrets also time them.
func testMetrics(t *testing.T, w *world) {
	const namespace = "measured"
	w.withAuth(t, namespace, "secret/data/measured", "secret/metadata/measured", "secret/data/pushed", "secret/metadata/pushed", "db/creds/measured", "pki/*")
	w.vault.KV.Put("secret/measured", map[string]any{"A": canary + "1"})
	w.plain(t, namespace, "pushed", map[string]string{"A": canary + "1"})
	for kind, spec := range map[string]string{
		"VaultAuthGlobal":      "{defaultAuthMethod: kubernetes, kubernetes: {role: measured}}",
		"SecretTransformation": "{includes: [A]}",
		"VaultStaticSecret":    "{vaultAuthRef: auth, mount: secret, type: kv-v2, path: measured, destination: {name: a, create: true}}",
		"VaultDynamicSecret":   "{vaultAuthRef: auth, mount: db, path: creds/measured, destination: {name: b, create: true}}",
		"VaultPKISecret":       "{vaultAuthRef: auth, mount: pki, role: web, commonName: a.example, destination: {name: c, create: true}}",
		"VaultPushSecret":      "{vaultAuthRef: auth, secretRef: {name: pushed}, mount: secret, path: pushed}",
	} {
		w.apply(t, resource(kind, namespace, "m", spec))
	}
	w.apply(t, "---\n"+manifest(namespace, "v", "secret/measured", inline(namespace), ""))
	carry := []string{"VaultSecret", "VaultStaticSecret", "VaultDynamicSecret", "VaultPKISecret", "VaultPushSecret"}
	all := append([]string{"VaultConnection", "VaultAuth", "VaultAuthGlobal", "SecretTransformation"}, carry...)
	for name, kinds := range map[string][]string{
		"strongroom_operator_syncs_total": all, "strongroom_operator_resources": all, "strongroom_operator_oldest_success_seconds": all,
		"strongroom_operator_sync_seconds": carry,
	} {
		poll.Within(t, limit, func() error {
			has := measuredKinds(t, name)
			for _, kind := range kinds {
				if !has[kind] {
					return fmt.Errorf("%s has nothing of %s", name, kind)
				}
			}
			return nil
		})
	}
	// What ends with the login of this operator is made anew by the next, which others want to see write nothing.
	w.kubectl(t, "", "delete", "vaultdynamicsecret,vaultpkisecret", "m", "-n", namespace)
}

// measuredKinds are the kinds that a metric has series of.
func measuredKinds(t *testing.T, name string) map[string]bool {
	t.Helper()
	families, err := metrics.Registry.Gather()
	if err != nil {
		t.Fatal(err)
	}
	kinds := make(map[string]bool)
	for _, family := range families {
		for _, series := range family.GetMetric() {
			for _, label := range series.GetLabel() {
				if family.GetName() == name && label.GetName() == "kind" {
					kinds[label.GetValue()] = true
				}
			}
		}
	}
	return kinds
}
