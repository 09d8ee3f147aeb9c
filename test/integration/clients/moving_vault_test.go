//go:build clients

package clients

import (
	"encoding/json"
	"fmt"
	"net/http"
	"net/http/httptest"
	"regexp"
	"slices"
	"strings"
	"sync"
	"testing"

	"github.com/hashicorp/vault/api"

	"github.com/strongroom/strongroom/internal/cli/commands/importexport/liveimport"
	"github.com/strongroom/strongroom/internal/engine/mountimport"
	"github.com/strongroom/strongroom/test/helpers/vaultdata"
)

// recordedVault serves the responses that a real Vault gave, and a new server to copy them to.
type recordedVault struct {
	mu        sync.Mutex
	responses map[string]map[string]any // by path; that of a list ends in ?list=true
	denied    string                    // prefix of the paths that the token may not read
	from, to  *api.Client
}

func startRecordedVault(t *testing.T) *recordedVault {
	v := &recordedVault{to: startDev(t).client(t, "root")}
	if err := json.Unmarshal(vaultdata.Load(t, "mirror").Values, &v.responses); err != nil {
		t.Fatal(err)
	}
	old := httptest.NewServer(v)
	t.Cleanup(old.Close)
	v.from = must[*api.Client](t)(api.NewClient(&api.Config{Address: old.URL}))
	return v
}

func (v *recordedVault) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	v.mu.Lock()
	defer v.mu.Unlock()
	at := strings.Trim(strings.TrimPrefix(r.URL.Path, "/v1/"), "/")
	if r.URL.Query().Has("list") {
		at += "?list=true"
	}
	switch data, ok := v.responses[at]; {
	case v.denied != "" && strings.HasPrefix(at, v.denied):
		http.Error(w, `{"errors":["permission denied"]}`, http.StatusForbidden)
	case !ok:
		http.Error(w, `{"errors":[]}`, http.StatusNotFound)
	default:
		_ = json.NewEncoder(w).Encode(map[string]any{"data": data}) // the client reports a broken response
	}
}

func (v *recordedVault) change(do func()) { v.mu.Lock(); defer v.mu.Unlock(); do() }

// copyOnce does what a run of `operator import -from -once` does.
func (v *recordedVault) copyOnce(t *testing.T) *mountimport.Report {
	return must[*mountimport.Report](t)(liveimport.New(liveimport.Config{From: v.from, To: v.to}).Run(t.Context()))
}

// copied is what the new server has at a path, or nil.
func (v *recordedVault) copied(at string) map[string]any {
	if secret, err := v.to.Logical().Read(at); err == nil && secret != nil {
		return secret.Data
	}
	return nil
}

// Each path that Vault reads and writes is equal on the new server, or the report names it.
func TestMirrorCoversVault(t *testing.T) {
	t.Parallel()
	v := startRecordedVault(t)
	report := v.copyOnce(t)
	// These are the new cluster's own, are checked elsewhere, or show an object whose first path is compared or reported.
	paths := regexp.MustCompile(`\?|/id/|^sys/(auth|mounts|rotate/config|config/auditing/request-headers|policies/acl/(root|templated))$|^auth/token/lookup-self|^pki/(issuer/|key/|config/(issuers|keys))|^identity/(mfa/method/totp/|oidc/provider/default)`)
	fields := regexp.MustCompile(`_time$|^(id|aliases|metadata|versions)$|(entity|group)_ids$|backoff|^(acme_account|revocation_queue)_safety_buffer$|^(connection_details|modify_index|last_updated_by|allowed_headers)$`)
	for at, want := range v.responses {
		if paths.MatchString(at) || slices.ContainsFunc(report.Lost, func(l mountimport.Loss) bool {
			return l.Path == at && (l.Dangerous || v.copied(at) == nil) || strings.HasPrefix(at, strings.TrimSuffix(l.Path, "/")+"/") && l.Dangerous
		}) {
			continue
		}
		got := v.copied(at)
		for name, value := range want {
			zero := slices.Contains([]string{"<nil>", "", "0", "false", "[]", "map[]"}, fmt.Sprint(value))
			if is, was := string(must[[]byte](t)(json.Marshal(got[name]))), string(must[[]byte](t)(json.Marshal(value))); !zero && is != was && !fields.MatchString(name) {
				t.Errorf("%s: %s is %s, want %s", at, name, is, was)
			}
		}
	}
	for _, l := range report.Lost {
		if l.Dangerous && (!strings.Contains(l.Path, "held") || strings.Contains(l.Reason, "allows logins")) || strings.Contains(l.Reason, "rejected") && l.Path != "database/config/mysql" {
			t.Errorf("not copied for no reason: %v", l)
		}
	}
	accessor := fmt.Sprint(v.copied("sys/auth/userpass")["accessor"])
	if policy := v.copied("sys/policies/acl/templated"); !strings.Contains(fmt.Sprint(policy), accessor) {
		t.Errorf("the deny rule does not name the new accessor: %v", policy)
	}
}

// Nothing is copied without its restriction.
func TestMirrorWithholds(t *testing.T) {
	t.Parallel()
	v := startRecordedVault(t)
	report := v.copyOnce(t)
	withheld := func(paths ...string) {
		t.Helper()
		for _, at := range paths {
			reported := slices.ContainsFunc(report.Dangerous(), func(l mountimport.Loss) bool { return strings.HasPrefix(at, l.Path) })
			if got := v.copied(at); !reported || got != nil && got["disabled"] != true && got["userdn"] != "" {
				t.Errorf("%s: reported %t, on the new server %v", at, reported, got)
			}
		}
	}
	withheld("auth/approle/role/held", "auth/token/roles/held", "auth/held-cert/certs/app", "auth/held-ldap/config", "auth/held-userpass/users/ann",
		"identity/entity/name/held-by-policy", "identity/entity/name/held-by-id", "identity/entity/name/held-by-group")
	if got := v.copied("auth/jwt/role/held"); fmt.Sprint(got["alias_metadata"]) != "map[team:a]" {
		t.Errorf("the role is not copied with its alias_metadata: %v", got)
	}
	for _, at := range []string{"database/roles/mysql"} {
		if v.copied(at) != nil || !strings.Contains(report.FormatLosses(100), strings.TrimPrefix(at, "sys/mounts/")) {
			t.Errorf("%s is copied, or not reported", at)
		}
	}

	// The report's advice works.
	method := must[*api.Secret](t)(v.to.Logical().Write("identity/mfa/method/totp", map[string]any{"issuer": "Example"})).Data["method_id"]
	enforce := func(field string, value any) {
		must[*api.Secret](t)(v.to.Logical().Write("identity/mfa/login-enforcement/held", map[string]any{"mfa_method_ids": method, field: value}))
		report = v.copyOnce(t)
	}
	enforce("auth_method_types", "ldap") // the name alone releases nothing
	withheld("auth/held-userpass/users/ann", "identity/entity/name/held-by-id", "identity/entity/name/held-by-group")
	for field, value := range map[string]any{"auth_method_types": "userpass", "auth_method_accessors": v.copied("sys/auth/held-userpass")["accessor"]} {
		must[*api.Secret](t)(v.to.Logical().Delete("identity/mfa/login-enforcement/held"))
		if enforce(field, value); v.copied("auth/held-userpass/users/ann") == nil {
			t.Errorf("the auth method stays withheld although %s covers it", field)
		}
		withheld("identity/entity/name/held-by-id", "identity/entity/name/held-by-group")
	}
	enforce("identity_entity_ids", v.copied("identity/entity/name/held-by-id")["id"])
	withheld("identity/entity/name/held-by-group")
	group := v.responses["identity/mfa/login-enforcement/held"]["identity_group_ids"].([]any)[0]
	enforce("identity_group_ids", v.copied(fmt.Sprint("identity/group/name/", v.responses[fmt.Sprint("identity/group/id/", group)]["name"]))["id"])
	if v.copied("identity/entity/name/held-by-id")["disabled"] != false || v.copied("identity/entity/name/held-by-group")["disabled"] != false || strings.Contains(report.FormatLosses(100), "enforcement") {
		t.Errorf("logins stay withheld although the new server's enforcement covers them:\n%s", report.FormatLosses(100))
	}

	// A restriction that comes later removes the earlier copy.
	v.change(func() { v.responses["auth/kubernetes/role/app"]["future_restriction"] = true })
	report = v.copyOnce(t)
	withheld("auth/kubernetes/role/app")

	// So does one that the token may not see.
	for _, denied := range []string{"auth/cert/crls", "identity/mfa/", "sys/policies/acl?", "sys/policies/acl/reader", "identity/entity/id/", "identity/group/"} {
		v.change(func() { v.denied = "" })
		if v.copyOnce(t); v.copied("auth/cert/certs/app") == nil {
			t.Fatalf("the role is not copied before %s is denied", denied)
		}
		v.change(func() { v.denied = denied })
		report = v.copyOnce(t)
		withheld("auth/cert/certs/app")
	}
}

func TestMirrorReportsGainedRights(t *testing.T) {
	t.Parallel()
	v := startRecordedVault(t)
	v.responses["sys/policies/acl/templated"]["policy"] = `path "+/keys/*" { capabilities = ["create"] }`

	notes := fmt.Sprint(v.copyOnce(t).Notes)
	if !strings.Contains(notes, "templated gains a right") || !strings.Contains(notes, "transit/keys/") {
		t.Errorf("the notes are %s", notes)
	}
}
