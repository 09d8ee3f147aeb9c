package cli

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"
)

// addCA puts the CA that the chart generated into the kit, so that clients still trust the servers after a recovery.
func (k recoveryKit) addCA(dir string) error {
	const key = "TLS_CA"

	ca, err := os.ReadFile(filepath.Join(dir, "kit-ca", key))
	if errors.Is(err, fs.ErrNotExist) { // the certificate has another source
		return nil
	}
	if err != nil {
		return usagef("Error reading the TLS CA for the kit: %w", err)
	}

	k.secret[key] = string(ca)
	return nil
}
