//go:build clients

package clients

import (
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"slices"
	"strings"
	"testing"
)

// asRoot sends a request as root, and returns its status and the names in a list, or the error.
func (s *server) asRoot(t *testing.T, method, path, body string) (int, []string, string) {
	t.Helper()
	req, err := http.NewRequestWithContext(t.Context(), method, s.addr+"/v1/"+path, strings.NewReader(body))
	if err != nil {
		t.Fatal(err)
	}
	req.Header.Set("X-Vault-Token", "root")
	resp, err := http.DefaultClient.Do(req)
	if err != nil {
		t.Fatal(err)
	}
	defer resp.Body.Close()
	text, err := io.ReadAll(resp.Body)
	if err != nil {
		t.Fatal(err)
	}
	var answer struct{ Data struct{ Keys []string } }
	_ = json.Unmarshal(text, &answer) // of a list; else it has no keys
	return resp.StatusCode, answer.Data.Keys, string(text)
}

// TestNamesEverywhere writes something under unusual names in every place that takes one. Each place reads, lists and deletes it by that name, or refuses to
// write it.
func TestNamesEverywhere(t *testing.T) {
	t.Parallel()
	s := startDev(t)
	for path, kind := range map[string]string{"sys/mounts/kv1": "kv", "sys/mounts/transit": "transit", "sys/mounts/pki": "pki", "sys/mounts/database": "database", "sys/mounts/ssh": "ssh", "sys/mounts/totp": "totp", "sys/auth/approle": "approle",
		"sys/auth/cert": "cert", "sys/auth/jwt": "jwt", "sys/auth/kubernetes": "kubernetes", "sys/auth/ldap": "ldap", "sys/auth/userpass": "userpass"} {
		if code, _, text := s.asRoot(t, "PUT", path, `{"type":"`+kind+`"}`); code != 204 {
			t.Fatal(text)
		}
	}
	const database = `{"plugin_name":"postgresql-database-plugin","verify_connection":false,"connection_url":"postgresql://{{username}}:{{password}}@127.0.0.1:1/x","username":"u","password":"p","allowed_roles":["*"]}`
	if code, _, text := s.asRoot(t, "PUT", "database/config/pg", database); code != 204 {
		t.Fatal(text)
	}
	places := map[string]string{ // the folder of the names, and what is written
		"kv1": `{"k":"v"}`, "secret/metadata": `{"max_versions":3}`, "cubbyhole": `{"k":"v"}`, "transit/keys": `{}`, "pki/roles": `{}`, "database/config": database,
		"database/roles": `{"db_name":"pg","creation_statements":["x"]}`, "auth/approle/role": `{}`, "auth/jwt/role": `{"role_type":"jwt","user_claim":"sub","bound_subject":"a"}`,
		"auth/kubernetes/role": `{"bound_service_account_names":["a"],"bound_service_account_namespaces":["a"]}`, "auth/ldap/groups": `{"policies":["a"]}`, "auth/ldap/users": `{"policies":["a"]}`,
		"auth/userpass/users": `{"password":"word"}`, "auth/token/roles": `{}`, "sys/policies/acl": `{"policy":"path \"a\" {}"}`, "sys/policies/password": `{"policy":"length=20\nrule \"charset\" { charset = \"abc\" }"}`,
		"ssh/roles": `{"key_type":"otp","default_user":"u"}`, "totp/keys": `{"key":"GEZDGNBVGY3TQOJQ"}`, "identity/entity/name": `{}`, "identity/group/name": `{}`, "sys/quotas/rate-limit": `{"rate":1000}`, "sys/quotas/lease-count": `{"max_leases":1000}`, "sys/namespaces": `{}`,
	}
	names := []string{"two words", "CAPITALS", "ümlaut", "日本語", "per%cent", "a+b", "dots.and-dashes_", "a%2Fb", "q?uestion", "ha#sh", "amp&er", `quo"te`, "semi;colon", "co,mma", "at@sign", "(round)", "a=b", "~tilde", "col:on"}
	for place, body := range places {
		t.Run(place, func(t *testing.T) {
			for _, name := range append(names, "with/slash") {
				if wrong := s.nameWorks(t, place, name, body); wrong != "" {
					t.Errorf("%q: %.300s", name, wrong)
				}
			}
		})
	}
}

// nameWorks says what is wrong with a name in a place.
func (s *server) nameWorks(t *testing.T, place, name, body string) string {
	t.Helper()
	path := place + "/" + url.PathEscape(name)
	code, _, text := s.asRoot(t, "PUT", path, body)
	if code/100 == 4 && strings.Contains(text, `{"errors":["`) {
		return "" // refused, and why
	}
	if code/100 != 2 {
		return fmt.Sprintf("writing answers %d %s", code, text)
	}
	if code, _, text := s.asRoot(t, "GET", path, ""); code != 200 {
		return fmt.Sprintf("reading answers %d %s", code, text)
	}
	folder, last := place, name
	if i := strings.LastIndex(name, "/"); i > 0 { // it may be a folder here
		folder, last = place+"/"+name[:i], name[i+1:]
	}
	listed := func() bool {
		_, whole, _ := s.asRoot(t, "LIST", place, "")
		_, inside, _ := s.asRoot(t, "LIST", folder, "")
		return slices.ContainsFunc(append(whole, inside...), func(key string) bool {
			key = strings.TrimSuffix(key, "/")
			return strings.EqualFold(key, name) || strings.EqualFold(key, last)
		})
	}
	if !listed() {
		return "it is not listed"
	}
	if place == "transit/keys" {
		s.asRoot(t, "PUT", path+"/config", `{"deletion_allowed":true}`)
	}
	if code, _, text := s.asRoot(t, "DELETE", path, ""); code != 204 && code != 200 && code != 202 {
		return fmt.Sprintf("deleting answers %d %s", code, text)
	}
	if code, _, _ := s.asRoot(t, "GET", path, ""); code != 404 || listed() {
		return fmt.Sprintf("it is still there: %d", code)
	}
	return ""
}
