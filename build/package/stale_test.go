package main

import (
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"testing"
)

func TestOnlyCurrentImagesAreKept(t *testing.T) {
	images := []string{
		"strongroom-1.2.3.tar", "strongroom-operator-1.2.3.tar",
		"strongroom-operator.spdx.json", "strongroom-operator.tar", "strongroom.spdx.json", "strongroom.tar",
	}
	stale := []string{"strongroom-1.2.2.tar", "strongroom-operator-1.2.2.tar", "strongroom-1.2.3-linux-arm64.tar.gz"}

	for version, want := range map[string][]string{"1.2.3": images, "1.2.4": nil} {
		dir := t.TempDir()
		for _, name := range slices.Concat(images, stale) {
			if err := os.WriteFile(filepath.Join(dir, name), nil, 0o644); err != nil {
				t.Fatal(err)
			}
		}

		if err := removeStale(dir, version); err != nil {
			t.Fatal(err)
		}

		if got, err := fs.Glob(os.DirFS(dir), "*"); err != nil || !slices.Equal(got, want) {
			t.Errorf("packaging %s kept %v, want %v: %v", version, got, want, err)
		}
	}
}
