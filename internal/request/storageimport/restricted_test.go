package storageimport_test

import (
	"crypto/sha256"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/pquerna/otp"
	"github.com/pquerna/otp/totp"

	"github.com/strongroom/strongroom/internal/cluster/active"
	"github.com/strongroom/strongroom/internal/cluster/active/activetest"
	"github.com/strongroom/strongroom/internal/engine"
	"github.com/strongroom/strongroom/internal/engine/mountimport"
	"github.com/strongroom/strongroom/internal/observe/audit"
	"github.com/strongroom/strongroom/internal/request/storageimport"
	"github.com/strongroom/strongroom/test/helpers/vaultdata"
)

// patch replaces old with new in the records whose keys begin with prefix. If old is empty, the patch instead writes one record,
// with prefix as the key and new as the value.
type patch struct{ prefix, old, new string }

// loadRestricted loads the Vault test data that contains access restrictions. The patches argument adds records that Vault would
// write only with a licence or a cloud account.
func loadRestricted(t *testing.T, patches ...patch) *vaultdata.Cluster {
	t.Helper()
	c := vaultdata.Load(t, "restricted")
	from, values := c.Open(t), map[string][]byte{}
	for _, p := range patches {
		if p.old == "" {
			values[p.prefix] = []byte(p.new)
			continue
		}
		before := len(values)
		for key := range from.ListKeys(p.prefix) {
			if value, _ := from.Get(key); strings.Contains(string(value), p.old) {
				values[key] = []byte(strings.ReplaceAll(string(value), p.old, p.new))
			}
		}
		if len(values) == before {
			t.Fatalf("no record below %s has %q", p.prefix, p.old)
		}
	}
	c.Snapshot = repack(t, parseStoredRecords(t, c.Snapshot), from, values).Bytes()
	return c
}

func policyRecord(name, text string, more ...string) patch {
	return patch{"sys/policy/" + name, "", `{"Raw":` + activetest.Quote(text) + strings.Join(more, "") + `}`}
}

// passwordLogin logs in with only a password. It returns the token, or "" if the login does not issue one.
func passwordLogin(s *activetest.Server, mount, user string) string {
	resp, err := s.Do("", engine.Update, "auth/"+mount+"/login/"+user, `{"password":"pw"}`)
	if err != nil || resp.Auth == nil {
		return ""
	}
	return resp.Auth.ClientToken
}

func readableKeys(s *activetest.Server, token string) []string {
	return slices.DeleteFunc([]string{"open", "closed", "coded", "deep/closed", "star/*/x", "star/a/x"}, func(key string) bool {
		_, err := s.Do(token, engine.Read, "kv/"+key, "")
		return err != nil
	})
}

func wantDangerous(t *testing.T, report *mountimport.Report, path, text string) {
	t.Helper()
	if !slices.ContainsFunc(report.Dangerous(), func(l mountimport.Loss) bool {
		return strings.HasPrefix(l.Path, path) && strings.Contains(l.Reason, text)
	}) {
		t.Errorf("no dangerous loss at %s says %q:\n%s", path, text, report.FormatLosses(100))
	}
}

// A policy still restricts its holders even if this server cannot enforce the policy as written. The test covers service tokens,
// batch tokens and members of nested groups.
func TestPolicyHoldersGetNoMore(t *testing.T) {
	for name, tc := range map[string]struct {
		patches []patch
		denied  []string // KV keys that were readable in Vault, but are denied after the import
		alert   string
	}{
		"an unknown key":      {nil, []string{"coded"}, "Until you rewrite the policy, tokens that have it are denied access to kv/coded."},
		"unreadable syntax":   {[]patch{policyRecord("odd", `path "kv/closed" {`)}, []string{"open", "coded", "star/a/x"}, "every request by a token with this policy is denied"},
		"an unknown template": {[]patch{policyRecord("odd", `path "kv/{{request.id}}" { capabilities = ["deny"] }`)}, []string{"open", "coded", "star/a/x"}, "every request by a token with this policy is denied"},
		"an expiry":           {[]patch{{"sys/policy/odd", `"Type":0`, `"Expiration":"2999-01-01T00:00:00Z"`}}, []string{"coded"}, "would expire at 2999"},
	} {
		t.Run(name, func(t *testing.T) {
			c := loadRestricted(t, tc.patches...)
			c.Run(t, func(t *testing.T, s *activetest.Server) {
				wantDangerous(t, c.Import(t, s), "sys/policies/acl/odd", tc.alert)
				inVault := strings.Split(c.Value(t, "readable"), "\n")
				for i, token := range []string{c.Value(t, "service"), c.Value(t, "batch"), c.Value(t, "starred"), passwordLogin(s, "userpass", "nested")} {
					want := slices.DeleteFunc(strings.Fields(inVault[i]), func(key string) bool { return i != 2 && slices.Contains(tc.denied, key) })
					if got := readableKeys(s, token); token == "" || !slices.Equal(got, want) {
						t.Errorf("token %d reads %q, want %q", i, got, want)
					}
				}
				s.Must(s.Root, engine.Update, "sys/policies/acl/odd", `{"policy":"path \"kv/closed\" { capabilities = [\"deny\"] }"}`)
				s.Must(c.Value(t, "service"), engine.Read, "kv/coded", "")
			})
		})
	}
}

func TestPolicyCASIsReported(t *testing.T) {
	c := loadRestricted(t, patch{"sys/policy/starred", `"Type":0`, `"CASRequired":true`})
	c.Run(t, func(t *testing.T, s *activetest.Server) {
		if lost := c.Import(t, s).FormatLosses(100); !strings.Contains(lost, "cas_required") {
			t.Errorf("the report: %s", lost)
		}
	})
}

func TestPolicyOptionsAreImported(t *testing.T) {
	c := loadRestricted(t, patch{"sys/policy/starred", `"Type":0`, `"AllowSlashesInIdentityTemplates":true`})
	c.Run(t, func(t *testing.T, s *activetest.Server) {
		c.Import(t, s)
		data := s.Must(s.Root, engine.Read, "sys/policies/acl/starred", "").Data.(map[string]any)
		if data["allow_slashes_in_identity_templates"] != true || data["allow_wildcards_in_identity_templates"] != nil {
			t.Errorf("the policy is %v", data)
		}
	})
}

func TestExpiringPolicyGrantsNothing(t *testing.T) {
	for _, year := range []string{"2001", "2999"} {
		c := loadRestricted(t, patch{"sys/policy/starred", `"Type":0`, `"Expiration":"` + year + `-01-01T00:00:00Z"`})
		c.Run(t, func(t *testing.T, s *activetest.Server) {
			c.Import(t, s)
			if got := readableKeys(s, c.Value(t, "starred")); len(got) > 0 {
				t.Errorf("a policy that expires in %s grants %q", year, got)
			}
		})
	}
}

// A policy that existed in the cluster before the import never applies to imported tokens, users, roles, entities or groups.
func TestOwnPoliciesGrantNothing(t *testing.T) {
	c := loadRestricted(t)
	for name, want := range map[string]string{"wide": "another policy named", "of-token": "a token refers to", "of-user": "user of auth/userpass/ refers to",
		"of-role-x": "a token role refers to", "of-entity": "entity or group refers to", "of-group": "entity or group refers to", "unrelated": ""} {
		c.Run(t, func(t *testing.T, s *activetest.Server) {
			s.Grant(name, `path "*" { capabilities = ["read"] }`)
			_, err := s.Session.Import(t.Context(), c.Open(t), storageimport.Options{})
			if (err == nil) != (want == "") || err != nil && !strings.Contains(err.Error(), want) {
				t.Errorf("with a policy %s here, the import returns %v, want %q", name, err, want)
			}
		})
	}
}

func TestGitHubMappingsGrantNoOwnPolicy(t *testing.T) {
	c := loadRestricted(t,
		patch{"core/auth/gh", "", `{"path":"github/","type":"github","uuid":"gh","accessor":"auth_github_1"}`},
		patch{"auth/gh/struct/map/teams/unrelated", "", `{"key":"unrelated","value":"default, Of-Team"}`},
		patch{"auth/gh/struct/map/users/alice", "", `{"key":"alice","value":"of-alice"}`})
	for name, wantRefused := range map[string]bool{"of-team": true, "of-alice": true, "unrelated": false} {
		c.Run(t, func(t *testing.T, s *activetest.Server) {
			s.Grant(name, `path "*" { capabilities = ["read"] }`)
			_, err := s.Session.Import(t.Context(), c.Open(t), storageimport.Options{})
			if (err != nil) != wantRefused {
				t.Errorf("with a policy %s here, the import returns %v", name, err)
			}
			if err != nil && !strings.Contains(err.Error(), "auth/github/") {
				t.Errorf("the error does not name the mount: %v", err)
			}
		})
	}
}

// The import fails if an object cannot be skipped and has a restriction that this server cannot enforce.
func TestUnknownRestrictionsRefuseTheImport(t *testing.T) {
	for want, patches := range map[string][]patch{
		"Sentinel policies":              {{"sys/policy-egp/hours", "", "{}"}},
		"enforcement \"by-mount\"":       {{"sys/login-mfa/enforcement/", "\n\bby-mount", "\n\bby-mountz\x01x"}},
		"already has the alias":          {{"logical/", ":\x03bob", ":\x03OFF"}},
		"identity.Entitz":                {{"logical/", "identity.Entity", "identity.Entitz"}},
		"does not support: only_mondays": {{"core/auth", `"options":null`, `"config":{"only_mondays":true}`}},
		"the group":                      {policyRecord("groups", `path "kv/{{identity.groups.names.x.id}}" { capabilities = ["deny"] }`), {"logical/", "/org/outer", "\norg/outer"}},
		"provider/default":               {{"logical/", `"allowed_client_ids":["*"],"scopes`, `"only_mondays":true,"allowed_client_ids":["*"],"scopes`}},
	} {
		c := loadRestricted(t, patches...)
		c.Run(t, func(t *testing.T, s *activetest.Server) {
			if _, err := s.Session.Import(t.Context(), c.Open(t), storageimport.Options{}); err == nil || !strings.Contains(err.Error(), want) {
				t.Errorf("the import returns %v, want %q", err, want)
			}
		})
	}
}

// loginWithTOTP logs in with the password and a TOTP code. It computes the code from the secret in the otpauth URL.
func loginWithTOTP(t *testing.T, s *activetest.Server, mount, user, method, url string) error {
	t.Helper()
	key, err := otp.NewKeyFromURL(url)
	if err != nil {
		t.Fatal(err)
	}
	code, err := totp.GenerateCodeCustom(key.Secret(), time.Now(), totp.ValidateOpts{Period: uint(key.Period()), Digits: key.Digits(), Algorithm: key.Algorithm()})
	if err != nil {
		t.Fatal(err)
	}
	resp, err := s.Do("", engine.Update, "auth/"+mount+"/login/"+user, `{"password":"pw"}`)
	if err != nil {
		return err
	}
	if resp.MFA == nil {
		return errors.New("the login asks for no code")
	}
	id := roundTripJSON(t, resp.MFA).(map[string]any)["mfa_request_id"]
	_, err = s.Do("", engine.Update, "sys/mfa/validate", fmt.Sprintf(`{"mfa_request_id":%q,"mfa_payload":{%q:[%q]}}`, id, method, code))
	return err
}

func TestLoginMFAIsImported(t *testing.T) {
	for kind, patches := range map[string][]patch{"totp": nil, "okta": {{"sys/login-mfa/method/", "totp", "okta"}}} {
		c := loadRestricted(t, patches...)
		c.Run(t, func(t *testing.T, s *activetest.Server) {
			report, method := c.Import(t, s), c.Value(t, "method")
			for user, mount := range map[string]string{"ada": "strict", "bob": "userpass", "cy": "userpass"} { // MFA is enforced for ada by mount, for bob by entity, and for cy by group
				if passwordLogin(s, mount, user) != "" {
					t.Errorf("%s: the password of %s is enough", kind, user)
				}
			}
			if err := loginWithTOTP(t, s, "strict", "ada", method, c.Value(t, "ada_url")); (err == nil) != (kind == "totp") {
				t.Errorf("%s: Ada's code: %v", kind, err)
			}
			if loginWithTOTP(t, s, "userpass", "bob", method, c.Value(t, "bob_url")) == nil {
				t.Errorf("%s: Bob's destroyed secret works again", kind)
			}
			if kind != "totp" {
				wantDangerous(t, report, "identity/mfa/login-enforcement/by-mount", "are refused")
			}
		})
	}
}

func TestRefusedUsersStayRefused(t *testing.T) {
	c := loadRestricted(t)
	c.Run(t, func(t *testing.T, s *activetest.Server) {
		c.Import(t, s)
		time.Sleep(30 * time.Minute) // longer than the default lockout
		for _, user := range []string{"off", "locked"} {
			if passwordLogin(s, "userpass", user) != "" {
				t.Errorf("%s can log in", user)
			}
		}
		time.Sleep(30 * time.Minute)
		if passwordLogin(s, "userpass", "locked") == "" {
			t.Error("the lockout does not expire")
		}
	})
}

func TestLockedNamespaceStaysLocked(t *testing.T) {
	c := loadRestricted(t, patch{"core/namespaces/u", "", `{"id":"abcde","uuid":"u","path":"team/","unlock_key":"sesame"}`})
	c.Run(t, func(t *testing.T, s *activetest.Server) {
		c.Import(t, s)
		if _, err := s.DoInNamespace("team", s.Root, engine.Read, "sys/mounts", ""); err == nil || !strings.Contains(err.Error(), "locked") {
			t.Errorf("a request in the locked namespace: %v", err)
		}
		s.Must(s.Root, engine.Update, "sys/namespaces/api-lock/unlock/team", `{"unlock_key":"sesame"}`)
	})
}

func TestMountTypes(t *testing.T) {
	c := loadRestricted(t,
		patch{"core/mounts/1", "", `{"table":"mounts","path":"plugged/","type":"plugin","uuid":"1","config":{"plugin_name":"kv"}}`},
		patch{"core/mounts/2", "", `{"table":"mounts","path":"two/","type":"kv-v2","uuid":"2"}`},
		patch{"core/mounts/3", "", `{"table":"mounts","path":"plugged-ldap/","type":"plugin","uuid":"3","config":{"plugin_name":"ldap"}}`},
		patch{"core/mounts/4", "", `{"table":"mounts","path":"tuned/","type":"kv","uuid":"4","config":{"only_mondays":true}}`},
		patch{"core/auth/5", "", `{"table":"auth","path":"ssh/","type":"ssh","uuid":"5"}`},
		patch{"core/auth/6", "", `{"table":"auth","path":"sso/","type":"oidc","uuid":"6"}`})
	c.Run(t, func(t *testing.T, s *activetest.Server) {
		report := c.Import(t, s)
		wantDangerous(t, report, "tuned/", "only_mondays")
		var got []string
		for _, m := range report.Mounts {
			got = append(got, m.Path+"="+m.Type)
		}
		want := "auth/approle/=approle auth/site/=userpass auth/sso/=oidc auth/strict/=userpass auth/userpass/=userpass generic/=kv k8s/=kubernetes kv/=kv ldap/=ldap plugged-ldap/=ldap plugged/=kv two/=kv"
		if strings.Join(got, " ") != want {
			t.Errorf("the mounts are %q", got)
		}
		s.Must(s.Root, engine.Read, "two/config", "")
		s.Fails(engine.Invalid, "an auth method", s.Root, engine.Update, "sys/mounts/cert", `{"type":"cert"}`)
		s.Fails(engine.Invalid, "an auth method", s.Root, engine.Update, "sys/mounts/cert", `{"plugin_name":"cert"}`)
		s.Fails(engine.Invalid, "a secrets engine", s.Root, engine.Update, "sys/auth/ssh", `{"type":"ssh"}`)
	})
}

// A role is not imported if it has a parameter that this server does not know.
func TestUnknownParameterWithholdsItsObject(t *testing.T) {
	c := loadRestricted(t, patch{"auth/", `"token_policies":["wide"]`, `"only_mondays":true,"token_policies":["wide"]`},
		patch{"logical/", `"issuer":"https://vault.example.com"`, `"only_mondays":true`})
	c.Run(t, func(t *testing.T, s *activetest.Server) {
		report := c.Import(t, s)
		wantDangerous(t, report, "auth/userpass/users/nested", "only_mondays")
		wantDangerous(t, report, "identity/oidc/provider/main", "only_mondays")
		if passwordLogin(s, "userpass", "nested") != "" {
			t.Error("the user can log in")
		}
		s.Fails(engine.NotFound, "", s.Root, engine.Read, "identity/oidc/provider/main", "")
	})
}

func TestSettingsReadAsInVault(t *testing.T) {
	c := loadRestricted(t, patch{"logical/", "H\x01R\x18packer/group", "H\x07R\x18packer/group"})
	var recorded struct{ Responses map[string]any }
	if err := json.Unmarshal(c.Values, &recorded); err != nil || len(recorded.Responses) == 0 {
		t.Fatal(err)
	}
	c.Run(t, func(t *testing.T, s *activetest.Server) {
		c.Import(t, s)
		for path, want := range recorded.Responses {
			if aliases, ok := want.(map[string]any)["aliases"].([]any); ok {
				aliases[0].(map[string]any)["custom_metadata"] = nil // Vault returns {}
			}
			for _, diff := range differences(path, want, roundTripJSON(t, s.Must(s.Root, engine.Read, path, "").Data)) {
				t.Error(diff)
			}
		}
		if got := s.Must("", engine.Update, "auth/site/login/eve", `{"password":"pw"}`).Auth.EntityID; got != c.Value(t, "local_entity") {
			t.Errorf("a login on the local mount has the entity %s", got)
		}
		for path, want := range map[string]string{"sys/config/auditing/request-headers/Authorization": "hmac:true", "sys/quotas/config": "[sys/health sys/leader]",
			"identity/group/name/dangling": "modify_index:7"} {
			if got := fmt.Sprint(activetest.Data(t, s.Must(s.Root, engine.Read, path, ""))); !strings.Contains(got, want) {
				t.Errorf("%s is %s", path, got)
			}
		}
	})
}

// withAuditLog reopens s with an audit log, and returns the function that closes s and the log.
func withAuditLog(t *testing.T, s *activetest.Server) func() {
	t.Helper()
	log, err := audit.Open(nil, audit.Options{Stdout: io.Discard})
	if err != nil {
		t.Fatal(err)
	}
	s.Session.Close()
	s.Audit = log
	s.Reopen()
	return func() {
		s.Session.Close()
		log.Close()
	}
}

func TestAuditDevices(t *testing.T) {
	c := loadRestricted(t)
	c.Run(t, func(t *testing.T, s *activetest.Server) {
		report := c.Import(t, s)
		want := mountimport.Note{Path: "sys/audit/plain", Text: `enable the audit device on this cluster: vault audit enable -path=plain -description='it'\''s ours' file file_path=discard hmac_accessor=false`}
		if !slices.Contains(report.Notes, want) || strings.Contains(report.FormatLosses(100), "audit") {
			t.Errorf("notes: %q, lost:\n%s", report.Notes, report.FormatLosses(100))
		}
		s.Fails(engine.Invalid, "no device", s.Root, engine.Update, "sys/audit-hash/plain", `{"input":"hello"}`)
	})
	c.Run(t, func(t *testing.T, s *activetest.Server) {
		defer withAuditLog(t, s)()
		report, err := s.Session.Import(t.Context(), c.Open(t), storageimport.Options{InPlace: true})
		if err != nil {
			t.Fatal(err)
		}
		wantDangerous(t, report, "sys/audit/xml", "jsonx")
		if got := activetest.Data(t, s.Must(s.Root, engine.Update, "sys/audit-hash/plain", `{"input":"hello"}`))["hash"]; got != c.Value(t, "hash") {
			t.Errorf("the hash is %s, and Vault's was %s", got, c.Value(t, "hash"))
		}
		if listed := fmt.Sprint(activetest.Data(t, s.Must(s.Root, engine.Read, "sys/audit", ""))); strings.Contains(listed, "salt") || strings.Contains(listed, "xml") {
			t.Errorf("the devices are %s", listed)
		}
	})
}

func TestOrdinaryClustersLoseNothing(t *testing.T) {
	for _, version := range []string{"1.19", "1.21", "2.0"} {
		c := vaultdata.Load(t, "ordinary-"+version)
		for _, inPlace := range []bool{false, true} {
			c.Run(t, func(t *testing.T, s *activetest.Server) {
				defer withAuditLog(t, s)()
				if _, err := s.Session.Import(t.Context(), c.Open(t), storageimport.Options{FailOnLoss: true, InPlace: inPlace}); err != nil {
					t.Errorf("Vault %s: %v", version, err)
				}
			})
		}
	}
}

// Vault 2.0 writes these records in the background, once it has run for a while.
func TestPeriodicRecordsAreNotLosses(t *testing.T) {
	lost := func(keys ...string) (text string) {
		var patches []patch
		for _, key := range keys {
			patches = append(patches, patch{key, "", "{}"})
		}
		c := loadRestricted(t, patches...)
		c.Run(t, func(t *testing.T, s *activetest.Server) { text = c.Import(t, s).FormatLosses(100) })
		return text
	}
	if got := lost("pki-certificate-counts/2026/12", "sys/billing/local/2026/12/normalizedCertsIssued/", "sys/counters/activity/acme-regeneration", "core/raft/autopilot/state"); got != lost() {
		t.Errorf("lost:\n%s", got)
	}
}

func TestSchedulesAmongRaftRecordsAreLosses(t *testing.T) {
	c := loadRestricted(t, patch{"core/raft/snapshots/daily", "", "{}"})
	c.Run(t, func(t *testing.T, s *activetest.Server) {
		if lost := c.Import(t, s).FormatLosses(100); !strings.Contains(lost, "snapshot-auto") {
			t.Errorf("lost:\n%s", lost)
		}
	})
}

func TestUnknownRecordsAreFolded(t *testing.T) {
	var patches []patch
	for i := range 50 {
		patches = append(patches, patch{fmt.Sprintf("sys/novelty/%x", sha256.Sum256([]byte{byte(i)})), "", "{}"})
	}
	c := loadRestricted(t, patches...)
	c.Run(t, func(t *testing.T, s *activetest.Server) {
		lost := c.Import(t, s).FormatLosses(100)
		if strings.Count(lost, "cannot read") != 1 || !strings.Contains(lost, `this server cannot read the stored data for the feature "novelty" (number of records: 50)`) || regexp.MustCompile(`[0-9a-f]{40}`).MatchString(lost) {
			t.Errorf("lost:\n%s", lost)
		}
	})
}

func TestOwnMountDoesNotReplaceALostOne(t *testing.T) {
	c := loadRestricted(t, patch{"core/mounts/1", "", `{"table":"mounts","path":"lost/","type":"unknown","uuid":"1"}`})
	c.Run(t, func(t *testing.T, s *activetest.Server) {
		s.Must(s.Root, engine.Update, "sys/mounts/lost", `{"type":"kv"}`)
		s.Must(s.Root, engine.Update, "lost/creds/app", `{"a":"b"}`)
		if _, err := s.Session.Import(t.Context(), c.Open(t), storageimport.Options{}); err == nil || !strings.Contains(err.Error(), "the mount at lost/ already contains data") {
			t.Errorf("the import returns %v", err)
		}
	})
}

// During an in-place import, there is no active node yet. The first active node loads the imported lockouts. If a user is then
// unlocked, later active nodes do not lock that user out again.
func TestLockoutsSurviveATakeoverInPlace(t *testing.T) {
	c := loadRestricted(t)
	c.Run(t, func(t *testing.T, s *activetest.Server) {
		s.Session.Close()
		if _, err := active.ImportFounding(t.Context(), s.Config(), c.Open(t), storageimport.Options{}); err != nil {
			t.Fatal(err)
		}
		for _, locked := range []bool{true, false} {
			s.Reopen()
			if got := passwordLogin(s, "userpass", "locked") == ""; got != locked {
				t.Errorf("locked: %v, want %v", got, locked)
			}
			s.Session.Close()
		}
	})
}
