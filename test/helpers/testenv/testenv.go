// Package testenv keeps the user's environment away from tests, also when they run without make.
package testenv

import (
	"os"
	"os/signal"
	"strings"
	"syscall"
	"testing"

	"github.com/strongroom/strongroom/test/helpers/nometadata"
)

// Reset removes the VAULT_ variables, which Vault's client library reads, and turns off the clouds' metadata lookups.
func Reset() {
	for _, entry := range os.Environ() {
		if name, _, _ := strings.Cut(entry, "="); strings.HasPrefix(name, "VAULT_") {
			os.Unsetenv(name)
		}
	}
	for _, entry := range nometadata.Env() {
		name, value, _ := strings.Cut(entry, "=")
		os.Setenv(name, value)
	}
}

// CatchSIGHUP lets the test's child processes receive SIGHUP. Under nohup, they would inherit that it is ignored.
func CatchSIGHUP(t testing.TB) {
	caught := make(chan os.Signal, 1)
	signal.Notify(caught, syscall.SIGHUP)
	t.Cleanup(func() { signal.Stop(caught) })
}

// Main is the TestMain of a package that uses Vault's client library or a cloud's SDK.
func Main(m *testing.M) {
	Reset()
	m.Run()
}
