package server

import (
	"crypto/tls"
	"fmt"
	"slices"
	"strings"
	"testing"
)

func loadTLSListener(t *testing.T, files ListenerTLS, settings string) (*Config, error) {
	t.Helper()
	return loadText(t, "c.hcl", fmt.Sprintf(`storage "inmem" {}
listener "tcp" { tls_cert_file = %q tls_key_file = %q %s }`, files.CertFile, files.KeyFile, settings))
}

func TestKeyExchangePreferences(t *testing.T) {
	dir := t.TempDir()
	files := certificates(t, dir)
	clients := map[string]*tls.Config{
		"hybrid": {CurvePreferences: []tls.CurveID{tls.X25519MLKEM768}},
		"p256":   {CurvePreferences: []tls.CurveID{tls.CurveP256}},
		"x25519": {CurvePreferences: []tls.CurveID{tls.X25519}},
		"tls12":  {MaxVersion: tls.VersionTLS12},
	}

	for setting, accepted := range map[string]string{
		`[]`:                              "hybrid p256 x25519 tls12",
		`""`:                              "hybrid p256 x25519 tls12",
		`["X25519MLKEM768", "MLKEM1024"]`: "hybrid",
		`["CurveP256"]`:                   "p256 tls12",
		`"P-256, x25519"`:                 "p256 x25519 tls12",
	} {
		c, err := loadTLSListener(t, files, "tls_key_exchange_preferences = "+setting)
		if err != nil {
			t.Fatal(err)
		}
		address, _ := serve(t, c.Listeners[0])

		for name, client := range clients {
			client = client.Clone()
			client.RootCAs = pool(t, dir)
			_, err := get("https://"+address, client)
			if want := strings.Contains(accepted, name); (err == nil) != want {
				t.Errorf("%s, client %s: got %v, want success=%t", setting, name, err, want)
			}
		}
	}
}

func TestUnusableKeyExchangesStopOnlyTLSListeners(t *testing.T) {
	files := certificates(t, t.TempDir())
	for _, rest := range []string{`["unknown"]`, `["X25519MLKEM768"] tls_max_version = "tls12"`} {
		setting := "tls_key_exchange_preferences = " + rest

		_, err := loadTLSListener(t, files, setting)
		if err == nil || !strings.Contains(err.Error(), "tls_key_exchange_preferences") {
			t.Errorf("%s: got %v", setting, err)
		}

		if _, err := loadTLSListener(t, files, setting+" tls_disable = true"); err != nil {
			t.Errorf("%s without TLS: %v", setting, err)
		}
	}
}

func TestListenerChangesNeedRestart(t *testing.T) {
	files := certificates(t, t.TempDir())
	current, err := loadTLSListener(t, files, "")
	if err != nil {
		t.Fatal(err)
	}

	for setting, want := range map[string]bool{
		`tls_key_exchange_preferences = ["X25519"]`: true,
		`tls_min_version = "tls13"`:                 true,
		`require_request_header = true`:             true,
		`tls_min_version = "tls12"`:                 false,
	} {
		next, err := loadTLSListener(t, files, setting)
		if err != nil {
			t.Fatal(err)
		}
		if got := slices.Contains(current.differs(next), "listeners"); got != want {
			t.Errorf("%s: reported=%t, want %t", setting, got, want)
		}
	}
}
