//go:build pods

package e2e_test

import (
	"strings"
	"testing"

	"github.com/strongroom/strongroom/test/helpers/s3test"
)

const examplePath = "../../../examples/gitops/README.md"

// TestGitOps follows examples/gitops, destroys the Kubernetes cluster, and rebuilds it from the same files and the kit.
func TestGitOps(t *testing.T) {
	t.Parallel()
	s3 := s3test.New(t).Access
	sync := []expectation{{prints: []string{`^vaultpolicy\S+ created$`}}}
	g := emptyClusterGuide(t, s3, examplePath)
	g.follow(t, "Create the Secret", []expectation{{prints: []string{`^secret/vault-recovery created$`}}})
	g.follow(t, "Sync", sync)
	g.follow(t, "Write the recovery kit", []expectation{{prints: []string{noProblems, `^version +1$`}}})
	g.pods.kubectl(t, "wait", "vault", "--all", "-A", "--for=condition=Ready", "--timeout=3m")
	g.pods.awaitBucketKey(t, "YOUR_R2_ACCESS_KEY_ID")
	g.logIn(t)
	g.pods.vault(t, "vault-0", "kv", "patch", "secret/longhorn-r2", "AWS_ACCESS_KEY_ID=rotated")

	g = g.loseCluster(t, s3)
	p := g.pods
	g.follow(t, "Rebuild", []expectation{{prints: []string{`^secret/vault-recovery created$`}}})
	g.follow(t, "Sync", sync)
	p.kubectl(t, "wait", "vault", "--all", "-A", "--for=condition=Ready", "--timeout=5m")
	p.awaitBucketKey(t, "rotated")

	// The new resources own the restored policies: deleting them removes the access, and no data.
	g.logIn(t)
	p.kubectl(t, "delete", "-f", "examples/gitops/manifests/platform-login.yaml", "-f", "examples/gitops/manifests/access.yaml", "--timeout=2m")
	if got := strings.Join(strings.Fields(p.vault(t, "vault-0", "policy", "list")), " "); got != "default root strongroom-admin strongroom-apps" {
		t.Errorf("after the deletion, the policies are %s", got)
	}
	p.vault(t, "vault-0", "kv", "get", "secret/longhorn-r2")

	p.kubectl(t, "apply", "-f", "examples/gitops/manifests")
	p.kubectl(t, "wait", "vault", "--all", "-n", "vault", "--for=condition=Ready", "--timeout=3m")
	p.kubectl(t, "delete", "namespace", "vault", "--timeout=5m")
}
