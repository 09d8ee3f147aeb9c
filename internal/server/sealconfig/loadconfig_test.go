package sealconfig_test

import (
	"fmt"
	"os"
	"path/filepath"
	"reflect"
	"strings"
	"testing"

	"github.com/strongroom/strongroom/internal/cluster/unseal"
	"github.com/strongroom/strongroom/internal/pluginhost"
	"github.com/strongroom/strongroom/internal/server"
	"github.com/strongroom/strongroom/internal/server/sealconfig"
)

const sealBase = "disable_mlock = true\nstorage \"inmem\" {}\nlistener \"tcp\" { tls_disable = true }\n"

const pkcs11Stanza = `seal "pkcs11" {
  lib = "/lib.so"
  token_label = "vault"
  pin = "pin-in-the-file"
  key_label = "one"
}
`

func TestPluginBlocks(t *testing.T) {
	sealconfig.ClearEnvironment(t)
	sum := strings.Repeat("ab", 32)
	sealconfig.WriteFiles(t, map[string]string{
		"a.hcl": sealBase + `seal "ocikms" { key_id = "ocid1"
secret_key = "not for the status" }
plugin "secret" "aws" { image = "x" }
plugin "kms" "unused" { image = "x" }`,
		"b.json": `{"plugin_directory": ".", "plugin_tmpdir": "/run", "plugin": [{"kms": {"ocikms":
			{"command": "oci", "version": "v1", "sha256sum": "` + sum + `", "args": ["a b"], "env": ["A=b,c", "D"]}}}]}`,
	})
	c, warnings, err := server.LoadConfig("a.hcl", "b.json")
	if err != nil {
		t.Fatal(err)
	}
	path, _ := filepath.Abs("oci")
	want := pluginhost.Command{Path: path, Args: []string{"a b"}, Env: []string{"A=b,c", "D"}, SHA256: []byte(strings.Repeat("\xab", 32)), TempDir: "/run", Version: "v1"}
	if got := c.Seals[0].PluginCommand(); !reflect.DeepEqual(got, want) {
		t.Errorf("%+v", got)
	}
	if len(warnings) != 2 || !strings.Contains(warnings[0], `is not registered`) || !strings.Contains(warnings[1], `there is no seal "unused"`) {
		t.Errorf("%q", warnings)
	}
	var o unseal.Options
	if err := sealconfig.Open(&o, c.Seals); err != nil || o.Seal.Type() != "ocikms" || o.Configured[0].Key != `key_id "ocid1"` {
		t.Errorf("%+v, %v", o.Configured, err)
	}
	if shown := fmt.Sprint(c.Sanitized()); strings.Contains(shown, "not for the status") || strings.Contains(shown, "A=b") {
		t.Error(shown)
	}
}

func TestPKCS11Variables(t *testing.T) {
	sealconfig.ClearEnvironment(t)
	t.Setenv("VAULT_HSM_KEY_LABEL", "of Vault")
	t.Setenv("BAO_HSM_KEY_LABEL", "of OpenBao")
	t.Setenv("VAULT_HSM_PIN", "file://pin")
	sealconfig.WriteFiles(t, map[string]string{"v.hcl": sealBase + pkcs11Stanza})
	c, _, err := server.LoadConfig("v.hcl")
	if err != nil {
		t.Fatal(err)
	}
	if key := sealconfig.PKCS11Key(c.Seals[0].Params); key != `label "of OpenBao"` {
		t.Error(key)
	}
	for _, content := range []string{"1 2 ", "1 2 \n", "\ufeff1 2 \r\n", "\xff\xfe1\x00 \x002\x00 \x00\r\x00\n\x00"} {
		if err := os.WriteFile("pin", []byte(content), 0o600); err != nil {
			t.Fatal(err)
		}
		if p, err := sealconfig.ResolvePKCS11(c.Seals[0].Params); err != nil || p["pin"] != "1 2 " {
			t.Errorf("%q gives %q, %v", content, p["pin"], err)
		}
	}
}
