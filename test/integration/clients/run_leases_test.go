//go:build clients

package clients

import (
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/hashicorp/vault/api"

	"github.com/strongroom/strongroom/test/helpers/freeport"
	"github.com/strongroom/strongroom/test/helpers/poll"
	"github.com/strongroom/strongroom/test/helpers/redistest"
)

const developerPolicy = `
path "database/*" { capabilities = ["read"] }
path "secret/*" { capabilities = ["read"] }
path "old/*" { capabilities = ["read"] }
path "sys/policies/password/*" { capabilities = ["read"] }`

// team is a namespace with KV engines of both versions, and the policy "developer".
type team struct {
	*server
	t    *testing.T
	root *api.Client
}

func newTeam(t *testing.T, s *server, root *api.Client) *team {
	must[*api.Secret](t)(root.Logical().Write("sys/namespaces/team", nil))
	m := &team{server: s, t: t, root: root.WithNamespace("team")}
	m.write("sys/mounts/secret", map[string]any{"type": "kv", "options": map[string]any{"version": "2"}})
	m.write("sys/mounts/old", map[string]any{"type": "kv"})
	m.write("sys/policies/acl/developer", map[string]any{"policy": developerPolicy})
	return m
}

func newDevTeam(t *testing.T) *team {
	s := startDev(t)
	return newTeam(t, s, s.client(t, "root"))
}

func (m *team) write(path string, data map[string]any) {
	m.t.Helper()
	must[*api.Secret](m.t)(m.root.Logical().Write(path, data))
}

// addRedis mounts a database with the roles "long" and "short".
func (m *team) addRedis() *redistest.Server {
	redis := redistest.New(m.t, redistest.Options{})
	m.write("sys/mounts/database", map[string]any{"type": "database"})
	m.write("database/config/redis", redis.Connection())
	m.write("database/roles/long", map[string]any{"db_name": "redis", "creation_statements": `["+@read"]`, "default_ttl": "1h"})
	m.write("database/roles/short", map[string]any{
		"db_name": "redis", "creation_statements": `["+@read"]`, "default_ttl": "9s", "max_ttl": "20s",
	})
	return redis
}

func (m *team) token(request api.TokenCreateRequest) string {
	request.Policies = []string{"developer"}
	return must[*api.Secret](m.t)(m.root.Auth().Token().Create(&request)).Auth.ClientToken
}

// as returns the start of a script that uses token in the namespace.
func (m *team) as(token string) string {
	return "export VAULT_NAMESPACE=team VAULT_TOKEN=" + token + "; "
}

func (m *team) asDeveloper() string { return m.as(m.token(api.TokenCreateRequest{})) }

// startProxy adds a listener to config, and returns its URL.
func (m *team) startProxy(config string) string {
	addr := freeport.Addr(m.t)
	config += "\nlistener \"tcp\" {\n  address = \"" + addr + "\"\n  tls_disable = true\n}\n"
	if err := os.WriteFile(filepath.Join(m.home, "proxy.hcl"), []byte(config), 0o600); err != nil {
		m.t.Fatal(err)
	}

	m.background("exec vault proxy -config=proxy.hcl")
	poll.Within(m.t, poll.Timeout, func() error {
		_, err := newClient(m.t, "http://"+addr, "").Sys().SealStatus()
		return err
	})
	return "http://" + addr
}

const printDatabaseUser = "vault run -env=NAME=database/creds/long#username -- printenv NAME"

func TestRunRevokesWithTheDefaultPolicy(t *testing.T) {
	t.Parallel()
	m := newDevTeam(t)
	redis := m.addRedis()

	for _, kind := range []string{"service", "batch"} {
		user, stderr, code := m.shell(t, m.as(m.token(api.TokenCreateRequest{Type: kind}))+printDatabaseUser)
		if !strings.HasPrefix(user, "V_") || stderr != "" || code != 0 {
			t.Fatalf("%s token: user %q, stderr %q, exit code %d", kind, user, stderr, code)
		}
		poll.Until(t, "the user's removal", func() bool { return len(redis.Users(t)) == 0 })
	}
}

func TestRunNamesTheCapabilityToRevoke(t *testing.T) {
	t.Parallel()
	m := newDevTeam(t)
	redis := m.addRedis()
	proxy := m.startProxy("cache {}")

	warning := regexp.MustCompile(`database/creds/long.* "update" .*sys/leases/revoke.* expires at (\S+)\n$`)
	for name, prefix := range map[string]string{
		"no default policy": m.as(m.token(api.TokenCreateRequest{NoDefaultPolicy: true})),
		"caching proxy":     m.asDeveloper() + "VAULT_ADDR=" + proxy + " ",
	} {
		user, stderr, code := m.shell(t, prefix+printDatabaseUser)
		match := warning.FindStringSubmatch(stderr)
		if match == nil || code != 0 {
			t.Fatalf("%s: stderr %q, exit code %d", name, stderr, code)
		}

		expiry := must[time.Time](t)(time.Parse(time.RFC3339, match[1]))
		if left := time.Until(expiry); left < 55*time.Minute || left > 61*time.Minute {
			t.Errorf("%s: the lease expires in %s, want an hour", name, left)
		}
		if !slices.Contains(redis.Users(t), strings.TrimSpace(user)) {
			t.Errorf("%s: the user %q is gone", name, user)
		}
	}
}

func TestRunOutlivesItsToken(t *testing.T) {
	t.Parallel()
	m := newDevTeam(t)
	redis := m.addRedis()

	for _, flag := range []string{"", "-watch"} {
		token := m.token(api.TokenCreateRequest{})
		j := m.background(m.as(token) + "exec vault run " + flag +
			" -env=A=database/creds/long#username -env=B=database/creds/short#username -- sh -c 'echo started; exec sleep 1000'")
		j.await("stdout", "started\n")
		m.write("auth/token/revoke", map[string]any{"token": token})
		poll.Until(t, "the users' removal", func() bool { return len(redis.Users(t)) == 0 })

		j.stop()
		stderr := j.read("stderr")
		if strings.Count(stderr, "the server revokes its leases.\n") != 1 || strings.Contains(stderr, "may still work") {
			t.Errorf("with %q: stderr %q", flag, stderr)
		}
	}
}

// An agent does not revoke a token from a file, so it must revoke each lease.
func TestAgentRevokesWithTheDefaultPolicy(t *testing.T) {
	t.Parallel()
	m := newDevTeam(t)
	redis := m.addRedis()

	user, stderr, _ := m.shell(t, m.asDeveloper()+`echo "$VAULT_TOKEN" >token; cat >agent.hcl <<'END'
auto_auth {
  method "token_file" { config = { token_file_path = "token" } }
}
env_template "NAME" { contents = "{{ with secret \"database/creds/long\" }}{{ .Data.username }}{{ end }}" }
exec { command = ["printenv", "NAME"] }
END
vault agent -config=agent.hcl -log-level=warn`)
	if !strings.HasPrefix(user, "V_") || stderr != "" {
		t.Fatalf("user %q, stderr %q", user, stderr)
	}
	poll.Until(t, "the user's removal", func() bool { return len(redis.Users(t)) == 0 })
}
