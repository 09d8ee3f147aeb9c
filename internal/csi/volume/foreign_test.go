package volume

import (
	"testing"

	"github.com/strongroom/strongroom/internal/agent/config"
)

func TestProvidersHeadersNeedTheSameTLS(t *testing.T) {
	t.Setenv("VAULT_HEADERS", `{"X-Gateway":"key"}`)
	verified := config.Server{Address: "https://v:1", CACert: "/tls/ca.crt"}
	unverified := config.Server{Address: "https://v:1", SkipVerify: true}

	for _, c := range []struct {
		defaults         config.Server
		parameter, value string
		withheld         bool
	}{
		{verified, skipVerify, "true", true},
		{verified, "vaultTLSServerName", "n", true},
		{verified, "vaultCACertPath", "/other/ca.crt", true},
		{verified, "vaultCADirectory", "/other", true},
		{unverified, "vaultTLSServerName", "n", true},
		{verified, "vaultTLSServerName", "V", false},
		{verified, "vaultCACertPath", "/tls/ca.crt", false},
		{unverified, skipVerify, "false", false},
		{config.Server{Address: "http://v:1"}, skipVerify, "true", false},
	} {
		spec, warnings, err := ParseClass(map[string]string{roleName: "app", secretPath: "p", c.parameter: c.value}, Spec{Server: c.defaults})
		if err != nil || spec.foreign != c.withheld || (len(warnings) > 0) != c.withheld {
			t.Errorf("%s=%s: withheld %t, warnings %q, error %v", c.parameter, c.value, spec.foreign, warnings, err)
		}
	}
}
