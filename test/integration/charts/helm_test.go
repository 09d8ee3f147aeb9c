//go:build integration

package charts

import (
	"path/filepath"
	"strings"
	"testing"

	"github.com/strongroom/strongroom/test/helpers/conda"
	"github.com/strongroom/strongroom/test/helpers/former"
	"github.com/strongroom/strongroom/test/helpers/kubetest"
)

// helmBinary is the path of a helm.
type helmBinary string

// withEachHelm runs a subtest with Helm 3, and then with Helm 4, which applies on the server side.
func withEachHelm(t *testing.T, test func(*testing.T, helmBinary)) {
	t.Run("helm3", func(t *testing.T) { test(t, helmBinary(helm)) })
	t.Run("helm4", func(t *testing.T) { test(t, helmBinary(conda.Helm4(t))) })
}

// major is the major version, such as "4".
func (h helmBinary) major(t *testing.T) string {
	t.Helper()
	version, err := h.run(t, "version", "--short")
	if err != nil {
		t.Fatal(err)
	}
	major, _, _ := strings.Cut(strings.TrimPrefix(version, "v"), ".")
	return major
}

// released returns the directory of the previous release's chart.
func (c chart) released(t *testing.T) string {
	t.Helper()
	return filepath.Join(former.Sources(t, former.Commit), "charts", string(c))
}

// release is a Helm release in a namespace of the same name.
type release struct {
	cp     *kubetest.ControlPlane
	name   string
	binary helmBinary
}

func (r release) helm(t *testing.T, command string, args ...string) (string, error) {
	t.Helper()
	return r.binary.run(t, append([]string{command, r.name, "--kubeconfig", r.cp.Kubeconfig, "--namespace", r.name}, args...)...)
}

func (r release) mustHelm(t *testing.T, command string, args ...string) string {
	t.Helper()
	out, err := r.helm(t, command, args...)
	if err != nil {
		t.Fatal(err)
	}
	return out
}

func (r release) kubectl(t *testing.T, args ...string) string {
	t.Helper()
	out, err := r.cp.Kubectl(t.Context(), append([]string{"--namespace", r.name}, args...)...).CombinedOutput()
	if err != nil {
		t.Fatalf("kubectl %s: %v\n%s", strings.Join(args, " "), err, out)
	}
	return string(out)
}
