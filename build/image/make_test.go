//go:build charts

package main

import (
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
)

// makeWithoutApt runs make with neither apt, sha256sum nor npm, as on macOS. Its go command does nothing.
func makeWithoutApt(t *testing.T, target string) (string, error) {
	t.Helper()
	commands := map[string]string{"go": "true"}
	for name := range strings.FieldsSeq("cat cut dirname find shasum sort xargs") {
		commands[name] = name
	}

	bin := t.TempDir()
	for name, command := range commands {
		path, err := exec.LookPath(command)
		if err != nil {
			t.Fatal(err)
		}
		if err := os.Symlink(path, filepath.Join(bin, name)); err != nil {
			t.Fatal(err)
		}
	}

	cmd := exec.CommandContext(t.Context(), "make", "-C", "../..", target, "ARCH=arm64", "VERSION=1.2.3")
	cmd.Env = []string{"PATH=" + bin}
	out, err := cmd.CombinedOutput()
	return string(out), err
}

func TestMakeWithoutApt(t *testing.T) {
	for _, target := range []string{"image", "package"} {
		out, err := makeWithoutApt(t, target)
		if err == nil || strings.Contains("\n"+out, "\ngo run") {
			t.Errorf("make %s did not fail at once: %v\n%s", target, err, out)
		}

		for _, want := range []string{
			"docker run", "make package ARCH=arm64 SYSTEMS=linux VERSION=1.2.3", "make package-without-images",
			"go run ./build/publish -version 1.2.3 -registry",
		} {
			if !strings.Contains(out, want) {
				t.Errorf("make %s does not suggest %s:\n%s", target, want, out)
			}
		}
	}

	if out, err := makeWithoutApt(t, "package-without-images"); err != nil || !strings.Contains(out, "go run ./build/package") {
		t.Errorf("make package-without-images: %v\n%s", err, out)
	}
}
