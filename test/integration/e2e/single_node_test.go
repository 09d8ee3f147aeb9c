//go:build integration

package e2e_test

import (
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/strongroom/strongroom/test/helpers/markdown"
	"github.com/strongroom/strongroom/test/helpers/s3test"
)

// TestSingleNode installs on one machine, upgrades, and loses first the volume and then the machine.
func TestSingleNode(t *testing.T) {
	t.Parallel()
	s3 := s3test.New(t).Access
	g := emptyClusterGuideOn(t, 1, s3, installPath)
	p := g.pods

	five := *shellBlocks(t, installPath, "Five commands")[0]
	five.Text = strings.Replace(five.Text, "\n", " --set server.ha.replicas=1\n", 1)
	g.run(t, &five, expectation{prints: []string{noProblems, `^#\| accepted +Can I lose a node\?$`}})
	g.logIn(t)

	put := func(value string) {
		p.vault(t, "vault-0", "kv", "put", "secret/app", "value="+value)
	}
	expectHealthy := func(value string) {
		t.Helper()
		awaitFindings(t, p)
		if got := strings.TrimSpace(p.vault(t, "vault-0", "kv", "get", "-field=value", "secret/app")); got != value {
			t.Fatalf("the secret is %q, want %q", got, value)
		}
	}

	t.Log("upgrade")
	put("installed")
	uid := p.servers(t, "vault")["vault-0"].Metadata.UID
	p.imports(t, buildImages(t, nextVersion), "strongroom")
	p.helm(t, "upgrade", "vault", "./charts/vault", "-n", "vault", "--reuse-values", "--set", "server.image.tag="+nextVersion)
	p.replaced(t, "vault", "vault-0", uid)
	expectHealthy("installed")
	if status := p.vault(t, "vault-0", "status"); !strings.Contains(status, nextVersion) {
		t.Fatalf("the server was not upgraded:\n%s", status)
	}

	t.Log("lose the volume")
	put("upgraded")
	g.awaitLastChange(t)
	claimUID := func() string {
		return p.kubectl(t, "get", "pvc", "-n", "vault", "data-vault-0", "-o", "jsonpath={.metadata.uid}")
	}
	lostClaim := claimUID()
	uid = p.servers(t, "vault")["vault-0"].Metadata.UID
	p.kubectl(t, "delete", "pvc", "-n", "vault", "data-vault-0", "--wait=false")
	p.kubectl(t, "delete", "pod", "-n", "vault", "vault-0", "--wait=false")
	p.replaced(t, "vault", "vault-0", uid)
	expectHealthy("upgraded")
	if claimUID() == lostClaim {
		t.Fatal("the server still has its old volume")
	}

	t.Log("lose the machine")
	put("restored")
	g.awaitLastChange(t)
	kit, token := g.kit(t), p.root
	if err := p.cluster.Stop(); err != nil {
		t.Fatal(err)
	}

	g = emptyClusterGuideOn(t, 1, s3, installPath)
	p = g.pods
	p.root = token
	write(t, filepath.Join(g.terminal.Dir, "recovery-kit.yaml"), kit)
	steps := regexp.MustCompile(`(?m)(^#   .*\n)+`).FindString(kit)
	g.does(t, g.substitute(t, &markdown.Block{Text: strings.ReplaceAll(steps, "#   ", "")}))
	p.replaced(t, "vault", "vault-0", uid)
	expectHealthy("restored")
}
