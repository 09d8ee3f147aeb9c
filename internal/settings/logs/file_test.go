package logs

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
	"testing/synctest"
	"time"
)

func TestLogRotation(t *testing.T) {
	for name, test := range map[string]struct {
		rotation Rotation
		files    int // in the end, the present one too
	}{
		"none":              {Rotation{}, 1},
		"by size":           {Rotation{Bytes: 100}, 10},
		"by size, two kept": {Rotation{Bytes: 100, Files: 2}, 3},
		"by size, none":     {Rotation{Bytes: 100, Files: -1}, 1},
		"by time":           {Rotation{Every: 3 * time.Minute}, 4},
	} {
		synctest.Test(t, func(t *testing.T) {
			dir := t.TempDir()
			other := filepath.Join(dir, "vault-notes.log")
			if err := os.WriteFile(other, nil, 0o600); err != nil {
				t.Fatal(err)
			}
			l, err := open(dir, "vault.log", test.rotation)
			if err != nil {
				t.Fatal(err)
			}
			line := strings.Repeat("x", 59) + "\n"
			for range 10 {
				if _, err := l.Write([]byte(line)); err != nil {
					t.Fatal(err)
				}
				time.Sleep(time.Minute)
			}
			if err := l.Close(); err != nil {
				t.Fatal(err)
			}
			files, err := filepath.Glob(filepath.Join(dir, "vault*.log"))
			if err != nil || len(files)-1 != test.files {
				t.Errorf("%s: %v, %v", name, files, err)
			}
			if now, err := os.ReadFile(filepath.Join(dir, "vault.log")); err != nil || !strings.HasSuffix(string(now), line) {
				t.Errorf("%s: vault.log has %d bytes, %v", name, len(now), err)
			}
			if _, err := os.Stat(other); err != nil {
				t.Errorf("%s: another's file is gone", name)
			}
		})
	}
}

func TestDeviceIsNotRotated(t *testing.T) {
	dir := t.TempDir()
	path := filepath.Join(dir, "log")
	if err := os.Symlink(os.DevNull, path); err != nil {
		t.Fatal(err)
	}
	l, err := open(path, "", Rotation{Bytes: 1})
	if err != nil {
		t.Fatal(err)
	}
	defer l.Close()
	l.Write([]byte("one\n"))
	l.Write([]byte("two\n"))
	if entries, _ := os.ReadDir(dir); len(entries) != 1 {
		t.Errorf("rotated: %v", entries)
	}
}

func TestLostFileIsOpenedAgain(t *testing.T) {
	for name, lose := range map[string]func(path string) error{
		"moved":               func(path string) error { return os.Rename(path, path+".1") },
		"deleted":             os.Remove,
		"without a directory": func(path string) error { return os.RemoveAll(filepath.Dir(path)) },
	} {
		for _, rotation := range []Rotation{{}, {Bytes: 1}} {
			dir := t.TempDir()
			l, err := open(dir, "vault.log", rotation)
			if err != nil {
				t.Fatal(err)
			}
			defer l.Close()

			l.Write([]byte("before\n"))
			if err := lose(l.path); err != nil {
				t.Fatal(err)
			}
			l.Write([]byte("meanwhile\n"))
			if err := os.MkdirAll(dir, 0o700); err != nil {
				t.Fatal(err)
			}
			l.Write([]byte("after\n"))

			if text, err := os.ReadFile(l.path); !strings.HasSuffix(string(text), "after\n") {
				t.Errorf("%s, %+v: the file has %q: %v", name, rotation, text, err)
			}
		}
	}
}
