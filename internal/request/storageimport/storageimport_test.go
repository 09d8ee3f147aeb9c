package storageimport_test

import (
	"crypto/x509"
	"encoding/base64"
	"encoding/json"
	"encoding/pem"
	"fmt"
	"io"
	"maps"
	"os"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/strongroom/strongroom/internal/auth/approle"
	"github.com/strongroom/strongroom/internal/auth/cert"
	"github.com/strongroom/strongroom/internal/auth/jwt"
	"github.com/strongroom/strongroom/internal/auth/kubernetes"
	"github.com/strongroom/strongroom/internal/auth/ldap"
	"github.com/strongroom/strongroom/internal/auth/userpass"
	"github.com/strongroom/strongroom/internal/cluster/active/activetest"
	"github.com/strongroom/strongroom/internal/core/mount"
	"github.com/strongroom/strongroom/internal/engine"
	"github.com/strongroom/strongroom/internal/engine/database"
	"github.com/strongroom/strongroom/internal/engine/kv"
	"github.com/strongroom/strongroom/internal/engine/mountimport"
	"github.com/strongroom/strongroom/internal/engine/pki"
	"github.com/strongroom/strongroom/internal/engine/transit"
	"github.com/strongroom/strongroom/internal/request/gateway"
	"github.com/strongroom/strongroom/internal/request/storageimport"
	"github.com/strongroom/strongroom/internal/storage/vaultstorage"
)

// The snapshot in testdata is from OpenBao 2.6.2. The file answers.json has that server's API responses by path. The file
// given.json has the values that the server issued to clients.
const testdataDir = "testdata/openbao-2.6.2/"

func readTestdata[T any](t testing.TB, name string) (out T) {
	t.Helper()
	text, err := os.ReadFile(testdataDir + name)
	if err == nil {
		err = json.Unmarshal(text, &out)
	}
	if err != nil {
		t.Fatal(err)
	}
	return out
}

func mountTypes() map[string]mount.Type {
	return map[string]mount.Type{
		"database": {Factory: database.Factory}, "kv": {Factory: kv.Factory}, "pki": {Factory: pki.Factory}, "transit": {Factory: transit.Factory},
		"approle": {Factory: approle.Factory, Auth: true}, "cert": {Factory: cert.Factory, Auth: true}, "jwt": {Factory: jwt.Factory, Auth: true},
		"kubernetes": {Factory: kubernetes.Factory, Auth: true}, "ldap": {Factory: ldap.Factory, Auth: true}, "userpass": {Factory: userpass.Factory, Auth: true},
	}
}

// openSnapshot returns the unsealed test snapshot.
func openSnapshot(t testing.TB) *vaultstorage.Snapshot {
	t.Helper()
	file, err := os.Open(testdataDir + "old.snap")
	if err != nil {
		t.Fatal(err)
	}
	defer file.Close()
	return unsealSnapshot(t, file)
}

// unsealSnapshot opens the snapshot in r with the old unseal keys.
func unsealSnapshot(t testing.TB, r io.Reader) *vaultstorage.Snapshot {
	t.Helper()
	from, err := vaultstorage.Open(r, t.TempDir())
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { from.Close() })
	var shares [][]byte
	for _, text := range readTestdata[struct {
		Keys []string `json:"unseal_keys_b64"`
	}](t, "init.json").Keys[1:4] {
		share, err := base64.StdEncoding.DecodeString(text)
		if err != nil {
			t.Fatal(err)
		}
		shares = append(shares, share)
	}
	if err := from.Unseal(shares); err != nil {
		t.Fatal(err)
	}
	return from
}

// runAtSnapshotTime calls test() with a fake clock, set to an hour after the snapshot was taken. At that time, the snapshot's tokens
// and certificates are still valid.
func runAtSnapshotTime(t *testing.T, test func(t *testing.T, s *activetest.Server)) {
	synctest.Test(t, func(t *testing.T) {
		time.Sleep(time.Until(time.Date(2026, 12, 20, 17, 0, 0, 0, time.UTC)))
		s := activetest.StartWith(t, mountTypes())
		defer s.Session.Close()
		test(t, s)
	})
}

func importSnapshot(t *testing.T, s *activetest.Server) *mountimport.Report {
	t.Helper()
	report, err := s.Session.Import(t.Context(), openSnapshot(t), storageimport.Options{})
	if err != nil {
		t.Fatal(err)
	}
	return report
}

// Every read returns the same response as on the old server.
func TestAnswersStay(t *testing.T) {
	runAtSnapshotTime(t, func(t *testing.T, s *activetest.Server) {
		report := importSnapshot(t, s)
		if !report.Complete() {
			t.Errorf("lost:\n%s", report.FormatLosses(100))
		}
		responses := readTestdata[map[string]any](t, "answers.json")
		for _, path := range slices.Sorted(maps.Keys(responses)) {
			apiPath, version, _ := strings.Cut(path, "?version=")
			req := &gateway.Request{Operation: engine.Read, Path: apiPath, Token: s.Root}
			if version != "" {
				req.Query = map[string][]string{"version": {version}}
			}
			resp, err := s.Serve(t.Context(), req)
			if err != nil {
				t.Errorf("%s: %v", path, err)
				continue
			}
			for _, diff := range differences(path, responses[path], roundTripJSON(t, resp.Data)) {
				t.Error(diff)
			}
		}
	})
}

func roundTripJSON(t *testing.T, v any) (out any) {
	t.Helper()
	text, err := json.Marshal(v)
	if err == nil {
		err = json.Unmarshal(text, &out)
	}
	if err != nil {
		t.Fatal(err)
	}
	return out
}

// unsupportedParameters exist only on the old server. None of them was set when the test data was recorded.
var unsupportedParameters = []string{
	"current_metadata_version", "metadata_cas_required", "oauth2_metadata", "oidc_disable_confirmation", "token_policies_template_claims",
	"token_strictly_bind_ip", "override_allowed_server_names", "status", "ocsp_ca_certificates", "ocsp_enabled", "ocsp_fail_open", "ocsp_query_all_servers", "ocsp_servers_override", "use_pre111_group_cn_behavior",
}

// differences lists the values in the old server's response that are missing or different in this server's response. It treats
// null, an empty list and an empty object as equal.
func differences(apiPath string, before, after any) []string {
	old, ok := before.(map[string]any)
	if now, both := after.(map[string]any); ok && both {
		var found []string
		for name, value := range old {
			if !slices.Contains(unsupportedParameters, name) {
				found = append(found, differences(apiPath+" "+name, value, now[name])...)
			}
		}
		return found
	}
	blank := func(v any) bool { text := fmt.Sprint(v); return text == "<nil>" || text == "[]" || text == "map[]" }
	if fmt.Sprint(before) == fmt.Sprint(after) || blank(before) && blank(after) {
		return nil
	}
	return []string{fmt.Sprintf("%s: was %v, is %v", apiPath, before, after)}
}

// Clients can keep using their tokens, credentials, ciphertexts and signatures.
func TestClientsNoticeNothing(t *testing.T) {
	runAtSnapshotTime(t, func(t *testing.T, s *activetest.Server) {
		importSnapshot(t, s)
		issued := readTestdata[map[string]string](t, "given.json")
		text := func(plain string) string { return base64.StdEncoding.EncodeToString([]byte(plain)) }
		for name, check := range map[string]struct{ token, path, body, want string }{
			"a ciphertext":                  {s.Root, "transit/decrypt/aes256-gcm96", `{"ciphertext":"` + issued["c1"] + `"}`, text("one")},
			"a ciphertext after a rotation": {s.Root, "transit/decrypt/aes256-gcm96", `{"ciphertext":"` + issued["c2"] + `"}`, text("two")},
			"a ciphertext in a context":     {s.Root, "transit/decrypt/derived", `{"ciphertext":"` + issued["c3"] + `","context":"` + text("ctx") + `"}`, text("three")},
			"an RSA ciphertext":             {s.Root, "transit/decrypt/rsa-2048", `{"ciphertext":"` + issued["c4"] + `"}`, text("four")},
			"an Ed25519 signature":          {s.Root, "transit/verify/ed25519", `{"input":"` + text("msg") + `","signature":"` + issued["s1"] + `"}`, "true"},
			"an ECDSA signature":            {s.Root, "transit/verify/ecdsa-p256", `{"input":"` + text("msg") + `","signature":"` + issued["s2"] + `"}`, "true"},
			"an HMAC":                       {s.Root, "transit/verify/hmac", `{"input":"` + text("msg") + `","hmac":"` + issued["h1"] + `"}`, "true"},
			"a password":                    {"", "auth/userpass/login/ann", `{"password":"tr0ub4dor"}`, "reader"},
			"a secret id":                   {"", "auth/approle/login", `{"role_id":"` + issued["role"] + `","secret_id":"` + issued["secret"] + `"}`, "reader"},
			"a wrapping token":              {issued["wrapped"], "sys/wrapping/unwrap", "", "third"},
		} {
			resp, err := s.Do(check.token, engine.Update, check.path, check.body)
			if err != nil {
				t.Errorf("%s: %v", name, err)
				continue
			}
			response, err := json.Marshal([]any{resp.Data, resp.Auth})
			if err != nil || !strings.Contains(string(response), check.want) {
				t.Errorf("%s: %q is not in %s (%v)", name, check.want, response, err)
			}
		}
		for name, check := range map[string]struct{ namespace, path string }{"periodic": {"", "secret/data/app/config"}, "batch": {"", "secret/data/app/config"}, "nstoken": {"team", "kv/data/x"}} {
			if _, err := s.DoInNamespace(check.namespace, issued[name], engine.Read, check.path, ""); err != nil {
				t.Errorf("the token %s: %v", name, err)
			}
		}
	})
}

// A dry run returns the same report as a real import, and writes nothing. Existing data is not overwritten.
func TestDryRunAndRefusals(t *testing.T) {
	runAtSnapshotTime(t, func(t *testing.T, s *activetest.Server) {
		before := s.CountKeys("")
		dry, err := s.Session.Import(t.Context(), openSnapshot(t), storageimport.Options{DryRun: true})
		if err != nil {
			t.Fatal(err)
		}
		if after := s.CountKeys(""); after != before {
			t.Errorf("the dry run left %d keys more", after-before)
		}
		real := importSnapshot(t, s)
		dry.DryRun = false
		if a, b := fmt.Sprint(*dry), fmt.Sprint(*real); a != b {
			t.Errorf("the dry run said\n%s\nand the import\n%s", a, b)
		}
		if _, err := s.Session.Import(t.Context(), openSnapshot(t), storageimport.Options{}); engine.KindOf(err) != engine.Invalid || !strings.Contains(err.Error(), "received an import already") {
			t.Errorf("a second import: %v", err)
		}
	})
}

// Old certificates can be read, and the old CA signs new ones. The next CRL has a higher number and keeps the old revocations.
func TestCertificates(t *testing.T) {
	runAtSnapshotTime(t, func(t *testing.T, s *activetest.Server) {
		importSnapshot(t, s)
		issued := readTestdata[map[string]string](t, "given.json")
		certificate := func(op engine.Operation, path, body string) *x509.Certificate {
			t.Helper()
			response := roundTripJSON(t, s.Must(s.Root, op, path, body).Data).(map[string]any)
			block, _ := pem.Decode([]byte(response["certificate"].(string)))
			cert, err := x509.ParseCertificate(block.Bytes)
			if err != nil {
				t.Fatal(err)
			}
			return cert
		}
		root := certificate(engine.Read, "pki/cert/ca", "")
		if old := certificate(engine.Read, "pki/cert/"+issued["serial"], ""); old.CheckSignatureFrom(root) != nil || old.Subject.CommonName != "a.example.com" {
			t.Errorf("the old certificate is %s", old.Subject)
		}
		if fresh := certificate(engine.Update, "pki/issue/web", `{"common_name":"new.example.com"}`); fresh.CheckSignatureFrom(root) != nil {
			t.Error("the old CA did not sign a new certificate")
		}
		s.Must(s.Root, engine.Update, "pki/revoke", `{"serial_number":"`+issued["serial"]+`"}`)
		list, err := x509.ParseRevocationList(s.Must(s.Root, engine.Read, "pki/crl", "").Raw.Body)
		if err != nil {
			t.Fatal(err)
		}
		if len(list.RevokedCertificateEntries) != 2 || list.Number.Int64() < 5 || list.CheckSignatureFrom(root) != nil {
			t.Errorf("list %v has %d entries", list.Number, len(list.RevokedCertificateEntries))
		}
	})
}
