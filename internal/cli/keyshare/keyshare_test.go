package keyshare

import (
	"bytes"
	"encoding/base64"
	"fmt"
	"slices"
	"strings"
	"testing"
)

func TestPipedKeyFormats(t *testing.T) {
	for _, text := range []string{"a\nb\n", `{"unseal_keys_b64":["a","b"],"recovery_keys_b64":["c"]}`, `{"unseal_keys_b64":[],"recovery_keys_b64":["a","b"]}`, `{"keys_base64":["a","b"]}`} {
		if got, err := Parse(text, "on stdin"); err != nil || strings.Join(got, ",") != "a,b" {
			t.Errorf("%s gives %s, %v", text, got, err)
		}
	}
	for _, text := range []string{`{"unseal_keys_b64":["a","b"],}`, "// keys\n{}", `{"root_token":"a"}`} {
		if _, err := Parse(text, "on stdin"); err == nil || !strings.Contains(err.Error(), "JSON on stdin") {
			t.Errorf("%s gives %v", text, err)
		}
	}
}

func TestKeysAsPeopleSaveThem(t *testing.T) {
	a, b := base64.StdEncoding.EncodeToString(bytes.Repeat([]byte{0xfb}, 33)), strings.Repeat("0a", 33)
	for _, format := range []string{
		"Unseal Key 1: %s\r\nUnseal Key 2: %s\r\n\r\nInitial Root Token: hvs.CAESIJ0123456789abcdefghijklmnopqrstuvwxyz0123456789\r\n\r\nStore them safely.",
		"\x1b[0mRecovery Key 1: %s\x1b[0m\n\x1b[0mRecovery Key 2: %s\x1b[0m\n",
		"Key 1: %s\nKey 2: %s\n\nOperation nonce: 6c2ba10a-7d3f-4a44-9d3c-1b2e3f405162",
		"root_token: hvs.QPP3cH4UFQtB9qX0xUTRoOqF\nunseal_keys_b64:\n- %s\n- '%s'\n",
		"# production\nKEY1=%s\nKEY2=\"%s\"\n",
		"%s,%s",
		"WARNING! Trying https://127.0.0.1:8200.\n{\"unseal_keys_b64\":[\"%s\",\"%s\"]}",
	} {
		if got, err := Parse(fmt.Sprintf(format, a, b), "on stdin"); err != nil || !slices.Equal(got, []string{a, b}) {
			t.Errorf("%q gives %q, %v", format, got, err)
		}
	}
}
