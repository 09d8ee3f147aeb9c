//go:build ui

package ui_test

import (
	"flag"
	"path/filepath"
	"slices"
	"testing"
)

var update = flag.Bool("update", false, "replace the pictures in docs/images")

// TestPictures takes the manual's pictures with browser/pictures.mjs. Fonts and times vary, so it compares only their names.
func TestPictures(t *testing.T) {
	// Take every picture. Selecting steps also lifts the minimum number of responses, which suits only longer scripts.
	t.Setenv("STRONGROOM_UI_ONLY", ".")

	b := newBrowser(t)
	manual := filepath.Join(b.root, "docs", "images")
	taken := t.TempDir()
	b.runPart(t, "pictures.mjs", "", newCluster(t, 1, withAuditLog(t)), "PICTURES="+taken, setting{}.variable(t))

	if *update && !t.Failed() {
		run(t, taken, "cp", append(pictureNames(t, taken), manual)...)
	}

	if got, want := pictureNames(t, manual), pictureNames(t, taken); !slices.Equal(got, want) {
		t.Errorf("docs/images has %v, but the test takes %v: pass -update, and delete the others", got, want)
	}
}

func pictureNames(t *testing.T, dir string) []string {
	t.Helper()
	paths, err := filepath.Glob(filepath.Join(dir, "ui-*.png"))
	if err != nil {
		t.Fatal(err)
	}

	var names []string
	for _, path := range paths {
		names = append(names, filepath.Base(path))
	}
	return names
}
