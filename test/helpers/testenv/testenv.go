// Package testenv keeps the user's environment away from tests, also when they run without make.
package testenv

import (
	"os"
	"strings"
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

// Main is the TestMain of a package that uses Vault's client library or a cloud's SDK.
func Main(m *testing.M) {
	Reset()
	m.Run()
}
