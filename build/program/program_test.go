package program

import (
	"runtime/debug"
	"testing"
)

func TestGoLicenceOutsideGOROOT(t *testing.T) {
	p := Program{Info: &debug.BuildInfo{Deps: []*debug.Module{{Path: "golang.org/x/sys"}}}}
	modules, err := Source{}.Modules(t.Context(), p)
	if err != nil {
		t.Fatal(err)
	}

	if got, err := Licence(goLicenceDir(t.TempDir(), modules)); got != "BSD-3-Clause" {
		t.Errorf("Go's licence is %q: %v", got, err)
	}
}
