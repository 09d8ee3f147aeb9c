package kubectl

import (
	"bytes"
	"encoding/json"
	"fmt"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	"k8s.io/apimachinery/pkg/util/validation"
	utilyaml "k8s.io/apimachinery/pkg/util/yaml"
)

// The round trip with a real server is in package operator. This server returns what a real one cannot be made to.
func exportFrom(t *testing.T, responses map[string]string, args ...string) (code int, stdout, stderr string) {
	t.Helper()
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		data, found := responses[strings.Trim(strings.TrimPrefix(r.URL.Path, "/v1/"), "/")]
		switch {
		case r.Method != http.MethodGet:
			t.Errorf("export sends %s %s", r.Method, r.URL)
		case !found:
			http.Error(w, `{"errors":[]}`, http.StatusNotFound)
		case data == "down":
			http.Error(w, `{"errors":["no leader"]}`, http.StatusInternalServerError)
		default:
			fmt.Fprintf(w, `{"data":%s}`, data)
		}
	}))
	defer server.Close()
	var out, errs bytes.Buffer
	env := map[string]string{"VAULT_ADDR": server.URL, "VAULT_TOKEN": "token"}
	code = Main(t.Context(), append([]string{"export"}, args...), IO{Stdout: &out, Stderr: &errs, Getenv: func(name string) string { return env[name] }})
	return code, out.String(), errs.String()
}

func TestExportNamesWhatItOmits(t *testing.T) {
	const secret = "a-secret-that-must-not-be-printed"
	code, stdout, stderr := exportFrom(t, map[string]string{
		"sys/policies/acl":         `{"keys":["root","default","gone","a\nkind: Pod","../../raw/x"]}`,
		"sys/policies/acl/default": `{"policy":"# nothing"}`,
		"sys/auth":                 `{"aws/":{"type":"aws"},"approle/":{"type":"approle"},"cert/":{"type":"cert"}}`,
		"auth/approle/role":        `{"keys":["new","plain"]}`,
		"auth/approle/role/new":    `{"role_id":"` + secret + `"}`,
		"auth/approle/role/plain":  `{"bind_secret_id":false,"future":"","policies":["old"],"token_policies":[],"period":60,"token_period":60}`,
		"auth/cert/certs":          `{"keys":["bundle"]}`,
		"auth/cert/certs/bundle":   `{"certificate":"-----BEGIN EC PRIVATE KEY-----\n` + secret + `"}`,
	}, "-n", "platform", "--auth-ref", "vault/admin")
	const omitted = `NOT EXPORTED: sys/policies/acl/../../raw/x: the operator cannot manage this name: "sys/policies/acl/../../raw/x" has an invalid segment: a segment must not be empty, be "." or "..", or start or end with a space
NOT EXPORTED: sys/policies/acl/a�kind: Pod: the operator cannot manage this name: "sys/policies/acl/a\nkind: Pod" must not contain ?, #, %, \ or a control character
NOT EXPORTED: sys/policies/acl/gone: the path was not found
NOT EXPORTED: auth/approle/role/new: export cannot determine whether the value of role_id is secret; write the manifest for this role by hand
NOT EXPORTED: auth/aws/: export cannot determine which fields of the auth method "aws" are secret; write the manifests for its roles by hand
NOT EXPORTED: auth/cert/certs/bundle: the role's field certificate contains a private key; remove the key from the role on the server
`
	want := "# ACL policies and auth method roles. This export omits mounts, mount configuration, passwords and role IDs.\n" +
		strings.ReplaceAll(omitted, "NOT ", "# NOT ") + `---
apiVersion: secrets.hashicorp.com/v1beta1
kind: VaultPolicy
metadata:
  name: default
  namespace: platform
spec:
  adopt: true
  deletionPolicy: Retain
  hcl: '# nothing'
  name: default
  vaultAuthRef: vault/admin
---
apiVersion: secrets.hashicorp.com/v1beta1
kind: VaultAuthRole
metadata:
  name: approle.plain
  namespace: platform
spec:
  adopt: true
  data:
    bind_secret_id: false
    token_period: 1m
  deletionPolicy: Retain
  method: approle
  mount: approle
  name: plain
  policies:
    - old
  vaultAuthRef: vault/admin
`
	if code != 1 || stdout != want || stderr != omitted+"kubectl strongroom: the export is incomplete\n" {
		t.Errorf("exit code %d, stdout:\n%s\nstderr:\n%s", code, stdout, stderr)
	}
}

func TestExportPrintsNothingAfterAFailure(t *testing.T) {
	half := map[string]string{"sys/policies/acl": `{"keys":["a"]}`, "sys/policies/acl/a": `{"policy":"#"}`, "sys/auth": "down"}
	for _, test := range []struct {
		responses map[string]string
		args      []string
		want      string
	}{
		{half, nil, "read sys/auth: HTTP 500: no leader"},
		{nil, nil, "the server listed no policies"},
		{half, []string{"-n", "Shop"}, "not a valid Kubernetes namespace name"},
		{half, []string{"--auth-ref", "a/b/c"}, "must name a VaultAuth, as NAME or NAMESPACE/NAME"},
	} {
		if code, stdout, stderr := exportFrom(t, test.responses, test.args...); code != 1 || stdout != "" || !strings.Contains(stderr, test.want) {
			t.Errorf("want %q: exit code %d, stdout %q, stderr %q", test.want, code, stdout, stderr)
		}
	}
	if code, _, stderr := run(t, "", "export"); code != 1 || !strings.Contains(stderr, "set VAULT_TOKEN, and either set VAULT_ADDR or pass --address") {
		t.Errorf("without a token: exit code %d, %s", code, stderr)
	}
}

func TestExportedNamesAreValidAndUnique(t *testing.T) {
	seen := map[string]bool{}
	for _, namespace := range []string{"", "team", "team/a"} {
		e := &exporter{call: &call{serverNamespace: namespace}, taken: map[string]bool{}}
		imitation := (&exporter{call: &call{}, taken: map[string]bool{}}).resourceName("K", "", "a_b")
		for _, each := range [][2]string{
			{"", imitation}, {"", "a_b"}, {"", "a-b"}, {"", "A-B"}, {"", "日本"}, {"", "-"}, {"", strings.Repeat("x-", 200)}, {"", strings.Repeat("x-", 201)},
			{"a", "b.c"}, {"a.b", "c"}, {"a/b", "c"}, {"a-b", "c"}, {"a", "b-c"},
		} {
			name := e.resourceName("K", each[0], each[1])
			if seen[name] || len(validation.IsDNS1123Subdomain(name)) > 0 {
				t.Errorf("%q in namespace %q is named %q", each, namespace, name)
			}
			seen[name] = true
		}
	}
}

// Any string survives the way that kubectl splits and decodes a file.
func FuzzExportKeepsStrings(f *testing.F) {
	for _, seed := range []string{
		"path \"a\" {\n\tcapabilities = [\"read\"]\n}\n", "a\r\nb\r\n", "\n\n a\n\n\n", " a \nb", "a\n---\nb\n...\n", "\ta\nb", "\n", "\n#", "\ufeffa\n",
		"a\u2028---\u0085b\n", "no", "Y", "~", "0x10", "1e3", "1_000", "12:30", "2001-01-01", "<<", "=", "\x00\x1b\x7f", "😀\n", strings.Repeat("long line ", 30),
	} {
		f.Add(seed)
	}
	f.Fuzz(func(t *testing.T, value string) {
		value = strings.ToValidUTF8(value, "?")
		encoded, err := encodeExactly(object{"a": json.Number("9007199254740993"), "z": value})
		if err != nil {
			t.Fatalf("%q: %v", value, err)
		}
		decoder := utilyaml.NewYAMLToJSONDecoder(bytes.NewReader(bytes.Join([][]byte{encoded, encoded}, []byte("---\n"))))
		for range 2 {
			var back object
			if err := decoder.Decode(&back); err != nil || back["z"] != value {
				t.Fatalf("%q comes back as %q (%v):\n%s", value, back["z"], err, encoded)
			}
		}
	})
}
