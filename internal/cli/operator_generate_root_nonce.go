package cli

import (
	"os"
	"path/filepath"

	"github.com/strongroom/strongroom/internal/atomicfile"
)

// rootNonceFile, in the home directory, has the nonce of the last "generate-root -init". The server does not repeat
// it to a client without a token. The file only saves typing -nonce, so its errors are ignored.
const rootNonceFile = ".vault-root-nonce"

func saveRootNonce(c *call, nonce string) {
	if home, err := c.homeDir(); err == nil {
		_ = atomicfile.Write(filepath.Join(home, rootNonceFile), []byte(nonce), 0o600)
	}
}

func savedRootNonce(c *call) string {
	home, err := c.homeDir()
	if err != nil {
		return ""
	}

	nonce, _ := os.ReadFile(filepath.Join(home, rootNonceFile))
	return string(nonce)
}

func removeRootNonce(c *call) {
	if home, err := c.homeDir(); err == nil {
		_ = os.Remove(filepath.Join(home, rootNonceFile))
	}
}
