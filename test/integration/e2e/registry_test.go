//go:build pods

package e2e_test

import (
	"os/exec"
	"regexp"
	"testing"

	"github.com/strongroom/strongroom/test/helpers/kubetest"
	"github.com/strongroom/strongroom/test/helpers/poll"
	"github.com/strongroom/strongroom/test/helpers/registrytest"
	"github.com/strongroom/strongroom/test/helpers/s3test"
	"github.com/strongroom/strongroom/test/helpers/terminal"
)

const troubleshootingPath = "../../../docs/operations/troubleshooting.md"

// registry is an OCI registry on loopback, which outlives the clusters.
type registry struct{ host string }

func newRegistry(t *testing.T) registry {
	return registry{registrytest.Start(t, registrytest.Options{})}
}

func (r registry) charts() string { return "oci://" + r.host + "/homelab/charts" }

// useCharts points a page's Helm commands at the registry.
func (r registry) useCharts(commands string) string {
	return regexp.MustCompile(`\$CHARTS(/\S+)`).ReplaceAllString(commands, r.charts()+"$1 --plain-http")
}

// publish does what make publish does, with the images that all tests share.
func (r registry) publish(t *testing.T, version string) {
	t.Helper()
	dir := buildImages(t, version)
	if dir == "" {
		t.FailNow()
	}

	cmd := exec.CommandContext(t.Context(), "go", "run", "./build/publish", "-version", version, "-registry", r.host+"/homelab", "-images", dir)
	cmd.Dir = "../../.."
	if out, err := cmd.CombinedOutput(); err != nil {
		t.Fatalf("publish %s: %v\n%s", version, err, out)
	}
}

// failToPull installs a tag that was never published, and follows the manual until the installation can be repeated.
func (r registry) failToPull(t *testing.T, g *guide) {
	out, err := g.pods.tool(t.Context(), "helm", "install", "vault", r.charts()+"/vault", "--plain-http", "-n", "vault",
		"--create-namespace", "--set", "recommended=true,server.image.tag=0.0.1", "--timeout=20s").CombinedOutput()
	if err == nil {
		t.Fatalf("Helm installed a missing image:\n%s", out)
	}

	listWarnings := shellBlocks(t, troubleshootingPath, "An installation times out")[0]
	cause := regexp.MustCompile(`Failed to pull image.*not found`)
	poll.Until(t, "a warning names the cause", func() bool {
		warnings, _ := g.types(t, listWarnings.Text, nil) // the match decides
		return cause.MatchString(warnings)
	})

	g.pods.helm(t, "uninstall", "vault", "-n", "vault")
}

// emptyNodeGuide starts one node without Strongroom's images. The terminal has no checkout, and is in this machine's network.
func (r registry) emptyNodeGuide(t *testing.T, s3 s3test.Access) *guide {
	p := &pods{version: chartVersion(t)}
	p.useCluster(t, kubetest.NewCluster(t, 1))
	p.connectBucket(t, s3)
	p.restricted(t, secretSpace)

	proxy := p.expose(t, "http://"+r.host)
	if err := p.cluster.RedirectRegistry(r.host, "http://"+proxy.String()); err != nil {
		t.Fatal(err)
	}

	g := backupGuide(t, p, s3, installPath)
	g.terminal = terminal.Open(t, t.TempDir(), nil, p.access.Env...)
	return g
}
