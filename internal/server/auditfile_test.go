package server

import (
	"path/filepath"
	"testing"
)

func TestSuggestedAuditFile(t *testing.T) {
	existing := t.TempDir()
	creatable, impossible := filepath.Join(existing, "new"), filepath.Join(existing, "no", "parent")
	for want, directories := range map[string][]string{
		filepath.Join(existing, "audit.log"):  {impossible, creatable, existing},
		filepath.Join(creatable, "audit.log"): {impossible, creatable},
		"":                                    {impossible},
	} {
		if got := (Audit{Folders: directories}).suggestedFile(); got != want {
			t.Errorf("%q: got %q, want %q", directories, got, want)
		}
	}
}
