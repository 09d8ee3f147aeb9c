package session

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/hashicorp/go-hclog"
)

func TestRemovesOnlyTheUsedCredential(t *testing.T) {
	for content, wantKept := range map[string]bool{"used\n": false, "new": true, "": true} {
		path := filepath.Join(t.TempDir(), "secret-id")
		if err := os.WriteFile(path, []byte(content), 0o600); err != nil {
			t.Fatal(err)
		}

		c := credential{Path: path, Remove: true, logger: hclog.NewNullLogger(), value: "used"}
		c.removeAfterLogin()
		if _, err := os.Stat(path); (err == nil) != wantKept {
			t.Errorf("a file with %q: want kept=%v, got %v", content, wantKept, err)
		}
	}
}
