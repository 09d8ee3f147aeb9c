package cli

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"strings"

	"github.com/strongroom/strongroom/internal/base/atomicfile"
	"github.com/strongroom/strongroom/internal/usertext"
)

// tokenFile is the path of the file that keeps the token between commands: ~/.vault-token, which Vault's
// CLI and libraries read too.
type tokenFile string

func TokenFileIn(home string) tokenFile {
	return tokenFile(filepath.Join(home, ".vault-token"))
}

// Read returns the kept token, or "" if there is none.
func (f tokenFile) Read() (string, error) {
	content, err := os.ReadFile(string(f))
	if errors.Is(err, fs.ErrNotExist) {
		return "", nil
	}
	if err != nil {
		return "", Usagef("Error getting the token: %w; correct the token file's permissions, or set VAULT_TOKEN", err)
	}
	token, err := usertext.Decode(content)
	if err != nil {
		return "", Usagef("Error getting the token: %s: %w", f, err)
	}
	return strings.TrimSpace(token), nil
}

// Write replaces the token file. Only its owner can read the new file, whatever the mode of the old one.
func (f tokenFile) Write(token string) error {
	if atomicfile.IsNull(string(f)) {
		return nil
	}
	return atomicfile.Write(string(f), []byte(token), 0o600)
}

func (f tokenFile) Erase(string) error { return os.Remove(string(f)) }
