//go:build pods

package e2e_test

import (
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/strongroom/strongroom/build/chart"
	"github.com/strongroom/strongroom/test/helpers/markdown"
	"github.com/strongroom/strongroom/test/helpers/s3test"
)

// TestSingleNode installs from a registry on one machine, upgrades, and loses first the volume and then the machine.
func TestSingleNode(t *testing.T) {
	t.Parallel()
	if os.Getenv(foreignKubeconfig) != "" {
		t.Skip("it destroys the cluster")
	}

	registry := newRegistry(t)
	registry.publish(t, chartVersion(t))
	s3 := s3test.New(t).Access
	g := registry.emptyNodeGuide(t, s3)
	p := g.pods

	registry.failToPull(t, g)

	five := *shellBlocks(t, installPath, "Five commands")[0]
	five.Text = registry.useCharts(five.Text)
	five.Text = strings.Replace(five.Text, "\n", " --set server.ha.replicas=1\n", 1)
	g.run(t, &five, expectation{prints: []string{noProblems, `^#\| accepted +Can I lose a node\?$`}})
	g.logIn(t)

	t.Log("add an application")
	g.follow(t, applicationSection, []expectation{{prints: []string{`^secret/data/apps/shop/db$`}}})
	deployApplication(t, p)
	ca := p.secret(t, "vault", "vault-tls")["ca.crt"]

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
	registry.publish(t, nextVersion)
	p.helm(t, "upgrade", "vault", registry.charts()+"/vault", "--plain-http", "--version", chart.Version(p.version),
		"-n", "vault", "--reuse-values", "--set", "server.image.tag="+nextVersion)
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

	g = registry.emptyNodeGuide(t, s3)
	p = g.pods
	p.root = token
	write(t, filepath.Join(g.terminal.Dir, "recovery-kit.yaml"), kit)
	steps := regexp.MustCompile(`(?m)(^#   .*\n)+`).FindString(kit)
	g.does(t, g.substitute(t, &markdown.Block{Text: strings.ReplaceAll(steps, "#   ", "")}))
	p.replaced(t, "vault", "vault-0", uid)
	expectHealthy("restored")
	if status := p.vault(t, "vault-0", "status"); !strings.Contains(status, nextVersion) {
		t.Fatalf("the kit, which is from before the upgrade, installed an older server:\n%s", status)
	}

	connectTrusting(t, p, ca)
	deployApplication(t, p)
}
