package server

import (
	"strings"
	"testing"

	"github.com/strongroom/strongroom/internal/cluster/unseal"
	"github.com/strongroom/strongroom/internal/server/sealconfig"
)

const pkcs11Stanza = `seal "pkcs11" {
  lib = "/lib.so"
  token_label = "vault"
  pin = "pin-in-the-file"
  key_label = "one"
}
`

func TestPluginMistakes(t *testing.T) {
	quiet(t)
	block := func(body string) string {
		return "plugin_directory = \".\"\nseal \"x\" {}\nplugin \"kms\" \"x\" {\n" + body + "\n}\n"
	}
	pkcs11 := func(from, to string) string {
		return "plugin_directory = \".\"\n" + strings.Replace(pkcs11Stanza, from, to, 1)
	}
	for text, want := range map[string]string{
		`seal "x" {}`:                                      `needs a plugin block: plugin "kms" "x"`,
		`plugin "kms" { command = "x" }`:                   "name is missing",
		`plugin "kms" "x" { command = "x" } seal "x" {}`:   "plugin_directory is missing",
		`plugin "kms" "static" {} seal "static" {}`:        "is built in",
		`plugin "kms" "multiseal" {} seal "multiseal" {}`:  "a name that contains only",
		block(`image = "example.com/x"`):                   "not downloaded from images",
		block(`args = ["x"]`):                              "command is missing",
		block(`command = "../x"`):                          "a file in plugin_directory",
		block(`command = "/bin/sh"`):                       "a file in plugin_directory",
		block(`command = "x" sha256sum = ""`):              "64 hexadecimal digits",
		block(`command = "x" sha256 = "ab"`):               "no such setting",
		block(`command = "x" env = "A=pin-in-the-file"`):   "a list of strings",
		block(`command = "x" env = ["=pin-in-the-file"]`):  "NAME=VALUE",
		block(`command = "x"`) + `plugin "kms" "x" {}`:     "duplicate block",
		pkcs11("", ""):                                     "install it next to the server",
		pkcs11(`lib = "/lib.so"`, ""):                      "lib is missing",
		pkcs11(`token_label = "vault"`, ""):                "no token is specified",
		pkcs11(`token_label = "vault"`, `slot = "first"`):  "slot must be",
		pkcs11(`key_label = "one"`, ""):                    "no key is specified",
		pkcs11(`key_label = "one"`, `key_id = "0x1"`):      "key_id must be",
		pkcs11("}", `mechanism = "0x1085" }`):              "mechanism must be",
		pkcs11("}", `rsa_oaep_hash = "md5" }`):             "rsa_oaep_hash must be",
		pkcs11("pin-in-the-file", ""):                      "pin is missing",
		pkcs11("pin-in-the-file", "file://missing"):        "no such file",
		pkcs11("pin-in-the-file", `pin-in-the-file\nmore`): "several lines",
	} {
		write(t, map[string]string{"v.hcl": sealBase + text})
		c, _, err := LoadConfig("v.hcl")
		if err == nil {
			err = sealconfig.Open(new(unseal.Options), c.Seals)
		}
		if err == nil || !strings.Contains(err.Error(), want) || !strings.HasPrefix(err.Error(), "v.hcl:") || strings.Contains(err.Error(), "pin-in-the-file") {
			t.Errorf("%s\ngot %v, want %q", text, err, want)
		}
	}
}
