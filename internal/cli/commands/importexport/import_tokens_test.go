package importexport

import (
	"bytes"
	"io"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/strongroom/strongroom/internal/storage/exportfile"
	"github.com/strongroom/strongroom/test/helpers/clitest"
	"github.com/strongroom/strongroom/test/helpers/cluster"
)

// runOn runs a command on the first node.
func runOn(t *testing.T, c *cluster.Cluster, token string, args ...string) (string, error) {
	cmd := c.Vault(t.Context(), c.Nodes[0], args...)
	cmd.Env = append(cmd.Env, "VAULT_TOKEN="+token)

	out, err := cmd.CombinedOutput()
	return strings.TrimSpace(string(out)), err
}

func TestImportInvalidatesTokens(t *testing.T) {
	asRoot := func(c *cluster.Cluster, args ...string) string {
		t.Helper()
		out, err := runOn(t, c, c.Keys.Root, args...)
		if err != nil {
			t.Fatalf("%s: %v\n%s", args, err, out)
		}
		return out
	}

	old := cluster.NewReady(t, 1)
	asRoot(old, "secrets", "enable", "-path=secret", "kv-v2")
	asRoot(old, "kv", "put", "secret/app", "password=kept")
	asRoot(old, "namespace", "create", "team")

	tokens := map[string]string{"root": old.Keys.Root}
	for _, flags := range []string{"-type=service", "-id=custom", "-type=batch", "-ns=team -type=service", "-ns=team -type=batch"} {
		tokens[flags] = asRoot(old, strings.Fields("token create -field=token -orphan -policy=default "+flags)...)
	}

	export := filepath.Join(t.TempDir(), "all.json")
	asRoot(old, "operator", "export", "-unencrypted", export)

	for flag, wantValid := range map[string]bool{"-invalidate-tokens=false": true, "-invalidate-tokens": false} {
		next := cluster.NewReady(t, 1)
		if !wantValid {
			out, err := runOn(t, next, next.Keys.Root, "operator", "import", flag, editedCopy(t, export, "kept", "lost"))
			if err == nil || !strings.Contains(out, "Nothing was imported") {
				t.Fatalf("the import of a damaged export: %v\n%s", err, out)
			}
		}

		asRoot(next, "operator", "import", flag, export)
		if got := asRoot(next, "kv", "get", "-field=password", "secret/app"); got != "kept" {
			t.Errorf("%s: the password is %q", flag, got)
		}

		for name, token := range tokens {
			out, err := runOn(t, next, token, "token", "lookup")
			isRefused := strings.Contains(out, "invalid token")
			if (err == nil) != wantValid || isRefused == wantValid {
				t.Errorf("%s: the token %q: %v\n%s", flag, name, err, out)
			}
		}
	}
}

func editedCopy(t *testing.T, path, from, to string) string {
	content, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	return clitest.NewLaptop(t).WriteFile("edited.json", strings.ReplaceAll(string(content), from, to))
}

func TestTokenInvalidatorChangesOnlyTokenKeys(t *testing.T) {
	records := []struct {
		key  string
		kept bool
	}{
		{"mount/uuid/token/key", true},
		{"ns/root/policy/token/key", true},
		{"ns/root/token/key", false},
		{"ns/root/token/old-keys", false},
		{"ns/root/token/role/key", true},
	}

	var export bytes.Buffer
	w, err := exportfile.NewWriter(&export, exportfile.Header{})
	if err != nil {
		t.Fatal(err)
	}
	for _, r := range records {
		if err := w.Put(r.key, []byte("value of "+r.key), "", "", nil); err != nil {
			t.Fatal(err)
		}
	}
	if err := w.Close(); err != nil {
		t.Fatal(err)
	}

	v := &tokenInvalidator{source: bytes.NewReader(export.Bytes())}
	for range 2 { // the client rewinds after a redirect
		if _, err := v.Seek(0, io.SeekStart); err != nil {
			t.Fatal(err)
		}
		out, err := io.ReadAll(v)
		if err != nil {
			t.Fatal(err)
		}

		for _, r := range records {
			if kept := bytes.Contains(out, []byte("value of "+r.key)); kept != r.kept {
				t.Errorf("%s was kept: %t", r.key, kept)
			}
		}
	}
}

func TestInvalidateTokensNeedsAnExport(t *testing.T) {
	for _, source := range []string{"-", "-in-place", "-from=http://127.0.0.1:0", "-in-place -dry-run -config=vault.hcl old.snap"} {
		term := clitest.NewTerminal(t, clitest.Serve(t, nil))
		term.Stdin = "a snapshot"

		got := term.Run(strings.Fields("operator import -invalidate-tokens " + source)...)
		if got.Code != 1 || !strings.Contains(got.Stderr, "-invalidate-tokens works only") {
			t.Errorf("%s: %+v", source, got)
		}
	}
}
