package httpapi_test

import (
	"bytes"
	"io"
	"mime/multipart"
	"strings"
	"testing"

	"filippo.io/age"
)

// importExport uploads an export to p, and returns the status code and the response body.
func (p *peer) importExport(token, dryRun string, export []byte) (int, string) {
	p.t.Helper()
	var body bytes.Buffer
	form := multipart.NewWriter(&body)
	_ = form.WriteField("dry_run", dryRun) // writing to a Buffer cannot fail
	part, err := form.CreateFormFile("snapshot", "all.json")
	if err != nil {
		p.t.Fatal(err)
	}
	_, _ = part.Write(export)
	form.Close()
	code, _, response := p.send("POST", "sys/storage/raft/snapshot-import", token, &body, "Content-Type", form.FormDataContentType())
	return code, string(response)
}

// TestExport checks that an export encrypted for an age key reproduces the data when it is imported into another cluster.
func TestExport(t *testing.T) {
	t.Parallel()
	old, fresh := cluster(t, 1)[0], cluster(t, 1)[0]
	shares, oldRoot := old.initialize()
	old.unseal(shares)
	shares, newRoot := fresh.initialize()
	fresh.unseal(shares)

	old.want(204, "", "POST", "sys/mounts/secret", oldRoot, `{"type":"kv","options":{"version":"2"}}`)
	for _, value := range []string{"one", "<two>"} {
		old.want(200, "", "POST", "secret/data/k", oldRoot, `{"data":{"v":"`+value+`"}}`)
	}
	reader := old.token(oldRoot, "reader", `path "secret/*" { capabilities = ["read"] } path "sys/*" { capabilities = ["read"] }`)
	withoutSudo := old.token(oldRoot, "almost", `path "sys/storage/export" { capabilities = ["update"] }`)

	identity, err := age.GenerateX25519Identity()
	if err != nil {
		t.Fatal(err)
	}
	old.want(403, "permission denied", "POST", "sys/storage/export", withoutSudo, `{"unencrypted":true}`)
	old.want(400, "set age_recipients or pgp_keys to encrypt the export", "POST", "sys/storage/export", oldRoot, `{}`)
	old.want(400, `unknown parameter \"key\"`, "POST", "sys/storage/export", oldRoot, `{"key":"x"}`)
	code, _, encrypted := old.send("POST", "sys/storage/export", oldRoot, strings.NewReader(`{"age_recipients":["`+identity.Recipient().String()+`"]}`))
	if code != 200 || bytes.Contains(encrypted, []byte("<two>")) {
		t.Fatalf("%d: %q", code, encrypted)
	}
	decrypted, err := age.Decrypt(bytes.NewReader(encrypted), identity)
	if err != nil {
		t.Fatal(err)
	}
	export, err := io.ReadAll(decrypted)
	if err != nil || !bytes.Contains(export, []byte(`{"v":"<two>"}`)) {
		t.Fatalf("the export lacks the secret (%v):\n%s", err, export)
	}

	if code, text := fresh.importExport(newRoot, "false", export[:len(export)-20]); code != 400 || !strings.Contains(text, "is truncated") {
		t.Errorf("half an export: %d %s", code, text)
	}
	if code, text := fresh.importExport(newRoot, "true", export); code != 200 || !strings.Contains(text, `"path":"secret/","type":"kv","records":3`) {
		t.Errorf("a dry run: %d %s", code, text)
	}
	fresh.want(404, "", "GET", "secret/data/k", newRoot, "")
	if code, text := fresh.importExport(newRoot, "false", export); code != 200 {
		t.Fatalf("%d %s", code, text)
	}
	for _, path := range []string{"secret/data/k?version=1", "secret/data/k", "secret/metadata/k", "sys/policies/acl/reader", "sys/mounts", "auth/token/lookup-self"} {
		_, before := old.call("GET", path, reader, "")
		_, after := fresh.call("GET", path, reader, "")
		if before, after = withoutRequestID(before), withoutRequestID(after); before != after {
			t.Errorf("%s was\n%s\nand is\n%s", path, before, after)
		}
	}
	fresh.want(200, `"root"`, "GET", "auth/token/lookup-self", newRoot, "")
	if code, text := fresh.importExport(newRoot, "false", export); code != 400 || !strings.Contains(text, "already has data") {
		t.Errorf("a second import: %d %s", code, text)
	}
}

// If the export has a token with the same custom ID as the caller's, they become one token, and one revocation is enough.
func TestImportOfAnExportWithTheCallersTokenID(t *testing.T) {
	t.Parallel()
	old, fresh := cluster(t, 1)[0], cluster(t, 1)[0]
	for _, p := range []*peer{old, fresh} {
		shares, root := p.initialize()
		p.unseal(shares)
		p.want(200, "", "POST", "auth/token/create-orphan", root, `{"id":"admin"}`)
	}
	_, _, export := old.send("POST", "sys/storage/export", "admin", strings.NewReader(`{"unencrypted":true}`))
	if code, text := fresh.importExport("admin", "false", export); code != 200 {
		t.Fatalf("%d %s", code, text)
	}
	fresh.want(204, "", "POST", "auth/token/revoke-self", "admin", "")
	fresh.want(403, "", "GET", "auth/token/lookup-self", "admin", "")
}

// withoutRequestID removes the request ID from the start of a response.
func withoutRequestID(response string) string {
	_, rest, _ := strings.Cut(response, `"lease_id"`)
	return rest
}
