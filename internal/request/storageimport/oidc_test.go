package storageimport_test

import (
	"archive/tar"
	"bytes"
	"compress/gzip"
	"crypto/aes"
	"crypto/cipher"
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/sha256"
	"encoding/binary"
	"encoding/json"
	"fmt"
	"io"
	"maps"
	"os"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/go-jose/go-jose/v4"
	"google.golang.org/protobuf/encoding/protowire"

	"github.com/strongroom/strongroom/internal/cluster/active/activetest"
	"github.com/strongroom/strongroom/internal/engine"
	"github.com/strongroom/strongroom/internal/request/storageimport"
	"github.com/strongroom/strongroom/internal/storage/vaultstorage"
)

// storedRecords returns the encrypted records of the snapshot in testdata.
func storedRecords(t *testing.T) map[string][]byte {
	t.Helper()
	file, err := os.ReadFile(testdataDir + "old.snap")
	if err != nil {
		t.Fatal(err)
	}
	return parseStoredRecords(t, file)
}

func parseStoredRecords(t *testing.T, snapshot []byte) map[string][]byte {
	t.Helper()
	gz, err := gzip.NewReader(bytes.NewReader(snapshot))
	if err != nil {
		t.Fatal(err)
	}
	all := map[string][]byte{}
	for files := tar.NewReader(gz); ; {
		h, err := files.Next()
		if err != nil {
			t.Fatal("the snapshot has no state:", err)
		}
		if h.Name != "state.bin" {
			continue
		}
		state, err := io.ReadAll(files)
		if err != nil {
			t.Fatal(err)
		}
		for len(state) > 0 {
			size, n := binary.Uvarint(state)
			entry := state[n : n+int(size)]
			state = state[n+int(size):]
			_, _, tag := protowire.ConsumeTag(entry)
			key, n := protowire.ConsumeBytes(entry[tag:])
			entry = entry[tag+n:]
			_, _, tag = protowire.ConsumeTag(entry)
			all[string(key)], _ = protowire.ConsumeBytes(entry[tag:])
		}
		return all
	}
}

// snapshotWithIdentityRecords returns the snapshot in testdata, with more records in its identity store.
func snapshotWithIdentityRecords(t *testing.T, more map[string]any) *vaultstorage.Snapshot {
	t.Helper()
	prefix := ""
	for key := range storedRecords(t) {
		if before, _, ok := strings.Cut(key, "packer/buckets/"); ok && strings.HasPrefix(key, "logical/") {
			prefix = before
		}
	}
	values := map[string][]byte{}
	for name, value := range more {
		text, err := json.Marshal(value)
		if err != nil {
			t.Fatal(err)
		}
		values[prefix+name] = text
	}
	return patchedSnapshot(t, values)
}

// patchedSnapshot returns the snapshot in testdata, with each entry of values written to it as a record.
func patchedSnapshot(t *testing.T, values map[string][]byte) *vaultstorage.Snapshot {
	t.Helper()
	return unsealSnapshot(t, repack(t, storedRecords(t), openSnapshot(t), values))
}

// repack builds a snapshot from two maps of records. The map "all" is already encrypted. The map "values" is plaintext, and
// repack encrypts it with a key of the snapshot "from".
func repack(t *testing.T, all map[string][]byte, from *vaultstorage.Snapshot, values map[string][]byte) *bytes.Buffer {
	t.Helper()
	for term, key := range from.EncryptionKeys() {
		block, err := aes.NewCipher(key)
		if err != nil {
			t.Fatal(err)
		}
		box, err := cipher.NewGCM(block)
		if err != nil {
			t.Fatal(err)
		}
		for key, value := range values {
			stored := append(binary.BigEndian.AppendUint32(nil, term), 2)
			stored = append(stored, make([]byte, box.NonceSize())...)
			all[key] = box.Seal(stored, stored[5:], value, []byte(key))
		}
	}
	var state []byte
	for _, key := range slices.Sorted(maps.Keys(all)) {
		entry := protowire.AppendBytes(protowire.AppendTag(nil, 1, protowire.BytesType), []byte(key))
		entry = protowire.AppendBytes(protowire.AppendTag(entry, 2, protowire.BytesType), all[key])
		state = append(binary.AppendUvarint(state, uint64(len(entry))), entry...)
	}
	meta := []byte(`{"Version":1}`)
	var out bytes.Buffer
	gz := gzip.NewWriter(&out)
	files := tar.NewWriter(gz)
	for _, f := range []struct {
		name string
		body []byte
	}{{"meta.json", meta}, {"state.bin", state}, {"SHA256SUMS", fmt.Appendf(nil, "%x  meta.json\n%x  state.bin\n", sha256.Sum256(meta), sha256.Sum256(state))}} {
		if err := files.WriteHeader(&tar.Header{Name: f.name, Mode: 0o600, Size: int64(len(f.body))}); err != nil {
			t.Fatal(err)
		}
		if _, err := files.Write(f.body); err != nil {
			t.Fatal(err)
		}
	}
	files.Close()
	gz.Close()
	return &out
}

// Imported signing keys verify old identity tokens and sign new ones. OIDC clients keep their IDs and secrets.
func TestOpenID(t *testing.T) {
	runAtSnapshotTime(t, func(t *testing.T, s *activetest.Server) {
		pair := func(id string) (private, public jose.JSONWebKey) {
			key, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
			if err != nil {
				t.Fatal(err)
			}
			private = jose.JSONWebKey{Key: key, KeyID: id, Algorithm: "ES256", Use: "sig"}
			return private, private.Public()
		}
		signs, _ := pair("k2")
		next, _ := pair("k3")
		_, former := pair("k1")
		soon := time.Now().Add(time.Hour)
		report, err := s.Session.Import(t.Context(), snapshotWithIdentityRecords(t, map[string]any{
			"oidc_tokens/config/": map[string]any{"issuer": "https://id.example.com"},
			"oidc_tokens/named_keys/apps": map[string]any{"signing_algorithm": "ES256", "verification_ttl": 24 * time.Hour, "rotation_period": 24 * time.Hour, "signing_key": signs, "next_signing_key": next,
				"next_rotation": soon, "allowed_client_ids": []string{"*"}, "key_ring": []any{map[string]any{"key_id": "k1", "expire_at": soon}, map[string]any{"key_id": "k2"}}},
			"oidc_tokens/public_keys/k1":    former,
			"oidc_tokens/roles/web":         map[string]any{"token_ttl": time.Hour, "key": "apps", "template": `{"n":1}`, "client_id": "WEB"},
			"oidc_provider/assignment/team": map[string]any{"entity_ids": []string{"477410cf-ff7a-5dc4-7cf0-242980d8eec7"}, "group_ids": []string{}},
			"oidc_provider/scope/groups":    map[string]any{"template": `{"g":{{identity.entity.groups.names}}}`, "description": "Groups."},
			"oidc_provider/provider/main":   map[string]any{"issuer": "https://id.example.com", "allowed_client_ids": []string{"APP"}, "scopes_supported": []string{"groups"}},
			"oidc_provider/client/app": map[string]any{"name": "app", "redirect_uris": []string{"https://app.example.com/back"}, "assignments": []string{"team"}, "key": "apps", "id_token_ttl": time.Hour,
				"access_token_ttl": 2 * time.Hour, "type": 0, "client_id": "APP", "client_secret": "hvo_secret_x", "client_credentials": true},
		}), storageimport.Options{})
		if err != nil {
			t.Fatal(err)
		}
		if lost := report.FormatLosses(9); len(report.Lost) != 1 || !strings.Contains(lost, "identity/oidc/client/app: the client's client_credentials flow") {
			t.Errorf("lost:\n%s", lost)
		}
		for path, want := range map[string]string{
			"identity/oidc/config":          `"issuer":"https://id.example.com"`,
			"identity/oidc/role/web":        `"client_id":"WEB","key":"apps","template":"{\"n\":1}","ttl":3600`,
			"identity/oidc/key/apps":        `"rotation_period":86400`,
			"identity/oidc/assignment/team": `"entity_ids":["477410cf-ff7a-5dc4-7cf0-242980d8eec7"]`,
			"identity/oidc/scope/groups":    `"description":"Groups."`,
			"identity/oidc/provider/main":   `"scopes_supported":["groups"]`,
			"identity/oidc/client/app":      `"access_token_ttl":7200,"assignments":["team"],"client_id":"APP","client_secret":"hvo_secret_x","client_type":"confidential"`,
		} {
			if response, err := json.Marshal(s.Must(s.Root, engine.Read, path, "").Data); err != nil || !strings.Contains(string(response), want) {
				t.Errorf("%s is %s", path, response)
			}
		}
		login := s.Must("", engine.Update, "auth/userpass/login/ann", `{"password":"tr0ub4dor"}`).Auth.ClientToken
		s.Must(s.Root, engine.Update, "sys/policies/acl/default", `{"policy":"path \"identity/oidc/token/*\" { capabilities = [\"read\"] }"}`)
		response := roundTripJSON(t, s.Must(login, engine.Read, "identity/oidc/token/web", "").Data).(map[string]any)
		token, err := jose.ParseSignedCompact(response["token"].(string), []jose.SignatureAlgorithm{jose.ES256})
		if err != nil {
			t.Fatal(err)
		}
		if _, err := token.Verify(signs.Public()); err != nil {
			t.Errorf("the old key has not signed a new token: %v", err)
		}
		published := string(s.Must("", engine.Read, "identity/oidc/.well-known/keys", "").Raw.Body)
		for _, id := range []string{"k1", "k2", "k3"} {
			if !strings.Contains(published, `"kid":"`+id+`"`) {
				t.Errorf("the key %s is not published: %s", id, published)
			}
		}
		time.Sleep(time.Hour + time.Minute) // k3 is now the signing key, and k1 has expired
		published = string(s.Must("", engine.Read, "identity/oidc/.well-known/keys", "").Raw.Body)
		if strings.Contains(published, `"kid":"k1"`) || strings.Count(published, `"kid"`) != 3 {
			t.Errorf("after the rotation the keys are %s", published)
		}
	})
}
