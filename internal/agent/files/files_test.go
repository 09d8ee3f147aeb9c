package files

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
)

func TestReplace(t *testing.T) {
	dir := t.TempDir()
	path := filepath.Join(dir, "a", "b")
	defaults := Options{Owner: -1, Group: -1, CreateDirs: true, Backup: true}
	put := func(content string, o Options, want bool) {
		t.Helper()
		if changed, err := Replace(path, []byte(content), o); err != nil || changed != want {
			t.Errorf("%q: changed %v, %v", content, changed, err)
		}
	}
	mode := func(want os.FileMode) {
		t.Helper()
		if info, err := os.Stat(path); err != nil || info.Mode() != want {
			t.Errorf("the mode is %v, want %v: %v", info.Mode(), want, err)
		}
	}
	put("one", defaults, true)
	mode(0o644)
	put("one", defaults, false)
	if err := os.Chmod(path, 0o600); err != nil {
		t.Fatal(err)
	}
	put("two", defaults, true)
	mode(0o600) // the existing file's mode is kept
	strict := defaults
	strict.Mode = 0o440
	put("two", strict, true)
	mode(0o440)
	put("three", defaults, true)
	entries, err := os.ReadDir(filepath.Dir(path))
	if err != nil || len(entries) != 2 {
		t.Errorf("left are %v: %v", entries, err)
	}
	if old, err := os.ReadFile(path + ".bak"); err != nil || string(old) != "two" {
		t.Errorf("the backup has %q: %v", old, err)
	}
	if _, err := Replace(dir, nil, defaults); err == nil || !strings.Contains(err.Error(), "is a directory: specify a file in it") {
		t.Errorf("a folder: %v", err)
	}
	defaults.CreateDirs = false
	if _, err := Replace(filepath.Join(dir, "c", "d"), nil, defaults); err == nil || !strings.Contains(err.Error(), "no such file or directory") {
		t.Errorf("a folder that is missing: %v", err)
	}
}
