package cli

import (
	"os"
	"path/filepath"
	"testing"
)

func TestTokenFile(t *testing.T) {
	home := t.TempDir()
	file := TokenFileIn(home)
	if token, err := file.Read(); token != "" || err != nil {
		t.Fatalf("with no file: %q, %v", token, err)
	}
	path := filepath.Join(home, ".vault-token")
	if err := os.WriteFile(path, []byte("old\n"), 0o644); err != nil {
		t.Fatal(err)
	}
	if token, err := file.Read(); token != "old" || err != nil {
		t.Fatalf("read %q, %v", token, err)
	}
	if err := file.Write("new"); err != nil {
		t.Fatal(err)
	}
	info, err := os.Stat(path)
	if err != nil || info.Mode().Perm() != 0o600 {
		t.Errorf("mode %v, %v, want 0600 even though the old file was wider", info.Mode(), err)
	}
	if content, _ := os.ReadFile(path); string(content) != "new" {
		t.Errorf("content %q", content)
	}
	entries, err := os.ReadDir(home)
	if err != nil || len(entries) != 1 {
		t.Errorf("%v, %v: want the token file alone", entries, err)
	}
	if err := TokenFileIn(filepath.Join(home, "none")).Write("x"); err == nil {
		t.Error("written into a folder that is not there")
	}
}
