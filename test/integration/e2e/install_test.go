//go:build integration

package e2e_test

import (
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/strongroom/strongroom/test/helpers/kubetest"
	"github.com/strongroom/strongroom/test/helpers/markdown"
	"github.com/strongroom/strongroom/test/helpers/poll"
	"github.com/strongroom/strongroom/test/helpers/s3test"
)

const (
	installPath = "../../../docs/guides/install.md"
	noProblems  = `^(#\| )?No problems found\.$`
)

// TestInstall types the five commands, works from a laptop, cuts the power, destroys the cluster, and recovers from the kit.
func TestInstall(t *testing.T) {
	t.Parallel()
	five := shellBlocks(t, installPath, "Five commands")[0].Text
	if n := len(markdown.Commands(five)); n > 5 || !strings.Contains(readFile(t, "../../../README.md"), five) {
		t.Errorf("the page has %d commands, and the README must have the same", n)
	}
	s3 := s3test.SeaweedFS(t)
	g := emptyClusterGuide(t, s3, installPath)
	g.follow(t, "Five commands", []expectation{{prints: []string{noProblems}}})
	t.Log(g.kit(t))
	followLaptopGuide(t, g.pods, g.logIn(t))
	g.does(t, shell)
	for _, section := range []string{"Write policies", "Create roles"} {
		g.does(t, shellBlocks(t, guidePath, section)[0].Text)
	}
	g.does(t, "vault kv put secret/longhorn-r2 AWS_ACCESS_KEY_ID=first AWS_SECRET_ACCESS_KEY=secret AWS_ENDPOINTS=https://r2.example\n"+
		// The walkthrough pins this Kubernetes cluster's CA and token, which must not break logins on the next.
		markdown.Commands(shellBlocks(t, guidePath, "Enable the KV engine and Kubernetes auth")[0].Text)[2]+"\nexit")
	applyGuideManifests(t, g.pods)
	g.pods.awaitBucketKey(t, "first")

	losePodSecrets(t, g)
	cutPower(t, g.pods)
	g.pods.vault(t, "vault-1", "kv", "patch", "secret/longhorn-r2", "AWS_ACCESS_KEY_ID=last")
	g.pods.awaitBucketKey(t, "last")
	if out := g.pods.vault(t, "vault-0", "audit", "search", "sys/policies/acl/longhorn-r2-policy"); !strings.Contains(out, "longhorn-r2-policy") {
		t.Errorf("the audit log lost a record:\n%s", out)
	}

	g = g.loseCluster(t, s3)
	three := strings.ReplaceAll(shellBlocks(t, installPath, "Recover from the kit")[0].Text, "$CHARTS", "./dist/helm")
	if n := len(markdown.Commands(three)); n > 3 || !strings.Contains(strings.ReplaceAll(g.kit(t), "\n#   ", "\n"), three) {
		t.Errorf("the page has %d commands, and the kit must have the same", n)
	}
	g.follow(t, "Recover from the kit", []expectation{{prints: []string{`^STATUS: deployed$`}}})
	applyGuideManifests(t, g.pods)
	g.pods.awaitBucketKey(t, "last")
	password := g.logIn(t)
	awaitFindings(t, g.pods)
	g.terminal.ReplyTo(regexp.MustCompile(`Password \(will be hidden\): $`), func() string { return password })
	g.follow(t, "Log in", []expectation{{prints: []string{loggedIn, noProblems, `^The data was restored .* old\.$`}}})
}

// emptyClusterGuide starts a Kubernetes cluster that has only the images, the bucket and the application's namespace.
func emptyClusterGuide(t *testing.T, s3 s3test.Access, page string) *guide {
	if os.Getenv(foreignKubeconfig) != "" {
		t.Skip("it destroys the cluster")
	}
	p := newEmptyPods(t, kubetest.NewCluster)
	p.connectBucket(t, s3)
	p.restricted(t, secretSpace)
	return backupGuide(t, p, s3, page)
}

func (g *guide) kit(t *testing.T) string {
	return readFile(t, filepath.Join(g.terminal.Dir, "recovery-kit.yaml"))
}

// logIn makes the test's own commands run as the kit's administrator.
func (g *guide) logIn(t *testing.T) (password string) {
	t.Helper()
	password = regexp.MustCompile(`Password of the user admin: (\w+)`).FindStringSubmatch(g.kit(t))[1]
	g.pods.root = strings.TrimSpace(g.pods.vault(t, "vault-0", "write", "-field=token", "auth/userpass/login/admin", "password="+password))
	return password
}

// awaitLastChange waits until the recommended schedule has backed up every change.
func (g *guide) awaitLastChange(t *testing.T) {
	poll.Within(t, poll.Timeout, func() error {
		behind := g.pods.vault(t, "vault-0", "read", "-field=behind_seconds", "sys/storage/raft/snapshot-auto/status/recommended")
		if strings.TrimSpace(behind) != "0" {
			return fmt.Errorf("the bucket is %s seconds behind", behind)
		}
		return nil
	})
}

// loseCluster waits for the backup of the last change, and destroys all nodes and volumes. Only the kit moves to the new cluster.
func (g *guide) loseCluster(t *testing.T, s3 s3test.Access) *guide {
	g.awaitLastChange(t)
	if err := g.pods.cluster.Stop(); err != nil {
		t.Fatal(err)
	}
	next := emptyClusterGuide(t, s3, g.path)
	write(t, filepath.Join(next.terminal.Dir, "recovery-kit.yaml"), g.kit(t))
	return next
}

// cutPower kills all nodes, starts them again, and waits until the report finds nothing.
func cutPower(t *testing.T, p *pods) {
	servers := p.servers(t, "vault")
	for _, server := range servers {
		if err := p.cluster.StopNode(server.Spec.NodeName); err != nil {
			t.Fatal(err)
		}
	}
	for _, server := range servers {
		if err := p.cluster.StartNode(t.Context(), server.Spec.NodeName); err != nil {
			t.Fatal(err)
		}
	}
	poll.Within(t, 3*time.Minute, func() error {
		for name, server := range p.servers(t, "vault") {
			if !server.ready() || server.Status.ContainerStatuses[0].RestartCount == 0 {
				return fmt.Errorf("%s has not restarted and unsealed: %+v", name, server.Status)
			}
		}
		return nil
	})
	awaitFindings(t, p)
}
