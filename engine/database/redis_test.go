package database

import (
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/strongroom/strongroom/engine"
	"github.com/strongroom/strongroom/engine/enginetest"
	"github.com/strongroom/strongroom/engine/takeover/takeovertest"
	"github.com/strongroom/strongroom/internal/storage"
	"github.com/strongroom/strongroom/test/helpers/redistest"
)

// redisMount is an engine beside a real server that has the user "app".
type redisMount struct {
	*mounted
	server *redistest.Server
}

func newEmptyMount(t *testing.T) *mounted {
	m := &mounted{enginetest.New(t, storage.NewMem(), "database/", Factory, nil), t}
	t.Cleanup(m.Engine.(engine.Closer).Close)
	m.Before = func(req *engine.Request) { req.Caller.DisplayName = "token a\r\nb" }
	return m
}

// withRedisAndValkey runs test against both servers. The connection's user has only the permissions that the guide names.
func withRedisAndValkey(t *testing.T, o redistest.Options, test func(t *testing.T, m redisMount)) {
	for _, name := range []string{"redis", "valkey"} {
		t.Run(name, func(t *testing.T) {
			o.Valkey = name == "valkey"
			m := redisMount{newEmptyMount(t), redistest.New(t, o)}
			m.server.Do(t, "ACL", "SETUSER", redistest.Admin, "resetkeys", "resetchannels", "-@all", "+@admin")
			m.server.Do(t, "ACL", "SETUSER", "app", "on", ">first", ">second", "~app:*", "+get")
			config := m.server.Connection()
			config["plugin_name"], config["verify_connection"] = name+"-database-plugin", false
			m.must(engine.Update, "config/r", config)
			m.must(engine.Update, "roles/reader", object{"db_name": "r", "creation_statements": `["~cache:*", "+get", "(~log:* +set)"]`})
			test(t, m)
		})
	}
}

// warnings writes to path, and returns the warnings as one string.
func (m redisMount) warnings(path string, body any) string {
	m.t.Helper()
	resp, err := m.Do(engine.Update, path, body)
	if err != nil {
		m.t.Fatalf("%s: %v", path, err)
	}
	if resp == nil {
		return ""
	}
	return strings.Join(resp.Warnings, "\n")
}

func (m redisMount) wantWarning(path string, body any, words string) {
	m.t.Helper()
	if got := m.warnings(path, body); !strings.Contains(got, words) || words == "" && got != "" {
		m.t.Errorf("%s warns %q, want %q", path, got, words)
	}
}

func (m redisMount) issue(role string) (Credentials, *engine.Lease) {
	m.t.Helper()
	resp := m.response(engine.Read, "creds/"+role)
	return resp.Data.(Credentials), resp.Lease
}

func (m redisMount) wantLogin(user, password string, want bool) {
	m.t.Helper()
	if err := m.server.Login(user, password); (err == nil) != want {
		m.t.Errorf("login as %s: %v, want success: %v", user, err, want)
	}
}

func (m redisMount) wantUsers(want ...string) {
	m.t.Helper()
	if got := m.server.Users(m.t); !slices.Equal(got, want) {
		m.t.Errorf("users %q, want %q", got, want)
	}
}

func (m redisMount) appPassword() string {
	m.t.Helper()
	return fmt.Sprint(m.must(engine.Read, "static-creds/app", nil)["password"])
}

// breakSaving makes ACL SAVE fail until repair is called.
func (m redisMount) breakSaving() (repair func()) {
	dir := filepath.Dir(m.server.ACLFile())
	move := func(from, to string) {
		if err := os.Rename(from, to); err != nil {
			m.t.Fatal(err)
		}
	}
	move(dir, dir+".moved")
	return func() { move(dir+".moved", dir) }
}

func redisStaticRole(user string) object {
	return object{"db_name": "r", "username": user, "rotation_period": "1h"}
}

func TestRedisDynamicUsers(t *testing.T) {
	withRedisAndValkey(t, redistest.Options{}, func(t *testing.T, m redisMount) {
		m.wantWarning("config/r", object{"verify_connection": true}, "")
		creds, lease := m.issue("reader")
		if !strings.HasPrefix(creds.Username, "V_TOKEN_A__B_READER_") {
			t.Errorf("username %q", creds.Username)
		}
		m.server.Restart(t)
		conn := must(m.server.Dial(creds.Username, creds.Password))
		defer conn.Close()
		for command, allowed := range map[string]bool{"GET cache:1": true, "GET other": false, "SET cache:1 v": false, "SET log:1 v": true} {
			words := strings.Fields(command)
			args := []any{words[1], "v"}[:len(words)-1]
			if _, err := conn.Do(words[0], args...); (err == nil) != allowed {
				t.Errorf("%s: %v", command, err)
			}
		}
		lease.TTL = time.Hour
		if _, err := m.Renew(*lease); err != nil {
			t.Error(err)
		}
		for range 2 { // the second time, the user is already gone
			if err := m.Revoke(lease.Revoke); err != nil {
				t.Fatal(err)
			}
		}
		if _, err := conn.Do("GET", "cache:1"); err == nil {
			t.Error("the connection of a revoked user still works")
		}
		m.server.Restart(t)
		m.wantUsers("app")
		if _, err := m.Renew(*lease); err == nil || !strings.Contains(err.Error(), "has no user") {
			t.Errorf("renewal of a missing user: %v", err)
		}
	})
}

func TestRedisRoleRules(t *testing.T) {
	withRedisAndValkey(t, redistest.Options{}, func(t *testing.T, m redisMount) {
		for _, rules := range []string{`["+get", "NoPass"]`, `["+get >hunter2"]`} {
			_, err := m.Do(engine.Update, "roles/weak", object{"db_name": "r", "creation_statements": rules})
			if engine.KindOf(err) != engine.Invalid || strings.Contains(fmt.Sprint(err), "hunter2") {
				t.Errorf("%s: %v", rules, err)
			}
		}
		m.must(engine.Update, "roles/early", object{"db_name": "later", "creation_statements": `["nopass"]`})
		m.must(engine.Update, "config/later", m.server.Connection())
		m.fails(engine.Read, "creds/early", nil, engine.Upstream, "changes passwords")
		m.must(engine.Update, "roles/typo", object{"db_name": "r", "creation_statements": []string{`["+nosuch"]`}})
		m.fails(engine.Read, "creds/typo", nil, engine.Upstream, "+nosuch")
		m.wantUsers("app")

		m.wantWarning("roles/plain", object{"db_name": "r", "revocation_statements": "FLUSHALL"}, "always deletes")
		creds, _ := m.issue("plain")
		if user := m.server.Do(t, "ACL", "GETUSER", creds.Username); !slices.Contains(user, "-@all +@read") || !slices.Contains(user, "~*") {
			t.Errorf("the default rules: %q", user)
		}

		for _, rules := range []string{`[]`, `[""]`, `+get`} { // the last is also valid base64
			m.must(engine.Update, "roles/narrow", object{"db_name": "r", "creation_statements": rules})
			if got := fmt.Sprint(m.must(engine.Read, "roles/narrow", nil)["creation_statements"]); got != "["+rules+"]" {
				t.Errorf("%s is read back as %s", rules, got)
			}
			creds, _ := m.issue("narrow")
			if user := m.server.Do(t, "ACL", "GETUSER", creds.Username); slices.Contains(user, "~*") {
				t.Errorf("%s gives the default rules: %q", rules, user)
			}
		}
	})
}

func TestRedisStaticRoleAndRoot(t *testing.T) {
	withRedisAndValkey(t, redistest.Options{}, func(t *testing.T, m redisMount) {
		m.wantWarning("static-roles/app", redisStaticRole("app"), "")
		first := m.appPassword()
		m.wantLogin("app", first, true)
		m.wantLogin("app", "second", false)
		m.server.Do(t, "ACL", "SETUSER", "app", "nopass")
		m.wantWarning("rotate-root/r", nil, "")
		m.wantWarning("rotate-role/app", nil, "")
		m.server.Restart(t)
		m.wantLogin("app", first, false)
		m.wantLogin("app", m.appPassword(), true)
		m.wantLogin(redistest.Admin, redistest.Password, false)
		m.wantLogin(redistest.Admin, m.connection("r").Password, true)
		if user := m.server.Do(t, "ACL", "GETUSER", "app"); !slices.Contains(user, "-@all +get") || !slices.Contains(user, "~app:*") {
			t.Errorf("the rules have changed: %q", user)
		}
		m.fails(engine.Update, "static-roles/missing", redisStaticRole("missing"), engine.Upstream, `has no user "missing"`)
		m.fails(engine.Read, "static-creds/missing", nil, engine.Invalid, "unknown role")
		m.server.Do(t, "ACL", "DELUSER", "app")
		m.fails(engine.Update, "rotate-role/app", nil, engine.Upstream, "has no user")
		m.wantUsers()
	})
}

func TestRedisFailedSave(t *testing.T) {
	withRedisAndValkey(t, redistest.Options{}, func(t *testing.T, m redisMount) {
		m.must(engine.Update, "static-roles/app", redisStaticRole("app"))
		before := m.appPassword()
		_, lease := m.issue("reader")
		repair := m.breakSaving()
		m.fails(engine.Update, "config/r", object{"verify_connection": true}, engine.Invalid, "ACL SAVE")
		m.fails(engine.Update, "rotate-root/r", nil, engine.Upstream, "ACL SAVE")
		m.fails(engine.Update, "rotate-role/app", nil, engine.Upstream, "ACL SAVE")
		m.wantLogin("app", m.appPassword(), true)
		m.wantLogin(redistest.Admin, redistest.Password, true)
		resp, err := m.Do(engine.Read, "creds/reader", nil)
		if err == nil {
			t.Fatal("a user that could not be saved was issued")
		}
		for _, l := range []*engine.Lease{lease, lease, resp.Lease} {
			if err := m.Revoke(l.Revoke); err == nil || !strings.Contains(err.Error(), "would reappear after a restart") {
				t.Errorf("revocation: %v", err)
			}
		}
		m.wantUsers("app")
		repair()
		if err := m.Revoke(lease.Revoke); err != nil {
			t.Fatal(err)
		}
		m.server.Restart(t)
		m.wantUsers("app")
		if s := m.static("app"); s.Pending == "" || s.Next > time.Now().Add(time.Minute).Unix() {
			t.Errorf("the rotation is not retried soon: next at %d", s.Next)
		}
		m.must(engine.Update, "rotate-role/app", nil)
		m.wantLogin("app", before, false)
	})
}

// A node has set the new root password, and died before ACL SAVE.
func TestRedisRootIsSavedBeforeTheOldPasswordIsForgotten(t *testing.T) {
	withRedisAndValkey(t, redistest.Options{}, func(t *testing.T, m redisMount) {
		resume := func() {
			err := m.Committer().Commit(t.Context(), func(_ ctx, req *engine.Request) error {
				c := must(loadConnection(t.Context(), req.Storage, "r"))
				c.Root.Pending = "new"
				return c.later(req, time.Now())
			})
			if err != nil {
				t.Fatal(err)
			}
			must(m.Work(time.Now()))
		}
		m.server.Do(t, "ACL", "SETUSER", redistest.Admin, "resetpass", ">new")
		repair := m.breakSaving()
		resume()
		if c := m.connection("r"); c.Password != redistest.Password || c.Root.Pending != "new" {
			t.Error("a password was forgotten while the server could not save")
		}
		repair()
		resume()
		m.server.Restart(t)
		if c := m.connection("r"); c.Password != "new" || c.Root.Pending != "" {
			t.Error("the rotation is unfinished")
		}
		m.wantLogin(redistest.Admin, "new", true)
	})
}

func TestRedisWithoutACLFile(t *testing.T) {
	withRedisAndValkey(t, redistest.Options{NoACLFile: true}, func(t *testing.T, m redisMount) {
		const unsaved = "does not save its users"
		file := filepath.Join(m.server.Dir, "server.conf")
		original := string(must(os.ReadFile(file)))
		m.wantWarning("config/r", object{"verify_connection": true}, unsaved)
		m.wantWarning("static-roles/app", redisStaticRole("app"), unsaved)
		m.wantWarning("rotate-role/app", nil, unsaved)
		m.fails(engine.Update, "rotate-root/r", nil, engine.Invalid, "this connection could no longer log in")
		m.fails(engine.Update, "config/r", object{"persistence_mode": "aclfile"}, engine.Invalid, "no ACL file")
		m.issue("reader")

		m.wantWarning("config/r", object{"persistence_mode": "none"}, unsaved)
		m.wantWarning("rotate-root/r", nil, unsaved)
		if string(must(os.ReadFile(file))) != original {
			t.Error("the configuration file was rewritten without being asked for")
		}
		m.server.Restart(t)
		m.fails(engine.Read, "creds/reader", nil, engine.Upstream, "restored an earlier password, update the connection with that password")

		m.wantWarning("config/r", object{"password": redistest.Password, "persistence_mode": "rewrite"}, "")
		m.wantWarning("rotate-root/r", nil, "")
		kept, _ := m.issue("reader")
		m.must(engine.Update, "roles/quoted", object{"db_name": "r", "creation_statements": `["~it's", "+get"]`})
		m.fails(engine.Read, "creds/quoted", nil, engine.Upstream, "contains a quote")
		_, lease := m.issue("reader")
		if err := m.Revoke(lease.Revoke); err != nil {
			t.Fatal(err)
		}
		m.server.Restart(t)
		m.wantUsers(kept.Username)
		m.wantLogin(redistest.Admin, m.connection("r").Password, true)
	})
}

func TestRedisWithOtherNodes(t *testing.T) {
	withRedisAndValkey(t, redistest.Options{Config: []string{"repl-diskless-sync-delay 0"}}, func(t *testing.T, m redisMount) {
		_, lease := m.issue("reader")
		valkey := m.connection("r").Plugin == valkeyPlugin
		replica := redistest.New(t, redistest.Options{Valkey: valkey, Config: []string{fmt.Sprintf("replicaof %s %d", m.server.Host, m.server.Port)}})
		for deadline := time.Now().Add(time.Minute); len(m.server.Do(t, "ROLE")) < 3; time.Sleep(10 * time.Millisecond) {
			if time.Now().After(deadline) {
				t.Fatal("the replica does not connect")
			}
		}
		m.fails(engine.Read, "creds/reader", nil, engine.Upstream, "has replicas")
		m.fails(engine.Update, "static-roles/app", redisStaticRole("app"), engine.Upstream, "has replicas")
		m.fails(engine.Update, "rotate-root/r", nil, engine.Upstream, "has replicas")
		if err := m.Revoke(lease.Revoke); err != nil {
			t.Errorf("a revocation is refused: %v", err)
		}
		cluster := redistest.New(t, redistest.Options{Valkey: valkey, Config: []string{"cluster-enabled yes", fmt.Sprint("cluster-port ", redistest.FreePort(t))}})
		for words, server := range map[string]*redistest.Server{"has replicas": m.server, "is a replica": replica, "cluster": cluster} {
			config := server.Connection()
			config["plugin_name"], config["verify_connection"], config["single_node"] = redisPlugin, true, false
			m.fails(engine.Update, "config/r", config, engine.Invalid, words)
			config["single_node"] = true
			m.wantWarning("config/r", config, "on this database node only")
			creds, _ := m.issue("reader")
			if err := server.Login(creds.Username, creds.Password); err != nil {
				t.Errorf("%s: %v", words, err)
			}
			if server == m.server && replica.Login(creds.Username, creds.Password) == nil {
				t.Error("users are replicated after all: correct the guide")
			}
		}
	})
}

func TestRedisSettings(t *testing.T) {
	m := redisMount{mounted: newEmptyMount(t)}
	config := func(more object) object {
		all := object{"plugin_name": redisPlugin, "host": "127.0.0.1", "port": "1", "username": "u", "password": "p", "verify_connection": false}
		for name, value := range more {
			all[name] = value
		}
		return all
	}
	for _, c := range []struct {
		words string
		more  object
	}{
		{"host cannot be empty", object{"host": ""}},
		{"without scheme or port", object{"host": "127.0.0.1:1"}},
		{"port must be", object{"port": 1 << 40}},
		{"password cannot be empty", object{"password": ""}},
		{"persistence_mode must be", object{"persistence_mode": "yes"}},
		{"need tls=true", object{"ca_cert": "x"}},
		{"ca_cert: ", object{"ca_cert": "x", "tls": true}},
		{"does not accept tls_ca", object{"tls_ca": "x"}},
		{"does not accept tls:", object{"plugin_name": plugin, "tls": true}},
		{"either connection_url", object{"connection_url": "rediss://127.0.0.1"}},
		{"without options", object{"host": "", "connection_url": "redis://127.0.0.1?tls=true"}},
		{"random characters", object{"username_template": "app"}},
		{"random characters", object{"username_template": `{{printf "%s-%s" .RoleName (random 20) | truncate 40}}`}},
		{"connection refused", object{"verify_connection": true}},
	} {
		m.fails(engine.Update, "config/bad", config(c.more), engine.Invalid, c.words)
	}
	m.wantWarning("config/r", config(object{"max_open_connections": 2, "tls_ca": "", "username_template": "app-{{random 10}}"}), "max_open_connections is ignored")
	m.fails(engine.Update, "config/r", object{"plugin_name": plugin}, engine.Invalid, "delete the connection first")
	m.must(engine.Update, "config/url", object{"plugin_name": valkeyPlugin, "connection_url": "valkeys://u:p%40ss@[::1]/0", "verify_connection": false})
	if got := fmt.Sprint(m.must(engine.Read, "config/url", nil)["connection_details"]); got != "map[host:::1 port:6379 tls:true username:u]" || m.connection("url").Password != "p@ss" {
		t.Errorf("details %s", got)
	}
}

// A write stores the vector of docs/format/database.md.
func TestRedisFormat(t *testing.T) {
	m := newEmptyMount(t)
	m.must(engine.Update, "config/r", object{"plugin_name": redisPlugin, "host": "cache", "port": 6379, "username": "admin", "password": "p", "allowed_roles": "*",
		"tls": true, "insecure_tls": true, "persistence_mode": "rewrite", "single_node": true, "verify_connection": false})
	if stored := string(must(json.Marshal(m.connection("r")))); !strings.Contains(string(must(os.ReadFile("../../docs/format/database.md"))), "\n"+stored+"\n") {
		t.Errorf("the page does not have %s", stored)
	}
}

// Vault stores parameters that its plugin ignores. A static role outlives a refused connection of any built-in kind.
func TestImportRedisSettings(t *testing.T) {
	m := newEmptyMount(t)
	const stored = `{"plugin_name":"redis-database-plugin","allowed_roles":["*"],"connection_details":{"host":%q,"port":"1","tls":"false","ca_cert":"x","username":"u","password":"p","username_template":"x","connection_url":"x"}}`
	report := takeovertest.Report(t, m.Mounted, map[string]string{
		"config/r": fmt.Sprintf(stored, "127.0.0.1"), "config/pg": fmt.Sprintf(stored, "not a host"),
		"static-role/app": oldStaticRole("app", "old", "2020-01-01T00:00:00Z", `"rotation_period":60000000000`),
	})
	if len(report.Notes) != 1 || !strings.Contains(fmt.Sprint(report.Notes), "persistence_mode=none") {
		t.Errorf("notes %v", report.Notes)
	}
	if got := fmt.Sprint(m.must(engine.Read, "config/r", nil)["connection_details"]); got != "map[host:127.0.0.1 port:1 single_node:true username:u]" {
		t.Errorf("details %s", got)
	}
	if got := m.must(engine.Read, "static-creds/app", nil)["password"]; got != "old" {
		t.Errorf("password %v", got)
	}
}

// The database has set the first password of a new static role, and its response was lost.
func TestNewStaticRoleInDoubtKeepsItsPassword(t *testing.T) {
	db := newFakeDB()
	m := &mounted{enginetest.New(t, storage.NewMem(), "database/", func(env engine.Env) (engine.Engine, error) { return newBackend(env, db.kinds()), nil }, nil), t}
	m.must(engine.Update, "config/r", object{"plugin_name": plugin, "connection_url": "{{username}}:{{password}}", "username": "admin", "password": "first", "allowed_roles": "*"})
	db.lose = true
	m.fails(engine.Update, "static-roles/app", redisStaticRole("app"), engine.Upstream, "the role is kept")
	if got := m.static("app").Pending; got != db.users["app"] {
		t.Error("the password in the database is not stored")
	}
}
