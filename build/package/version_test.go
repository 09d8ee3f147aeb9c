//go:build charts

package main

import (
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
)

// newSourceTree returns a terminal in a directory with the files that versions depend on, at version 0.1.1-dev and without git.
func newSourceTree(t *testing.T) terminal {
	root, err := filepath.Abs("../..")
	if err != nil {
		t.Fatal(err)
	}
	term := terminal{t.TempDir(), []string{"PATH=" + os.Getenv("PATH"), "HOME=" + t.TempDir(), "ROOT=" + root, "GIT_CONFIG_NOSYSTEM=1"}}
	term.run(t, `git config --global user.name test; git config --global user.email test@example.com
		mkdir -p build charts/vault/files internal/server; cp "$ROOT/Makefile" .; cp "$ROOT/build/version" "$ROOT/build/bump" build
		echo 'appVersion: 0.1.1-dev' | tee charts/vault/Chart.yaml charts/vault/values.yaml charts/vault/files/defaults.yaml internal/server/version.go; touch file`)
	return term
}

func TestVersionFromGit(t *testing.T) {
	const commit, hash, dirty = "git commit -qam next --allow-empty;", `-dev\.g[0-9a-f]{8}`, `\.dirty[0-9a-f]{6}`
	term, previous := newSourceTree(t), ""
	for _, step := range []struct{ name, script, want string }{
		{"no git", "", "0.1.1-dev"},
		{"no tags", "git init -q; git add .;" + commit + commit, "0.1.2" + hash},
		{"other tags", commit + "git tag v9; git tag v9.0.0-rc.1", "0.1.3" + hash},
		{"dirty", "echo a >file", "0.1.3" + hash + dirty},
		{"another edit", "echo b >file", "0.1.3" + hash + dirty},
		{"release", "build/bump 0.10.1;" + commit + "git tag v0.9.0 HEAD~; git tag -am release v0.10.1", "0.10.1"},
		{"dirty release", "echo c >file", "0.10.2" + hash + dirty},
		{"after a release", commit + commit, "0.10.3" + hash},
		{"shallow", `git clone -q --depth 1 "file://$PWD" shallow; cd shallow`, "0.10.1" + hash},
		{"shallow release", `git clone -q --depth 1 -b v0.10.1 "file://$PWD" tagged; cd tagged`, "0.10.1"},
		{"archive in a repository", "git archive --prefix archive/ HEAD | tar -x; cd archive", "0.10.1-dev"},
	} {
		got := strings.TrimSpace(term.run(t, step.script+"\nbuild/version"))
		if !regexp.MustCompile("^"+step.want+"$").MatchString(got) || got == previous {
			t.Errorf("%s: %s after %s, want a new %s", step.name, got, previous, step.want)
		}
		previous = got
	}
	for _, refused := range []string{"0.10.2", "0.10.3", "v1.0.0", "1.0.0-rc.1"} {
		term.run(t, "! build/bump "+refused)
	}
}
