package sealconfig

import (
	"slices"
	"strings"
	"testing"

	"github.com/strongroom/strongroom/internal/cluster/unseal"
	"github.com/strongroom/strongroom/internal/storage/seal/azurekeyvault"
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
		got, err := transitSeal.resolve(map[string]string{"token": value})
		if want == "" && got["token"] != "s.secret" || want != "" && (err == nil || err.Error() != want) {
			t.Errorf("%s: got %q, %v", value, got["token"], err)
		}
	}
	_, err := openSeal(Stanza{Type: "transit", Params: map[string]string{"address": "http://127.0.0.1:1", "mount_path": "transit", "key_name": "k", "token": "env://SEAL_UNSET"}})
	if err == nil || !strings.Contains(err.Error(), "SEAL_UNSET") {
		t.Errorf("the seal does not resolve its token: %v", err)
	}
}

// The chart writes file://PATH for every key of a seal's Secret, and such a key often ends in a newline.
func TestEverySealResolvesItsSecrets(t *testing.T) {
	write(t, map[string]string{"value": "s3cret\n"})
	for name, kind := range sealKinds {
		for _, setting := range []string{"token", "access_key", "secret_key", "session_token", "client_id", "client_secret", "tenant_id"} {
			if !slices.ContainsFunc(kind.parameters, func(p parameter) bool { return p.name == setting }) {
				continue
			}
			got, err := kind.resolve(map[string]string{setting: "file://value"})
			if err == nil && setting == "client_secret" { // the seal keeps this reference, to read it again
				got["tenant_id"], got["client_id"] = "tenant", "client"
				var c azurekeyvault.Credentials
				c, err = azureCredentials(got)
				got[setting] = string(c.ClientSecret)
			}
			if err != nil || got[setting] != "s3cret" {
				t.Errorf("%s: %s is %q: %v", name, setting, got[setting], err)
			}
		}
	}
}

// Otherwise an edit of the file would change the key without consent.
func TestSealKeyIsWhatAReferenceContains(t *testing.T) {
	write(t, map[string]string{"key": "alias/unseal\n"})
	var o unseal.Options
	err := Open(&o, Stanzas{{Type: "awskms", Multi: true, Params: map[string]string{"kms_key_id": "file://key", "secret_key": "file://missing"}}})
	if err != nil || o.Configured[0].Key != "alias/unseal" {
		t.Errorf("got %+v: %v", o.Configured, err)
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
