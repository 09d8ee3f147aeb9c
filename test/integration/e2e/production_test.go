//go:build pods

package e2e_test

import (
	"context"
	"strings"
	"testing"

	"github.com/strongroom/strongroom/test/helpers/kubetest"
)

// TestPods goes from the charts and images to an application's Secret, on a
// Kubernetes with nodes, by the production guide's own text; then come the days
// on which things break. The days build on the guide, and each on those before
// it.
func TestPods(t *testing.T) {
	t.Parallel()
	p := newPods(t)
	if t.Run("Guide", func(t *testing.T) { testGuide(t, p) }) {
		if t.Run("Days", func(t *testing.T) { testDays(t, p) }) {
			t.Run("Disaster", func(t *testing.T) { testDisaster(t, p) })
		}
	}
}

func newPods(t *testing.T) *pods {
	p := newEmptyPods(t, kubetest.NewCluster)
	if p.cluster == nil {
		p.borrowed(t)
	}

	for _, name := range namespaces {
		p.restricted(t, name)
	}
	return p
}

// borrowed sees to it that nothing is left of the test on somebody else's cluster.
func (p *pods) borrowed(t *testing.T) {
	t.Helper()
	if found := p.kubectl(t, "get", "crd", "-o", "name"); strings.Contains(found, ".secrets.hashicorp.com") {
		t.Fatal("the cluster has the definitions of a secrets operator: this test would replace and remove them")
	}
	t.Cleanup(func() {
		run := func(name string, args ...string) {
			if out, err := p.tool(context.Background(), name, args...).CombinedOutput(); err != nil {
				t.Errorf("%s %s: %v\n%s", name, strings.Join(args, " "), err, out)
			}
		}
		run("kubectl", "delete", "-f", "config/crd", "--ignore-not-found")                                            // while the operator is there to let go of what it made
		run("kubectl", "delete", "statefulset", "app", "-n", daysSpace, "--ignore-not-found", "--cascade=foreground") // while its volumes can be unmounted
		for _, release := range []string{"csi -n " + driverSpace, "vault -n vault", "vault-secrets-operator -n vault-secrets-operator", "open -n " + tlsSpace} {
			run("helm", append(strings.Fields("uninstall --ignore-not-found"), strings.Fields(release)...)...)
		}
		run("kubectl", append([]string{"delete", "namespace"}, p.made...)...)
	})
}
