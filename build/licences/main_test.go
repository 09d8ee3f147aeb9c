package main

import (
	"bytes"
	"os"
	"testing"

	"github.com/strongroom/strongroom/test/helpers/gobuild"
)

// ui/dist/modules.json is committed.
func TestListIsCurrent(t *testing.T) {
	t.Setenv("GOOS", "darwin") // the list must not depend on the machine that builds

	if err := gobuild.TrackSources(); err != nil { // go list reads them
		t.Fatal(err)
	}
	want, err := text("../..")
	if err != nil {
		t.Fatal(err)
	}
	if have, err := os.ReadFile("../../ui/dist/modules.json"); err != nil || !bytes.Equal(have, want) {
		t.Errorf("ui/dist/modules.json does not list the server's modules: run make licences, and commit it (%v)", err)
	}
}

// The build asks this of the server only, whose web UI shows it. The operator is under the same rule.
func TestModulesOfBothPrograms(t *testing.T) {
	for _, program := range []string{"./cmd/strongroom", "./cmd/strongroom-operator"} {
		if modules, err := list("../..", program); err != nil || len(modules) < 20 {
			t.Errorf("%s: %d modules, %v", program, len(modules), err)
		}
	}
}
