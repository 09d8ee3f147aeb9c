package backup

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/strongroom/strongroom/internal/cli"
)

func TestFailedSyncKeepsEarlierFile(t *testing.T) {
	path := filepath.Join(t.TempDir(), "backup.snap")
	if err := os.WriteFile(path, []byte("earlier"), 0o600); err != nil {
		t.Fatal(err)
	}
	if err := cli.SaveFile(path, "snapshot", (*os.File).Close); err == nil { // a closed file cannot be synced
		t.Error("the save succeeded")
	}
	if got, err := os.ReadFile(path); err != nil || string(got) != "earlier" {
		t.Errorf("the file has %q, %v", got, err)
	}
}
