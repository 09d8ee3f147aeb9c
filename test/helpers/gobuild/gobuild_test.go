package gobuild

import (
	"os"
	"strings"
	"testing"
)

// With different flags, make test would compile every dependency twice.
func TestScriptsHaveTheSameFlags(t *testing.T) {
	if makefile, err := os.ReadFile("../../../Makefile"); err != nil || !strings.Contains(string(makefile), "+= "+Flags+"\n") {
		t.Errorf("the Makefile lacks %q: %v", Flags, err)
	}
}
