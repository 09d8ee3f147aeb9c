//go:build clients

package clients

import (
	"crypto/sha256"
	"encoding/hex"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/strongroom/strongroom/test/helpers/thirdparty"
)

// nodeModules is a folder with what node/package-lock.json names, in the user's cache; npm fills it when the lock is new.
func nodeModules(t *testing.T) string {
	t.Helper()
	lock, err := os.ReadFile("node/package-lock.json")
	if err != nil {
		t.Fatal(err)
	}
	sum := sha256.Sum256(lock)
	return filepath.Join(thirdparty.Cached(t, filepath.Join("compat-node", hex.EncodeToString(sum[:6])), func(dir string) error {
		for _, name := range []string{"package.json", "package-lock.json", ".npmrc"} {
			content, err := os.ReadFile(filepath.Join("node", name))
			if err != nil {
				return err
			}
			if err := os.WriteFile(filepath.Join(dir, name), content, 0o644); err != nil {
				return err
			}
		}
		npm := exec.CommandContext(t.Context(), "npm", "ci", "--ignore-scripts", "--prefer-offline")
		npm.Dir = dir
		out, err := npm.CombinedOutput()
		if err != nil {
			t.Logf("npm ci; this test needs Node and npm, and a registry once\n%s", out)
		}
		return err
	}), "node_modules")
}

// The stock Node client against a server nobody has initialized: node/client.js.
func TestNodeClient(t *testing.T) {
	t.Parallel()
	modules := nodeModules(t)
	s := startFile(t, "")
	cmd := exec.CommandContext(t.Context(), "node", "node/client.js")
	cmd.Env = append(os.Environ(), "VAULT_ADDR="+s.addr, "NODE_PATH="+modules)
	out, err := cmd.CombinedOutput()
	if err != nil || strings.TrimSpace(string(out)) != "ok" {
		t.Errorf("node-vault: %v\n%s", err, out)
	}
}
