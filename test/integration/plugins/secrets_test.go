//go:build services

package plugins

import (
	"fmt"
	"io"
	"regexp"
	"strings"
	"testing"

	"github.com/hashicorp/vault/api"

	"github.com/strongroom/strongroom/test/helpers/poll"
)

func TestPluginStoresData(t *testing.T) {
	t.Parallel()
	s := sharedServer(t)
	_, m := mountSample(t, s, "secret")
	s.root.write(t, m+"/data/dir/a", object{"value": "one"})
	s.root.write(t, m+"/data/dir/sub/b", object{"value": "two"})
	equal(t, "value", s.root.read(t, m+"/data/dir/a").Data["value"], "one")
	equal(t, "keys", s.root.list(t, m+"/data/dir"), "[a sub/]")
	s.root.delete(t, m+"/data/dir/sub/b")
	equal(t, "keys after the deletion", s.root.list(t, m+"/data/dir"), "[a]")

	_, err := s.root.Logical().JSONMergePatch(t.Context(), m+"/data/dir/a", object{"value": "patched"})
	must(t, err)
	equal(t, "patched value", s.root.read(t, m+"/data/dir/a").Data["value"], "patched")
	large := strings.Repeat("x", 400<<10)
	s.root.write(t, m+"/data/large", object{"value": large})
	equal(t, "the large value is intact", s.root.read(t, m+"/data/large").Data["value"] == large, true)
}

func TestMountsShareProcessOnlyWithMultiplexing(t *testing.T) {
	t.Parallel()
	for _, multiplexed := range []bool{true, false} {
		t.Run(fmt.Sprint("multiplexed=", multiplexed), func(t *testing.T) {
			s := sharedServer(t)
			p, a := mountSample(t, s, "secret", fmt.Sprint("-single=", !multiplexed))
			b := p.mount(t, s.root, nil)
			for _, m := range []string{a, b} {
				s.root.write(t, m+"/config", object{"value": m})
			}
			for _, m := range []string{a, b} {
				equal(t, "config", s.root.read(t, m+"/config").Data["value"], m)
			}
			pidA, pidB := pidOf(t, s.root, a), pidOf(t, s.root, b)
			equal(t, "one process", pidA == pidB, multiplexed)

			cleanups := p.count(t, "cleanup")
			s.root.delete(t, sysPath(a))
			poll.Until(t, "the plugin cleans up", func() bool { return p.count(t, "cleanup") > cleanups })
			s.root.write(t, b+"/data/a", object{"value": "one"})
			equal(t, "process of the other mount", pidOf(t, s.root, b), pidB)
			s.root.delete(t, sysPath(b))
			awaitExit(t, pidA)
			awaitExit(t, pidB)

			s.root.write(t, sysPath(b), object{"type": p.name})
			equal(t, "keys of a new mount at the same path", s.root.list(t, b+"/data"), "[]")
		})
	}
}

// rawGet returns a response of any status, and its body.
func rawGet(t *testing.T, c client, path string) (*api.Response, string) {
	t.Helper()
	response, err := c.Logical().ReadRaw(path)
	if response == nil {
		t.Fatal(err)
	}
	defer response.Body.Close()
	body, err := io.ReadAll(response.Body)
	must(t, err)
	return response, string(body)
}

func TestResponses(t *testing.T) {
	t.Parallel()
	s := sharedServer(t)
	p, m := mountSample(t, s, "secret")
	for _, c := range []struct {
		path   string
		status int
		body   string
	}{
		{"respond/raw", 202, "plain text"},
		{"respond/status", 202, `"data":{"value":"sample-response"}`},
		{"respond/warning", 200, `"warnings":["sample warning"]`},
		{"respond/number", 200, `"value":900719925474099`}, // Vault rounds the last digit,
		{"respond/wrapped", 200, `"wrap_info":{`},
		{"respond/invalid", 400, "sample refusal"},
		{"respond/denied", 403, "permission denied"},
		{"respond/coded", 409, "sample conflict"},
		{"respond/error", 500, "sample failure"},
		{"respond/nothing", 404, `"errors":[]`},
		{"no/such/path", 404, "unsupported path"},
		{"storage/get", 405, "unsupported operation"},
	} {
		if response, body := rawGet(t, s.root, m+"/"+c.path); response.StatusCode != c.status || !strings.Contains(body, c.body) {
			t.Errorf("%s: got %d %s, want %d with %s", c.path, response.StatusCode, body, c.status, c.body)
		}
	}

	response, _ := rawGet(t, s.root, p.mount(t, s.root, object{"allowed_response_headers": []string{"X-Allowed"}})+"/respond/headers")
	equal(t, "allowed header", response.Header.Get("X-Allowed"), "yes")
	equal(t, "other header", response.Header.Get("X-Other"), "")
	help, err := s.root.Help(m + "/creds")
	must(t, err)
	if !strings.Contains(help.Help, "A path of the sample plugin.") {
		t.Errorf("the help is not the plugin's: %q", help.Help)
	}
}

func TestClientWrapsResponse(t *testing.T) {
	t.Parallel()
	s := sharedServer(t)
	p, m := mountSample(t, s, "secret")
	wrapping := s.root.withToken(s.Keys.Root)
	wrapping.SetWrappingLookupFunc(func(string, string) string { return "1m" })
	refused(t, wrapping.tryRead(m+"/respond/coded"), 409, "sample conflict")
	wrapped := wrapping.read(t, m+"/creds")
	equal(t, "data beside the wrapping token", len(wrapped.Data), 0)
	secret, err := s.root.Logical().Unwrap(wrapped.WrapInfo.Token)
	must(t, err)
	equal(t, "users", p.users(t), []any{secret.Data["username"]})
	must(t, s.root.Sys().Revoke(secret.LeaseID))
	equal(t, "users after the revocation", p.users(t), "[]")
}

func TestPasswordPolicies(t *testing.T) {
	t.Parallel()
	s := sharedServer(t)
	p, m := mountSample(t, s, "secret")
	refused(t, s.root.tryRead(m+"/password/"+p.name), 0, "")
	s.root.write(t, "sys/policies/password/"+p.name, object{"policy": "length = 17\nrule \"charset\" { charset = \"abc\" }"})
	if password := s.root.read(t, m+"/password/"+p.name).Data["password"].(string); !regexp.MustCompile(`^[abc]{17}$`).MatchString(password) {
		t.Errorf("%q does not follow the policy", password)
	}
	if !onVault {
		team := s.root.newNamespace(t)
		refused(t, team.tryRead(p.mount(t, team, nil)+"/password/"+p.name), 0, "")
	}
}

func TestPluginSeesMountSettings(t *testing.T) {
	t.Parallel()
	s := sharedServer(t)
	p := newSample(t, "secret")
	p.register(t, s)
	m := uniqueName("m")
	s.root.write(t, sysPath(m), object{"type": p.name, "options": object{"colour": "red"}, "config": object{"default_lease_ttl": "1m", "max_lease_ttl": "5m"}})
	info := s.root.read(t, m+"/info").Data
	equal(t, "TTLs", []any{info["default_ttl"], info["max_ttl"]}, "[60 300]")
	setups := p.events(t, "setup")
	equal(t, "option", setups[len(setups)-1].Config["colour"], "red")
	equal(t, "initializations", p.count(t, "initialize"), 1)
	equal(t, "mount point", p.requests(t, "info")[0].Request["mount_point"], m+"/")

	s.root.write(t, sysPath(m)+"/tune", object{"max_lease_ttl": "7m"})
	equal(t, "maximum TTL after tuning", s.root.read(t, m+"/info").Data["max_ttl"], 420)
	equal(t, "duration of a lease that asks for more", s.root.read(t, m+"/creds").LeaseDuration, 420)
}
