//go:build integration

package charts

import (
	"os/exec"
	"path/filepath"
	"reflect"
	"strings"
	"testing"

	"github.com/strongroom/strongroom/test/helpers/conda"
	"github.com/strongroom/strongroom/test/helpers/former"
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

// releases are the commits that users may upgrade from.
var releases = former.Releases()

// released extracts the chart of a release from the history, and returns its directory.
func (c chart) released(t *testing.T, commit string) string {
	t.Helper()
	git := []string{"-c", "safe.directory=*", "-C", "../../.."}
	if exec.CommandContext(t.Context(), "git", append(git, "cat-file", "-e", commit+"^{commit}")...).Run() != nil {
		t.Fatal("this test needs the history with the released charts: git fetch --unshallow")
	}
	dir := t.TempDir()
	archive := filepath.Join(dir, "chart.tar")
	for _, cmd := range []*exec.Cmd{
		exec.CommandContext(t.Context(), "git", append(git, "archive", "--output", archive, commit, "charts/"+string(c))...),
		exec.CommandContext(t.Context(), "tar", "-x", "-f", archive, "-C", dir),
	} {
		if out, err := cmd.CombinedOutput(); err != nil {
			t.Fatalf("%s: %v\n%s", cmd, err, out)
		}
	}
	return filepath.Join(dir, "charts", string(c))
}

// TestHelm4RendersTheSame matters for Argo CD too, which renders with either version. The versions treat null values differently.
func TestHelm4RendersTheSame(t *testing.T) {
	t.Parallel()
	h := helmBinary(conda.Helm4(t))
	compare := func(c chart, args ...string) {
		want, err := c.template(t, args...)
		if err != nil {
			t.Fatal(err)
		}
		got, err := h.run(t, append([]string{"template"}, c.arguments(args)...)...)
		if err != nil {
			t.Fatal(err)
		}
		// objects cuts the line break before a separator, which may belong to a block scalar. Helm 4 prints a blank line there.
		if !reflect.DeepEqual(objects(t, got), objects(t, strings.ReplaceAll(want, "\n---", "\n\n---"))) {
			t.Errorf("Helm 4 renders other objects for %s %v", c, args)
		}
	}
	for _, c := range []chart{vault, operatorChart} {
		for _, set := range c.sets(t) {
			compare(c, "--values", c.path(set, "values.yaml"))
		}
	}
	compare(vault, "--set", raftValues+",server.ha.replicas=null,server.affinity=null,server.dataStorage=null")
	compare(operatorChart, "--set", "controller.replicas=null,controller.manager.resources.limits=null")
}
