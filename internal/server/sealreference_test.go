package server

import (
	"strings"
	"testing"
)

func TestTransitSealReferences(t *testing.T) {
	write(t, map[string]string{"token": "\ufeffs.secret\r\n", "empty": "\n", "two": "s.secret\nmore\n"})
	t.Setenv("SEAL_TOKEN", "s.secret")
	t.Setenv("SEAL_UNSET", "")
	for value, want := range map[string]string{
		"s.secret": "", "env://SEAL_TOKEN": "", "file://token": "",
		"env://SEAL_UNSET": "token: the environment variable SEAL_UNSET is not set",
		"file://missing":   "token: open missing: no such file or directory",
		"file://empty":     `token: "file://empty" is empty`,
		"file://two":       "token has several lines: it must contain the value and nothing else",
	} {
		got, err := resolveTransit(map[string]string{"token": value})
		if want == "" && got["token"] != "s.secret" || want != "" && (err == nil || err.Error() != want) {
			t.Errorf("%s: got %q, %v", value, got["token"], err)
		}
	}
	_, err := openTransit(map[string]string{"address": "http://127.0.0.1:1", "mount_path": "transit", "key_name": "k", "token": "env://SEAL_UNSET"})
	if err == nil || !strings.Contains(err.Error(), "SEAL_UNSET") {
		t.Errorf("the seal does not resolve its token: %v", err)
	}
}

// During an import, VAULT_TOKEN is for the new cluster. The old server's file must not send it to the transit server.
func TestOldSealDoesNotReadTheNewClustersToken(t *testing.T) {
	write(t, map[string]string{"old.hcl": `seal "transit" { token = "env://VAULT_TOKEN" }`})
	t.Setenv("VAULT_TOKEN", "s.new-cluster")
	t.Setenv(oldSealToken, "")
	stanzas, err := readOldSeals("old.hcl", "transit")
	if err != nil || stanzas[0].Params["token"] != "" {
		t.Errorf("the token is still a reference: %v", err)
	}
}
