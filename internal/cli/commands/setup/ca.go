package setup

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"

	"github.com/strongroom/strongroom/internal/cli"
)

const kitCAKey = "TLS_CA"

// addCA puts the CA that the chart generated into the kit, so that clients still trust the servers after a recovery.
func (k recoveryKit) addCA(dir string) error {
	ca, err := os.ReadFile(filepath.Join(dir, "kit-ca", kitCAKey))
	if errors.Is(err, fs.ErrNotExist) { // the certificate has another source
		return nil
	}
	if err != nil {
		return cli.Usagef("Error reading the TLS CA for the kit: %w", err)
	}

	k.secret[kitCAKey] = string(ca)
	return nil
}
