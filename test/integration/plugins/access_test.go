//go:build services

package plugins

import (
	"bytes"
	"encoding/json"
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
)

func TestPoliciesApply(t *testing.T) {
	t.Parallel()
	s := sharedServer(t)
	p, m := mountSample(t, s, "secret")
	c := s.root.withPolicy(t, strings.ReplaceAll(`
path "M/data/create" { capabilities = ["create"] }
path "M/data/update" { capabilities = ["update"] }
path "M/data/dir/"   { capabilities = ["list"] }
path "M/admin"       { capabilities = ["read"] }
path "M/admin/plain" { capabilities = ["read"] }
path "M/admin/sudo"  { capabilities = ["read", "sudo"] }
path "M/administer"  { capabilities = ["read"] }
path "M/creds" {
  capabilities       = ["update"]
  allowed_parameters = { "ttl" = ["60"] }
}
path "M/config" {
  capabilities      = ["update"]
  denied_parameters = { "key" = [] }
}`, "M/", m+"/"), nil)
	anonymous, value := s.root.withToken(""), object{"value": "x"}
	denied := func(err error) {
		t.Helper()
		refused(t, err, 403, "permission denied")
	}

	c.write(t, m+"/data/create", value)
	denied(c.tryWrite(m+"/data/create", value))
	denied(c.tryWrite(m+"/data/update", value))
	s.root.write(t, m+"/data/update", value)
	c.write(t, m+"/data/update", value)
	denied(c.tryRead(m + "/data/update"))
	s.root.write(t, m+"/data/dir/a", value)
	equal(t, "keys", c.list(t, m+"/data/dir"), "[a]")

	c.write(t, m+"/creds", object{"ttl": "60"})
	denied(c.tryWrite(m+"/creds", object{"ttl": "61"}))
	denied(c.tryWrite(m+"/creds", object{"name": "x"}))
	c.write(t, m+"/config", value)
	denied(c.tryWrite(m+"/config", object{"key": "x"}))

	denied(c.tryRead(m + "/admin"))
	denied(c.tryRead(m + "/admin/plain"))
	c.read(t, m+"/admin/sudo")
	c.read(t, m+"/administer")

	anonymous.read(t, m+"/public")
	anonymous.read(t, m+"/public/a/key")
	for _, path := range []string{"publicity", "public/a", "public/a/b/key", "public/a/key/more", "info"} {
		denied(anonymous.tryRead(m + "/" + path))
	}
	for path, want := range map[string]int{"data/create": 1, "data/update": 2, "creds": 1, "config": 1, "admin": 0, "info": 0} {
		equal(t, "requests that reached "+path, len(p.requests(t, path)), want)
	}
}

func TestParameterRulesSeeEachValueOfAQuery(t *testing.T) {
	t.Parallel()
	s := sharedServer(t)
	_, m := mountSample(t, s, "secret")
	c := s.root.withPolicy(t, fmt.Sprintf(`path "%s/info" {
  capabilities       = ["read"]
  allowed_parameters = { "policies" = ["dev-*"] }
}`, m), nil)
	_, err := c.Logical().ReadWithData(m+"/info", map[string][]string{"policies": {"dev-a"}})
	must(t, err)
	_, err = c.Logical().ReadWithData(m+"/info", map[string][]string{"policies": {"dev-a", "admin"}})
	refused(t, err, 403, "permission denied")
}

func TestHeadCreatesNoSecret(t *testing.T) {
	t.Parallel()
	s := sharedServer(t)
	p, m := mountSample(t, s, "secret")
	req, err := http.NewRequestWithContext(t.Context(), http.MethodHead, s.root.Address()+"/v1/"+m+"/creds", nil)
	must(t, err)
	req.Header.Set("X-Vault-Token", s.Keys.Root)
	resp, err := http.DefaultClient.Do(req)
	must(t, err)
	must(t, resp.Body.Close())
	equal(t, "status", resp.StatusCode, http.StatusMethodNotAllowed)
	equal(t, "users", p.users(t), "[]")
}

func TestRequestsAreAudited(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	s := newServer(t, serverOptions{config: fmt.Sprintf("audit_directories = [%q]", dir)})
	file := filepath.Join(dir, "audit.log")
	s.root.write(t, "sys/audit/file", object{"type": "file", "options": object{"file_path": file}})
	p, m := mountSample(t, s, "secret")
	const value = "a-value-that-must-be-hashed"
	s.root.write(t, m+"/data/a", object{"value": value})
	s.root.write(t, m+"/data/a", object{"value": value})
	secret := s.root.read(t, m+"/creds")
	refused(t, s.root.withToken("").tryRead(m+"/creds"), 403, "")
	refused(t, s.root.tryRead(m+"/respond/coded"), 409, "")

	log, err := os.ReadFile(file)
	must(t, err)
	var entries []string
	for line := range bytes.Lines(log) {
		var e struct {
			Type, Error string
			Request     object
		}
		must(t, json.Unmarshal(line, &e))
		if path, ok := strings.CutPrefix(fmt.Sprint(e.Request["path"]), m+"/"); ok {
			entries = append(entries, fmt.Sprintln(e.Type, e.Request["operation"], path, e.Error != ""))
			equal(t, "mount type", e.Request["mount_type"], p.name)
		}
	}
	equal(t, "entries", strings.Join(entries, ""), `request create data/a false
response create data/a false
request update data/a false
response update data/a false
request read creds false
response read creds false
request read creds true
response read creds true
request read respond/coded false
response read respond/coded true
`)
	for _, text := range []string{value, secret.Data["username"].(string)} {
		hash, err := s.root.Sys().AuditHash("file", text)
		must(t, err)
		if bytes.Contains(log, []byte(text)) || !bytes.Contains(log, []byte(hash)) {
			t.Errorf("the log must have the hash of %q, and only the hash", text)
		}
	}
}

func TestPluginSeesNoTokenOrVariable(t *testing.T) {
	t.Parallel()
	notOnVault(t)
	s := sharedServer(t)
	for _, kind := range []string{"secret", "auth"} {
		p := newSample(t, kind)
		p.register(t, s)
		m := p.mount(t, s.root, object{"passthrough_request_headers": []string{"X-Passed", "X-Vault-Token", "Authorization"}})
		c := s.root.withToken(s.Keys.Root)
		c.AddHeader("X-Passed", "passed-header")
		c.AddHeader("X-Other", "other-header")
		c.AddHeader("Authorization", "Bearer "+s.Keys.Root)
		c.write(t, m+"/data/a", object{"value": "one"})
		c.read(t, m+"/public")
		second := s.root.withToken(s.Keys.Root)
		second.AddHeader("Authorization", "bearer a-second-token")
		second.read(t, m+"/data/a")
		hidden := []string{"a-second-token", s.Keys.Root, s.Keys.Shares[0], serverSecret, "other-header"}
		if kind == "auth" {
			token := login(t, c, m, nil).ClientToken
			s.root.withToken(token).write(t, "auth/token/renew-self", nil)
			hidden = append(hidden, token)
		} else {
			lease := object{"lease_id": c.read(t, m+"/creds").LeaseID}
			c.write(t, "sys/leases/renew", lease)
			c.write(t, "sys/leases/revoke", lease)
		}

		log := string(p.log(t))
		equal(t, "the plugin saw the passed header", strings.Contains(log, "passed-header"), true)
		for _, text := range hidden {
			if strings.Contains(log, text) {
				t.Errorf("the %s plugin saw %q", kind, text)
			}
		}
		for _, variable := range p.events(t, "start")[0].Env {
			name, _, _ := strings.Cut(variable, "=")
			if name != "PATH" && slices.Contains(s.Nodes[0].Env(), variable) {
				t.Errorf("the plugin inherited %s", name)
			}
		}
	}
}

func TestPluginSeesOnlyItsStorage(t *testing.T) {
	t.Parallel()
	s := sharedServer(t)
	p, m := mountSample(t, s, "secret")
	other := p.mount(t, s.root, nil)
	s.root.write(t, other+"/config", object{"value": "of the other mount"})
	s.root.write(t, m+"/storage/put", object{"key": "own", "value": "one"})
	for _, key := range s.root.write(t, m+"/storage/list", object{"key": ""}).Data["keys"].([]any) {
		if key != "own" && key != "data/" { // periodic work writes to data/
			t.Errorf("the plugin lists %q", key)
		}
	}

	uuid := s.root.read(t, sysPath(other)).Data["uuid"].(string)
	for _, prefix := range []string{"", "/", "../", "../" + uuid + "/", "a/../../" + uuid + "/", "/logical/" + uuid + "/"} {
		// A key is either refused, or names something within the mount.
		key := object{"key": prefix + "config", "value": "overwritten"}
		if got, err := s.root.Logical().Write(m+"/storage/get", key); err == nil {
			equal(t, "value of "+prefix+"config", got.Data["value"], "")
		}
		if got, err := s.root.Logical().Write(m+"/storage/list", object{"key": prefix}); err == nil && prefix != "" {
			equal(t, "keys below "+prefix, got.Data["keys"], "[]")
		}
		_ = s.root.tryWrite(m+"/storage/put", key)
		_ = s.root.tryWrite(m+"/storage/delete", key)
	}
	equal(t, "value of the other mount", s.root.write(t, other+"/storage/get", object{"key": "config"}).Data["value"], "of the other mount")
}
