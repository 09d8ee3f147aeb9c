package checkup

import (
	"io/fs"
	"os"
	"testing"

	"github.com/strongroom/strongroom/internal/cluster/member"
	"github.com/strongroom/strongroom/internal/doctor"
	"github.com/strongroom/strongroom/internal/storage/seal"
)

func TestSealFileInMemory(t *testing.T) {
	seals := []seal.Named{{Source: &seal.Source{Files: []string{"/dev/shm/key"}}}}
	for _, c := range []struct {
		namespace, credentials string
		want                   int
	}{{"", "", 1}, {"vault", "", 0}, {"", "/dev/shm", 0}} {
		t.Setenv("CREDENTIALS_DIRECTORY", c.credentials)

		var got doctor.Seal
		New(Config{Namespace: c.namespace}).describeSealFiles(t.Context(), seals, &got)
		if len(got.VolatileFiles) != c.want {
			t.Errorf("%+v: got %q", c, got.VolatileFiles)
		}
	}
}

// Root ignores permissions, so the test supplies the errors.
func TestForbiddenDataFile(t *testing.T) {
	files := member.Files{Dir: t.TempDir()}
	if err := os.MkdirAll(files.Path("raft", "log"), 0o700); err != nil {
		t.Fatal(err)
	}

	for _, want := range []string{"", files.IdentityPath(), files.Path("raft", "log")} {
		got := New(Config{Files: files}).findForbiddenFile(func(path string, write bool) error {
			if path == want {
				return fs.ErrPermission
			}
			return checkAccess(path, write)
		})
		if got != want {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}
