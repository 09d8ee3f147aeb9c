package settings

import (
	"crypto/tls"
	"slices"
	"strings"
	"testing"
)

func TestAddressTemplates(t *testing.T) {
	const loopback = `{{ GetAllInterfaces | include "flags" "loopback" | include "type" "IPv4" | attr "address" }}`
	for in, want := range map[string]string{
		loopback + ":8200":                        "127.0.0.1:8200",
		"https://" + loopback + ":8200/":          "https://127.0.0.1:8200",
		"https://" + loopback:                     "https://127.0.0.1",
		`{{ "fd00::1" }}:8200`:                    "[fd00::1]:8200",
		`[{{ "::1" }}]:8200`:                      "[::1]:8200",
		`{{ "10.0.0.1" }}:{{ 8200 }}`:             "10.0.0.1:8200",
		`https://{{ "fd00::1" }}`:                 "https://[fd00::1]",
		`https://{{ "::1" }}:8200`:                "https://[::1]:8200",
		`{{ GetInterfaceIP "no-such" }}:8200`:     "matches no address",
		`[{{ GetInterfaceIP "no-such" }}]:8200`:   "matches no address",
		`{{ "" }}:{{ 8200 }}`:                     "matches no address",
		`https://{{ GetInterfaceIP "no-such" }}`:  "matches no address",
		`https://{{ "10.0.0.1 10.0.0.2" }}:8200`:  "matches several addresses",
		`https://{{ GetPrivateIP :8200`:           "cannot evaluate",
		`https://{{ env "VAULT_TOKEN" }}.example`: "cannot evaluate",
	} {
		parse := ParseHostPort
		if strings.HasPrefix(in, "http") {
			parse = ParseBaseURL
		}
		if got, err := parse(in); got != want && (err == nil || !strings.Contains(want, " ") || !strings.Contains(err.Error(), want)) {
			t.Errorf("%s: got %q, %v; want %s", in, got, err, want)
		}
	}
}

func TestOlderCipherNames(t *testing.T) {
	var d Decoder
	var got []uint16
	err := d.CipherSuites(&got)(Field{Name: "tls_cipher_suites",
		Value: "TLS_ECDHE_ECDSA_WITH_CHACHA20_POLY1305,\n\tTLS_RSA_WITH_AES_128_GCM_SHA256, TLS_ECDHE_RSA_WITH_CHACHA20_POLY1305"})
	want := []uint16{tls.TLS_ECDHE_ECDSA_WITH_CHACHA20_POLY1305_SHA256, tls.TLS_ECDHE_RSA_WITH_CHACHA20_POLY1305_SHA256}
	if err != nil || !slices.Equal(got, want) {
		t.Errorf("got %x, %v; want %x", got, err, want)
	}
	if len(d.Warnings) != 1 || !strings.HasSuffix(d.Warnings[0], "remove TLS_RSA_WITH_AES_128_GCM_SHA256") {
		t.Errorf("warnings: %q", d.Warnings)
	}
}

func TestJSONWithTrailingCommas(t *testing.T) {
	b, err := Parse("c.json", []byte("{\"a\": [\"x\",],\n \"b\": \",}\",\n}"))
	if err != nil || len(b.Fields) != 2 || b.Fields[1].Value != ",}" || b.Fields[1].At.String() != "c.json:2:2" {
		t.Errorf("%+v, %v", b, err)
	}
}
