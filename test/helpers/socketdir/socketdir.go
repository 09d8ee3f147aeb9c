// Package socketdir creates directories for Unix sockets.
//
// A socket's path is limited to 107 bytes. t.TempDir can exceed that, because it is below TMPDIR and includes the test's name.
package socketdir

import (
	"os"
	"testing"
)

// New creates a directory with a short path, and removes it when the test ends.
func New(t testing.TB) string {
	t.Helper()
	dir, err := os.MkdirTemp("/tmp", "sock")
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		if err := os.RemoveAll(dir); err != nil {
			t.Error(err)
		}
	})
	return dir
}
