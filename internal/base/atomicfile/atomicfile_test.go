package atomicfile_test

import (
	"errors"
	"os"
	"path/filepath"
	"testing"

	"github.com/strongroom/strongroom/internal/base/atomicfile"
)

// wantOnlyFile checks the content and mode of path, and that its directory has no other file.
func wantOnlyFile(t *testing.T, path, content string, perm os.FileMode) {
	t.Helper()
	if got, err := os.ReadFile(path); err != nil || string(got) != content {
		t.Errorf("content = %q, %v; want %q", got, err, content)
	}
	if info, err := os.Stat(path); err != nil || info.Mode().Perm() != perm {
		t.Errorf("stat = %v, %v; want mode %v", info, err, perm)
	}
	if entries, err := os.ReadDir(filepath.Dir(path)); err != nil || len(entries) != 1 {
		t.Errorf("directory = %v, %v; want one file", entries, err)
	}
}

func TestWriteReplacesContentAndMode(t *testing.T) {
	path := filepath.Join(t.TempDir(), "file")
	for _, perm := range []os.FileMode{0o666, 0o600, 0o400} {
		if err := atomicfile.Write(path, []byte(perm.String()), perm); err != nil {
			t.Fatal(err)
		}
		wantOnlyFile(t, path, perm.String(), perm)
	}
}

func TestFailureKeepsEarlierFile(t *testing.T) {
	failure := errors.New("disk full")
	for name, test := range map[string]struct {
		fail func(*os.File) error
		want error
	}{
		"write": {func(*os.File) error { return failure }, failure},
		"sync":  {(*os.File).Close, os.ErrClosed},
	} {
		t.Run(name, func(t *testing.T) {
			path := filepath.Join(t.TempDir(), "file")
			if err := atomicfile.Write(path, []byte("old"), 0o640); err != nil {
				t.Fatal(err)
			}
			err := atomicfile.WriteFunc(path, 0o600, func(f *os.File) error {
				if _, err := f.WriteString("new"); err != nil {
					t.Error(err)
				}
				return test.fail(f)
			})
			if !errors.Is(err, test.want) {
				t.Errorf("error = %v, want %v", err, test.want)
			}
			wantOnlyFile(t, path, "old", 0o640)
		})
	}
}
