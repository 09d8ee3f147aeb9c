package server

import (
	"crypto/x509"
	"encoding/json"
	"fmt"
	"net/http"
	"reflect"
	"slices"
	"strings"
	"testing"

	"github.com/strongroom/strongroom/test/helpers/race"
)

// patchCase describes a route that accepts PATCH.
type patchCase struct {
	path    string
	values  string   // a JSON object with a value other than the default for each field that is not a boolean
	skipped []string // parameters that are not stored as fields
}

func patchCases() map[string]patchCase {
	return map[string]patchCase{
		"pki/roles/x": {"pki/roles/x", `{"issuer_ref":"x","ttl":60,"max_ttl":60,"not_after":"2999-01-01T00:00:00Z","not_before_duration":5,"allowed_domains":"a",
			"allowed_ip_sans_cidr":"10.0.0.0/8","allowed_uri_sans":"a","allowed_other_sans":"*","allowed_serial_numbers":"a","allowed_user_ids":"a","cn_validations":"disabled",
			"key_type":"any","key_bits":3072,"key_usage":"CRLSign","ext_key_usage":"ServerAuth","ext_key_usage_oids":"1.2.3","serial_number_source":"json","policy_identifiers":"1.2.3",
			"ou":"a","organization":"a","country":"DE","locality":"a","province":"a","street_address":"a","postal_code":"a","signature_bits":384}`, []string{"backend"}},
		"pki/issuer/x": {"pki/issuer/default", `{"issuer_name":"a","leaf_not_after_behavior":"permit","manual_chain":"self","usage":"crl-signing","revocation_signature_algorithm":"ECDSAWithSHA384",
			"issuing_certificates":"http://a","crl_distribution_points":"http://a","delta_crl_distribution_points":"http://a","ocsp_servers":"http://a"}`, nil},
		"secret/metadata/x": {"secret/metadata/x", `{"max_versions":3,"delete_version_after":"1h","rotate_after":"1h","expires_at":"2999-01-01","custom_metadata":{"a":"b"}}`,
			[]string{"after", "limit", "exclude_deleted"}},
		"sys/namespaces/x": {"sys/namespaces/x", `{"custom_metadata":{"a":"b"}}`, []string{"force"}},
		"secret/data/x":    {"secret/metadata/x", `{}`, []string{"data", "options", "version", "exclude_custom_metadata", "only_key"}}, // see TestPatchMergesMaps
	}
}

// readField returns one field of the data at path.
func (s *fullServer) readField(path, name string) any {
	s.t.Helper()
	var response struct{ Data map[string]any }
	if w := s.send(http.MethodGet, path, s.root, ""); w.Code != http.StatusOK || json.Unmarshal(w.Body.Bytes(), &response) != nil {
		s.t.Fatalf("GET %s: %d %s", path, w.Code, w.Body)
	}
	return response.Data[name]
}

// patch sends a PATCH that must succeed.
func (s *fullServer) patch(path, body string) {
	s.t.Helper()
	if w := s.send(http.MethodPatch, path, s.root, body); w.Code >= 300 {
		s.t.Fatalf("PATCH %s %s: %d %s", path, body, w.Code, w.Body)
	}
}

// On every route that accepts PATCH, null clears a field. If a field has a default, the result must be listed here, after a comparison
// with Vault: null must not grant more than it does there. Only ttl, max_ttl and delete_version_after are cleared although Vault keeps them.
func TestPatchNullClearsEveryField(t *testing.T) {
	race.SkipSlow(t)
	cleared := map[string]any{
		"issuer_ref": "default", "cn_validations": []any{"email", "hostname"}, "key_usage": []any{}, "serial_number_source": "", "usage": "read-only", // as in Vault
		"not_before_duration": 0.0, "enforce_hostnames": true, "require_cn": true, // stricter than Vault
		"key_bits": 2048.0, "delete_version_after": "0s",
	}
	refused := []string{"key_type", "leaf_not_after_behavior"} // as in Vault
	s := startFullServer(t)
	s.createFixtures()
	cases := patchCases()
	for _, o := range s.operations() {
		if o.method != http.MethodPatch || !o.succeeds {
			continue
		}
		c, ok := cases[o.examplePath()]
		delete(cases, o.examplePath())
		var values map[string]any
		if !ok || json.Unmarshal([]byte(c.values), &values) != nil {
			t.Errorf("PATCH %s: add the route to patchCases", o.path)
			continue
		}
		s.write(c.path, nil)
		for name, schema := range o.params {
			if slices.Contains(c.skipped, name) || strings.Contains(o.path, "{"+name+"}") {
				continue
			}
			initial, value := s.readField(c.path, name), values[name]
			if schema.Type.Is("boolean") {
				value = initial != true
			}
			s.patch(c.path, toJSON(map[string]any{name: value}))
			s.patch(c.path, "{}")
			if reflect.DeepEqual(s.readField(c.path, name), initial) {
				t.Errorf("PATCH %s: %s=%v changes nothing: give it another value in patchCases", o.path, name, value)
			}
			if slices.Contains(refused, name) {
				if w := s.sendParams(http.MethodPatch, c.path, s.root, map[string]any{name: nil}); w.Code != http.StatusBadRequest {
					t.Errorf("PATCH %s: null for %s: %d %s", o.path, name, w.Code, w.Body)
				}
				s.patch(c.path, toJSON(map[string]any{name: initial}))
				continue
			}
			s.patch(c.path, toJSON(map[string]any{name: nil}))
			s.patch(c.path, "{}") // a later patch must not restore the default
			got := s.readField(c.path, name)
			if want, listed := cleared[name]; listed && !reflect.DeepEqual(got, want) || !listed && !slices.Contains([]string{"<nil>", "false", "0", "", "[]", "map[]"}, fmt.Sprint(got)) {
				t.Errorf("PATCH %s: after null, %s is %v", o.path, name, got)
			}
		}
	}
	for path := range cases {
		t.Errorf("%s does not accept PATCH", path)
	}
}

// The defaults of cleared fields do not return when a certificate is issued.
func TestPatchNullGrantsNoUsage(t *testing.T) {
	s := startFullServer(t)
	s.createFixtures()
	s.patch("pki/roles/x", `{"key_usage":null}`)
	request := map[string]any{"common_name": "example.com", "ttl": "1m", "format": "der"}
	var issued struct{ Data struct{ Certificate []byte } }
	if err := json.Unmarshal(s.write("pki/issue/x", request), &issued); err != nil {
		t.Fatal(err)
	}
	if cert, err := x509.ParseCertificate(issued.Data.Certificate); err != nil || cert.KeyUsage != 0 {
		t.Errorf("the certificate has key usages, or is invalid: %v", err)
	}
	s.patch("pki/issuer/x", `{"usage":null}`)
	if w := s.sendParams(http.MethodPost, "pki/issue/x", s.root, request); w.Code != http.StatusBadRequest || !strings.Contains(w.Body.String(), "issuing-certificates") {
		t.Errorf("an issuer without usages: %d %s", w.Code, w.Body)
	}
}

func TestPatchMergesMaps(t *testing.T) {
	s := startFullServer(t)
	for _, c := range []struct{ path, field, before, patch, want string }{
		{"secret/data/a", "data", `{"a":1,"b":{"c":2,"d":3}}`, `{"a":null,"b":{"c":null},"e":{"f":null}}`, "map[b:map[d:3] e:map[]]"},
		{"sys/namespaces/a", "custom_metadata", `{"a":"1","b":"2"}`, `{"a":null}`, "map[b:2]"},
		{"secret/metadata/a", "custom_metadata", `{"a":"1","b":"2"}`, `{"a":null}`, "map[b:2]"},
		{"secret/metadata/a", "custom_metadata", `{"a":"1","b":"2"}`, `"{\"a\":null}"`, "map[b:2]"}, // vault patch PATH custom_metadata='{"a":null}'
		{"secret/metadata/a", "custom_metadata", `{"a":"1","b":"2"}`, `[{"a":null}]`, "map[b:2]"},
		{"secret/metadata/a", "custom_metadata", `{"a":"1","b":"2"}`, `["a=null"]`, "map[a:null b:2]"},
	} {
		s.write(c.path, map[string]any{c.field: json.RawMessage(c.before)})
		s.patch(c.path, toJSON(map[string]any{c.field: json.RawMessage(c.patch)}))
		if got := fmt.Sprint(s.readField(c.path, c.field)); got != c.want {
			t.Errorf("PATCH %s %s: %s, want %s", c.path, c.patch, got, c.want)
		}
	}
	if w := s.send(http.MethodPatch, "secret/data/a", s.root, `{"data":null}`); w.Code != http.StatusBadRequest {
		t.Errorf("a patch without data: %d %s", w.Code, w.Body)
	}
}

// A parameter rule sees the value that null stands for.
func TestPatchNullObeysParameterRules(t *testing.T) {
	s := startFullServer(t)
	s.write("pki/roles/x", map[string]any{"allow_ip_sans": false, "max_ttl": "1h"})
	token := s.tokenWithRules(map[string]any{"denied_parameters": map[string]any{"require_cn": []any{true}, "key_usage": []any{}, "allow_ip_sans": []any{true}, "max_ttl": []any{0}, "allow_any_name": []any{true}}})
	for name, want := range map[string]int{"require_cn": 403, "key_usage": 403, "allow_ip_sans": 200, "max_ttl": 403, "allow_any_name": 200} {
		if w := s.sendParams(http.MethodPatch, "pki/roles/x", token, map[string]any{name: nil}); w.Code != want {
			t.Errorf("%s: %d %s", name, w.Code, w.Body)
		}
	}
}
