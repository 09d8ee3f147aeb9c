package main

import (
	"io/fs"
	"os"
	"path/filepath"
	"slices"
)

// removeStale removes the output of earlier runs, so that the checksums cover one version. It keeps that version's images.
func removeStale(dir, version string) error {
	patterns := []string{
		"strongroom-[0-9]*", "strongroom_[0-9]*", "strongroom-operator-[0-9]*", pkcs11Plugin + "-[0-9]*",
		"vault-[0-9]*.tgz", "vault-secrets-operator-[0-9]*.tgz", "helm/vault*", "completion", "SHA256SUMS",
	}

	var keep []string
	for _, image := range []string{"strongroom", "strongroom-operator"} {
		archive := image + "-" + version + ".tar"
		if _, err := os.Stat(filepath.Join(dir, archive)); err == nil {
			keep = append(keep, archive)
		} else {
			// This version has no image, so the files without a version in their names belong to another.
			patterns = append(patterns, image+".tar", image+".spdx.json")
		}
	}

	for _, pattern := range patterns {
		names, err := fs.Glob(os.DirFS(dir), pattern)
		if err != nil {
			return err
		}

		for _, name := range names {
			if slices.Contains(keep, name) {
				continue
			}
			if err := os.RemoveAll(filepath.Join(dir, name)); err != nil {
				return err
			}
		}
	}
	return nil
}
