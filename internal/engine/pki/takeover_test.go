package pki

import (
	"encoding/json"
	"fmt"
	"strings"
	"testing"

	"github.com/strongroom/strongroom/internal/engine/mountimport/mountimporttest"
)

// The import leaves out a whole mount or role if one of its restrictions cannot be imported.
func TestImportFailsClosed(t *testing.T) {
	for key, c := range map[string]struct{ value, at string }{
		"revoked/0a-0b":    {"damaged", ""},
		"config/ca_bundle": {`{"certificate":"…"}`, ""},
		"role/web":         {`{"allow_any_name":true,"denied_domains":["example.com"]}`, "roles/web"},
		"config/acme":      {`{"enabled":true,"denied_roles":["web"]}`, "config/acme"},
	} {
		m := mount(t)
		report := mountimporttest.Report(t, m, map[string]string{key: c.value})
		if d := report.Dangerous(); len(d) != 1 || d[0].Path != c.at {
			t.Errorf("%s: %v", key, report.Lost)
		}
		if _, err := call(m, "GET roles/web", ""); err == nil || must(t, m, "GET config/acme", "")["enabled"] != false {
			t.Errorf("%s was imported without its restriction", key)
		}
	}
}

// A revoked certificate that this server cannot parse stays on the CRL of its issuer.
func TestImportKeepsUnparsableRevocation(t *testing.T) {
	root := must(t, mount(t), "PUT root/generate/exported", with("common_name", "Root", "key_type", "ec"))
	quote := func(name string) []byte { return must1(json.Marshal(root[name])) }
	m := mount(t)
	lost := mountimporttest.Import(t, m, map[string]string{
		"config/key/k":                    fmt.Sprintf(`{"private_key":%s}`, quote("private_key")),
		"config/issuer/i":                 fmt.Sprintf(`{"id":"i","key_id":"k","usage":15,"certificate":%s}`, quote("certificate")),
		"config/issuers":                  `{"default":"i"}`,
		"revoked/7a-7b-7c-7d-7e-7f-71-72": `{"certificate_bytes":"AAAA","revocation_time":1600000000,"issuer_id":"i"}`,
	})
	resp, err := call(m, "GET crl", "")
	if err != nil || len(lost) > 0 || !strings.Contains(string(resp.Raw.Body), "\x7a\x7b\x7c\x7d\x7e\x7f\x71\x72") {
		t.Errorf("the CRL lacks the certificate: %v, lost %q", err, lost)
	}
}

func TestImportKeepsAnAutoTidyOfInertSettings(t *testing.T) {
	m := mount(t)
	mountimporttest.Import(t, m, map[string]string{"config/auto-tidy": `{"enabled":true,"tidy_acme":true}`})
	if got := must(t, m, "GET config/auto-tidy", ""); got["enabled"] != true {
		t.Errorf("read back %v", got)
	}
}
