//go:build clients

package clients

import (
	"errors"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/strongroom/strongroom/test/helpers/cluster"
	"github.com/strongroom/strongroom/test/helpers/conda"
	"github.com/strongroom/strongroom/test/helpers/gobuild"
)

// cached is the folder called name in the user's cache. Where there is none yet, fill makes what belongs there in a folder beside it, which
// gets the name when it is complete: nobody takes an interrupted one for it.
func cached(t *testing.T, name string, fill func(dir string) error) string {
	t.Helper()
	dir := filepath.Join(must[string](t)(os.UserCacheDir()), "strongroom", name)
	there := func() bool { _, err := os.Stat(dir); return err == nil }
	if there() {
		return dir
	}
	if err := os.MkdirAll(filepath.Dir(dir), 0o755); err != nil {
		t.Fatal(err)
	}
	temp := must[string](t)(os.MkdirTemp(filepath.Dir(dir), "making-"))
	defer os.RemoveAll(temp)
	if err := fill(temp); err != nil {
		t.Fatal(err)
	}
	if err := os.Rename(temp, dir); err != nil && !there() { // another test run may have been first
		t.Fatal(err)
	}
	return dir
}

// released is the program that users have of a package in Go, with the modules of its own release, as github.com/caddyserver/caddy/v2/cmd/caddy@v2.11.9.
func released(t *testing.T, pkg string) string {
	t.Helper()
	dir := cached(t, filepath.Join("programs", strings.NewReplacer("/", "-", "@", "-").Replace(pkg)), func(dir string) error {
		t.Logf("building %s, this once", pkg)
		return compile(t, "", "GOBIN="+dir, "install", pkg)
	})
	return only(t, dir)
}

// prebuilt returns conda-forge's binary of a package such as "caddy=2.11". Without micromamba, it builds the Go package source.
func prebuilt(t *testing.T, condaPackage, source string) string {
	t.Helper()
	binDir, err := conda.Install(t.Context(), t.Output(), condaPackage)
	if errors.Is(err, conda.ErrNoMicromamba) {
		return released(t, source)
	}
	if err != nil {
		t.Fatal(err)
	}
	name, _, _ := strings.Cut(condaPackage, "=")
	return filepath.Join(binDir, name)
}

// compile builds a third-party binary.
func compile(t *testing.T, in, env string, args ...string) error {
	cmd := exec.CommandContext(t.Context(), "go", args...)
	cmd.Dir = in
	cmd.Env = slices.Concat(os.Environ(), gobuild.Env(gobuild.NoInlining(gobuild.ThirdParty()...)...), []string{env})
	out, err := cmd.CombinedOutput()
	if err != nil {
		t.Logf("go %s; this needs a proxy of Go modules once\n%s", strings.Join(args, " "), out)
	}
	return err
}

// only is the one file of a folder.
func only(t *testing.T, dir string) string {
	t.Helper()
	files := must[[]os.DirEntry](t)(os.ReadDir(dir))
	if len(files) != 1 {
		t.Fatalf("%s has %d files: remove it", dir, len(files))
	}
	return filepath.Join(dir, files[0].Name())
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
