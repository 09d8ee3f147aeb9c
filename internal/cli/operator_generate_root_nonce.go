package cli

import (
	"os"
	"path/filepath"
	"strings"

	"github.com/strongroom/strongroom/internal/atomicfile"
)

// rootNonceFile, in the home directory, has the nonce of the last "generate-root -init". The server shows only part of
// it to a client without a token. The file only saves typing -nonce, so its errors are ignored.
const rootNonceFile = ".vault-root-nonce"

func saveRootNonce(c *call, nonce string) {
	if home, err := c.homeDir(); err == nil {
		_ = atomicfile.Write(filepath.Join(home, rootNonceFile), []byte(nonce), 0o600)
	}
}

// completeRootNonce returns the saved nonce, unless the server's status shows that of another attempt.
func completeRootNonce(c *call, shown string) string {
	home, err := c.homeDir()
	if err != nil {
		return shown
	}

	saved, _ := os.ReadFile(filepath.Join(home, rootNonceFile))
	if strings.HasPrefix(string(saved), strings.TrimRight(shown, "0")) {
		return string(saved)
	}
	return shown
}

func removeRootNonce(c *call) {
	if home, err := c.homeDir(); err == nil {
		_ = os.Remove(filepath.Join(home, rootNonceFile))
	}
}
