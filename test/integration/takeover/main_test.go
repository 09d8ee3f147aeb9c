//go:build clients

// Package takeover moves a real Vault cluster to Strongroom while its clients keep working. The tests run the commands
// from the migration guide.
//
// The tests need Vault's binary, so only `make takeover` runs them.
package takeover

import (
	"os"
	"os/exec"
	"testing"
	"time"

	"github.com/strongroom/strongroom/test/helpers/conda"
)

// vaultBinary returns the path in TAKEOVER_VAULT. If that variable is not set, it installs Vault from conda-forge.
func vaultBinary(t *testing.T) string {
	t.Helper()
	file := os.Getenv("TAKEOVER_VAULT")
	if file == "" {
		binDir, err := conda.Install(t.Context(), t.Output(), "vault=2.0.1")
		if err != nil {
			t.Fatalf("%v\nTo use your own Vault: make takeover VAULT=FILE", err)
		}
		file = binDir + "/vault"
	}
	version, err := exec.CommandContext(t.Context(), file, "version").Output()
	if err != nil {
		t.Fatalf("VAULT must name Vault's binary: %v", err)
	}
	t.Logf("%s", version)
	return file
}

// must returns a function that either returns value or, if err is not nil, fails the test.
func must[T any](value T, err error) func(*testing.T) T {
	return func(t *testing.T) T {
		t.Helper()
		check(t, err)
		return value
	}
}

func check(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// pollTimeout only stops a test that hangs. It is longer than poll.Timeout, because some polls wait for pods or for Vault.
const pollTimeout = 5 * time.Minute
