//go:build clients

package clients

import (
	"errors"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/strongroom/strongroom/test/helpers/cluster"
	"github.com/strongroom/strongroom/test/helpers/conda"
	"github.com/strongroom/strongroom/test/helpers/thirdparty"
)

// prebuilt returns conda-forge's binary of a package such as "caddy=2.11". Without micromamba, it builds the Go package source.
func prebuilt(t *testing.T, condaPackage, source string) string {
	t.Helper()
	binDir, err := conda.Install(t.Context(), t.Output(), condaPackage)
	if errors.Is(err, conda.ErrNoMicromamba) {
		return thirdparty.Install(t, source)
	}
	if err != nil {
		t.Fatal(err)
	}
	name, _, _ := strings.Cut(condaPackage, "=")
	return filepath.Join(binDir, name)
}

// run runs a program of others until the test ends.
func run(t *testing.T, cmd *exec.Cmd) *cluster.Process {
	t.Helper()
	supervisor := cluster.NewSupervisor()
	p := must[*cluster.Process](t)(supervisor.Start(cmd, filepath.Join(t.TempDir(), "log")))
	t.Cleanup(func() {
		p.Stop() // what it says when it is ended is its own affair
		supervisor.Close()
		if t.Failed() {
			text, _ := os.ReadFile(p.Log)
			t.Logf("%s:\n%s", filepath.Base(cmd.Path), text)
		}
	})
	return p
}
