package sealconfig

import (
	"os"
	"path/filepath"
	"reflect"
	"strings"
	"testing"

	"github.com/strongroom/strongroom/internal/pluginhost"
)

const pkcs11Stanza = `seal "pkcs11" {
  lib = "/lib.so"
  token_label = "vault"
  pin = "pin-in-the-file"
  key_label = "one"
}
`

func TestPluginCommand(t *testing.T) {
	sum := strings.Repeat("ab", 32)
	write(t, map[string]string{
		"b.json": `{"plugin_directory": ".", "plugin_tmpdir": "/run", "plugin": [{"kms": {"ocikms":
			{"command": "oci", "version": "v1", "sha256sum": "` + sum + `", "args": ["a b"], "env": ["A=b,c", "D"]}}}]}`,
	})
	seals := Stanzas{{Type: "ocikms"}}
	if err := bindPluginsOfFile("b.json", seals); err != nil {
		t.Fatal(err)
	}

	path, _ := filepath.Abs("oci")
	want := pluginhost.Command{Path: path, Args: []string{"a b"}, Env: []string{"A=b,c", "D"}, SHA256: []byte(strings.Repeat("\xab", 32)), TempDir: "/run", Version: "v1"}
	if got := seals[0].plugin.command; !reflect.DeepEqual(got, want) {
		t.Errorf("%+v", got)
	}
}

func TestPKCS11Variables(t *testing.T) {
	for _, p := range pkcs11Seal.parameters {
		t.Setenv(p.env, "")
	}
	t.Setenv("VAULT_HSM_KEY_LABEL", "of Vault")
	t.Setenv("BAO_HSM_KEY_LABEL", "of OpenBao")
	t.Setenv("VAULT_HSM_PIN", "file://pin")
	write(t, map[string]string{"v.hcl": pkcs11Stanza})
	seals, err := readOldSeals("v.hcl", pkcs11Type)
	if err != nil {
		t.Fatal(err)
	}
	if key := pkcs11Key(seals[0].Params); key != `label "of OpenBao"` {
		t.Error(key)
	}
	for _, content := range []string{"1 2 ", "1 2 \n", "\ufeff1 2 \r\n", "\xff\xfe1\x00 \x002\x00 \x00\r\x00\n\x00"} {
		if err := os.WriteFile("pin", []byte(content), 0o600); err != nil {
			t.Fatal(err)
		}
		if p, err := resolvePKCS11(seals[0].Params); err != nil || p["pin"] != "1 2 " {
			t.Errorf("%q gives %q, %v", content, p["pin"], err)
		}
	}
}
