//go:build integration

package e2e_test

import "testing"

// losePodSecrets deletes both Secrets of the recommended set-up, and types the fixes that the report prints.
func losePodSecrets(t *testing.T, g *guide) {
	p := g.pods
	refreshVolumes := func(value string) { // otherwise the kubelet takes a minute
		p.kubectl(t, "annotate", "pod", "-n", "vault", "-l", "component=server", "--overwrite", "refresh="+value)
	}

	p.kubectl(t, "delete", "secret", "-n", "vault", "vault-tls", "vault-recovery")
	refreshVolumes("deleted")
	for _, finding := range awaitFindings(t, p, "pod_object_missing", "pod_object_missing") {
		typeFix(t, g, finding.Fix)
	}

	p.kubectl(t, "wait", "-n", "vault", "--for=create", "secret/vault-tls", "--timeout=3m")
	refreshVolumes("restored")
	awaitFindings(t, p)
}
