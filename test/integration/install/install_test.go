//go:build clients

// Package install_test installs the programs as Go users do, from a git URL, and imports the operator's resource types.
package install_test

import (
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/strongroom/strongroom/test/helpers/gobuild"
)

// module is the path that go install is given.
const module = "github.com/strongroom/strongroom"

// release is a tag on the commit under test. It is the same for every commit, since Go compiles all packages of a module again when its version changes.
const release = "v0.0.1-test"

// user is somebody with Go, git and a repository of this project on another host.
type user struct {
	env    []string
	commit string
}

// newUser has git ask a bare clone in place of the public host. Other modules come from what this machine has downloaded, and then from its proxy.
func newUser(t *testing.T, root string) user {
	t.Helper()
	home := t.TempDir()
	repository := filepath.Join(home, "strongroom.git")
	run(t, root, os.Environ(), "git", "clone", "--quiet", "--bare", ".", repository)
	run(t, repository, os.Environ(), "git", "-c", "safe.directory=*", "tag", release)
	downloaded, proxy, _ := strings.Cut(run(t, root, os.Environ(), "go", "env", "GOMODCACHE", "GOPROXY"), "\n")
	u := user{commit: run(t, root, os.Environ(), "git", "rev-parse", "HEAD")}
	u.env = append(os.Environ(),
		"GIT_CONFIG_COUNT=2", "GIT_CONFIG_KEY_0=url.file://"+repository+".insteadOf", "GIT_CONFIG_VALUE_0=https://"+module,
		"GIT_CONFIG_KEY_1=safe.directory", "GIT_CONFIG_VALUE_1=*",
		"GONOPROXY="+module, "GONOSUMDB=*", "GONOSUMCHECK=1", "GOPROXY=file://"+downloaded+"/cache/download,"+proxy,
		"GOMODCACHE="+filepath.Join(home, "modules"), "GOBIN="+filepath.Join(home, "bin"), "GOFLAGS=-modcacherw "+gobuild.Flags, "GOWORK=off",
	)
	return u
}

func run(t *testing.T, dir string, env []string, name string, args ...string) string {
	t.Helper()
	cmd := exec.CommandContext(t.Context(), name, args...)
	cmd.Dir, cmd.Env = dir, env
	out, err := cmd.CombinedOutput()
	if err != nil {
		t.Fatalf("%s %s: %v\n%s", name, strings.Join(args, " "), err, out)
	}
	return strings.TrimSpace(string(out))
}

func write(t *testing.T, dir string, files map[string]string) {
	t.Helper()
	for name, text := range files {
		if err := os.WriteFile(filepath.Join(dir, name), []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
	}
}

// program uses the operator's types by an import path of a module.
func program(module string) string {
	return `package main

import "` + module + `/api/v1beta1"

func main() {
	secret := v1beta1.VaultSecret{}
	secret.Name = "works"
	println(secret.Name)
}
`
}

func TestFromGit(t *testing.T) {
	root, err := gobuild.Root()
	if err != nil {
		t.Fatal(err)
	}
	u := newUser(t, root)

	t.Run("go get", func(t *testing.T) {
		dir := t.TempDir()
		write(t, dir, map[string]string{"go.mod": "module example.com/user\n\ngo 1.27.0\n", "main.go": program(module)})
		run(t, dir, u.env, "go", "get", module+"/api/v1beta1@"+u.commit)
		if out := run(t, dir, u.env, "go", "run", "."); out != "works" {
			t.Errorf("the program says %q", out)
		}
	})
}

// Before the module had the path of a public host, programs imported strongroom/api with a replace.
func TestFormerPath(t *testing.T) {
	root, err := gobuild.Root()
	if err != nil {
		t.Fatal(err)
	}
	dir := t.TempDir()
	write(t, dir, map[string]string{
		"go.mod":  "module example.com/user\n\ngo 1.27.0\n\nrequire strongroom v0.0.0\n\nreplace strongroom => " + root + "\n",
		"main.go": program("strongroom"),
	})
	env := append(os.Environ(), gobuild.Env("-mod=mod")...)
	if out := run(t, dir, env, "go", "run", "."); out != "works" {
		t.Errorf("the program says %q", out)
	}
}
