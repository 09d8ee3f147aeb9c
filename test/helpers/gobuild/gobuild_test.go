package gobuild

import (
	"os"
	"strings"
	"testing"
)

// With different flags, make test would compile every dependency twice.
func TestScriptsHaveTheSameFlags(t *testing.T) {
	for file, want := range map[string]string{"../../../Makefile": "?= " + Flags + "\n", "../../../.ci/test": `GOFLAGS="` + Flags + `"`} {
		if script, err := os.ReadFile(file); err != nil || !strings.Contains(string(script), want) {
			t.Errorf("%s lacks %q: %v", file, want, err)
		}
	}
}
