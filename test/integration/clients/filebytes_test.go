//go:build clients

package clients

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/hashicorp/vault/api"
)

// A file that becomes a secret keeps its bytes or is refused, whichever command stores it.
func TestSecretsKeepTheBytesOfFiles(t *testing.T) {
	t.Parallel()
	s := startDev(t)
	files := map[string]string{
		"crlf": "a\r\nb\r\n", "nul": "a\x00b\x00", "bom": "\ufeffa\n", "utf16": "\xff\xfea\x00b\x00", "latin1": "caf\xe9",
		"policy16": "\xff\xfe#\x00\n\x00", "domain": "\ufeffexample.com", "half.json": `{"v":"\ud83d"}`,
	}
	for name, content := range files {
		if err := os.WriteFile(filepath.Join(s.home, name), []byte(content), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	steps := []step{{run: asRoot + "vault secrets enable -path=old kv >/dev/null && vault secrets enable pki >/dev/null && vault kv put secret/f v=1 >/dev/null"}}
	for _, c := range []struct{ write, read string }{
		{"kv put secret/f", "kv get -field=v secret/f"}, {"kv patch secret/f", "kv get -field=v secret/f"},
		{"write old/f", "read -field=v old/f"}, {"write cubbyhole/f", "read -field=v cubbyhole/f"},
	} {
		write, read := asRoot+"vault "+c.write, " >/dev/null && vault "+c.read
		steps = append(steps,
			step{run: write + " v=@crlf" + read, stdout: files["crlf"]},
			step{run: write + " v=- <nul" + read, stdout: files["nul"], stderr: "WARNING! v=-: it has NUL bytes, which are now part of the secret.{any}\n"},
			step{run: write + " v=@bom" + read + " | cmp - bom", stderr: "WARNING! v=@bom: it starts with a byte-order mark, which is now part of the secret.{any}\n"},
			step{run: write + " v=- <utf16", code: 1, stderr: "Cannot read the data: v=-: the input is UTF-16: save the file as UTF-8. To keep the exact bytes, encode them: {any}\n"},
			step{run: write + " v=@latin1", code: 1, stderr: "Cannot read the data: v=@latin1: line 1 is not UTF-8{any}\n"},
			step{run: write + " @half.json", code: 1, stderr: "Cannot read the data: half.json cannot be used: {any}half of a surrogate pair{any}\n"},
		)
	}
	const converted = ": the input is UTF-16 or has a byte-order mark, so it was converted to plain UTF-8.\n"
	s.runSteps(t, append(steps,
		step{run: asRoot + "vault write -field=allowed_domains pki/roles/r allowed_domains=@domain", stdout: "[example.com]", stderr: "WARNING! allowed_domains=@domain" + converted},
		step{run: asRoot + "vault write -format=json sys/policies/acl/p policy=@policy16 >/dev/null && vault policy read p", stdout: "#\n", stderr: "WARNING! policy=@policy16" + converted},
		step{run: asRoot + "vault kv put -cas=0 old/f v=new", code: 1, stderr: "-cas needs KV version 2{any}\n"},
	))
}

// Go's JSON decoder would store U+FFFD in place of these, and the secret would be lost.
func TestBodiesThatAreNotUnicodeAreRefused(t *testing.T) {
	t.Parallel()
	root := startDev(t).client(t, "root")
	for _, path := range []string{"secret/data/a", "cubbyhole/a"} {
		for value, cause := range map[string]string{"caf\xe9": "is not UTF-8", `\udce9`: "half of a surrogate pair"} {
			_, err := root.Logical().WriteBytes(path, []byte(`{"data":{"v":"`+value+`"}}`))
			refused(t, err, 400, cause)
		}
		if secret, err := root.Logical().Read(path); secret != nil || err != nil {
			t.Errorf("%s holds %v, %v", path, secret, err)
		}
		must[*api.Secret](t)(root.Logical().WriteBytes(path, []byte(`{"data":{"v":"\ud83d\ude00\u0000\\ud800"}}`)))
		if got := must[*api.Secret](t)(root.Logical().Read(path)).Data["data"].(map[string]any)["v"]; got != "😀\x00\\ud800" {
			t.Errorf("%s holds %q", path, got)
		}
	}
}
