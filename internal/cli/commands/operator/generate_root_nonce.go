package operator

import (
	"os"
	"path/filepath"
	"strings"
	"time"

	"github.com/strongroom/strongroom/internal/base/atomicfile"
	"github.com/strongroom/strongroom/internal/cli"
)

const (
	// rootNonceFile, in the home directory, has the nonce of the last "generate-root -init". The server shows only part of
	// it to a client without a token. The file only saves typing -nonce, so its errors are ignored.
	rootNonceFile = ".vault-root-nonce"
	// rootNonceTTL expires the file of an attempt that was finished on another machine.
	rootNonceTTL = 24 * time.Hour
	// publicNonceSuffix replaces the secret part of a nonce.
	publicNonceSuffix = "-000000000000"
)

func saveRootNonce(c *cli.Call, nonce string) {
	if home, err := c.HomeDir(); err == nil {
		_ = atomicfile.Write(filepath.Join(home, rootNonceFile), []byte(nonce), 0o600)
	}
}

func savedRootNonce(c *cli.Call) string {
	home, err := c.HomeDir()
	if err != nil {
		return ""
	}

	path := filepath.Join(home, rootNonceFile)
	if info, err := os.Stat(path); err != nil || time.Since(info.ModTime()) > rootNonceTTL {
		return ""
	}
	nonce, _ := os.ReadFile(path)
	return string(nonce)
}

func removeRootNonce(c *cli.Call) {
	if home, err := c.HomeDir(); err == nil {
		_ = os.Remove(filepath.Join(home, rootNonceFile))
	}
}

// chooseRootNonce returns the nonce for a share, from the server's status and the saved one. Either may be empty.
func chooseRootNonce(shown, saved string) (string, error) {
	const advice = "Pass the -nonce that -init printed, because %s. If you hold enough keys yourself, use -all-keys."
	prefix, isPublic := strings.CutSuffix(shown, publicNonceSuffix)

	switch {
	case shown == "" && saved == "":
		return "", cli.Usagef(advice, "several attempts are in progress")
	case shown == "":
		return saved, nil
	case !isPublic || saved == "":
		return shown, nil
	case !strings.HasPrefix(saved, prefix):
		return "", cli.Usagef(advice, "the attempt in progress is not the one that you started")
	}
	return saved, nil
}
