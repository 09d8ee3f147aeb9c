package sealconfig

import (
	"testing"

	"github.com/strongroom/strongroom/internal/pluginhost"
)

// Tests that call server.LoadConfig are external, because server imports this package.
var (
	PKCS11Key     = pkcs11Key
	ResolvePKCS11 = resolvePKCS11
	WriteFiles    = write
)

func (s Stanza) PluginCommand() pluginhost.Command { return s.plugin.command }

// ClearEnvironment clears the environment variables that can configure a seal.
func ClearEnvironment(t *testing.T) {
	t.Helper()
	t.Setenv("VAULT_SEAL_TYPE", "")
	for _, kind := range sealKinds {
		for _, p := range kind.parameters {
			if p.env != "" {
				t.Setenv(p.env, "")
			}
		}
	}
}
