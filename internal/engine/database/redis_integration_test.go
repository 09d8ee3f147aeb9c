//go:build services

package database

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/strongroom/strongroom/internal/engine"
	"github.com/strongroom/strongroom/test/helpers/freeport"
	"github.com/strongroom/strongroom/test/helpers/poll"
	"github.com/strongroom/strongroom/test/helpers/redistest"
)

// withRedisAndValkey runs test against both servers. The connection's user has only the permissions that the guide names.
func withRedisAndValkey(t *testing.T, o redistest.Options, test func(t *testing.T, m redisMount)) {
	for _, name := range []string{"redis", "valkey"} {
		t.Run(name, func(t *testing.T) {
			o.Valkey = name == "valkey"
			m := redisMount{newEmptyMount(t), redistest.New(t, o)}
			m.server.RunCommand(t, "ACL", "SETUSER", redistest.Admin, "resetkeys", "resetchannels", "-@all", "+@admin")
			m.server.RunCommand(t, "ACL", "SETUSER", "app", "on", ">first", ">second", "~app:*", "+get")
			config := m.server.Connection()
			config["plugin_name"], config["verify_connection"] = name+"-database-plugin", false
			m.must(engine.Update, "config/r", config)
			m.must(engine.Update, "roles/reader", object{"db_name": "r", "creation_statements": `["~cache:*", "+get", "(~log:* +set)"]`})
			test(t, m)
		})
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
		if user := m.server.RunCommand(t, "ACL", "GETUSER", creds.Username); !slices.Contains(user, "-@all +@read") || !slices.Contains(user, "~*") {
			t.Errorf("the default rules: %q", user)
		}

		for _, rules := range []string{`[]`, `[""]`, `+get`} { // the last is also valid base64
			m.must(engine.Update, "roles/narrow", object{"db_name": "r", "creation_statements": rules})
			if got := fmt.Sprint(m.must(engine.Read, "roles/narrow", nil)["creation_statements"]); got != "["+rules+"]" {
				t.Errorf("%s is read back as %s", rules, got)
			}
			creds, _ := m.issue("narrow")
			if user := m.server.RunCommand(t, "ACL", "GETUSER", creds.Username); slices.Contains(user, "~*") {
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
		m.server.RunCommand(t, "ACL", "SETUSER", "app", "nopass")
		m.wantWarning("rotate-root/r", nil, "")
		m.wantWarning("rotate-role/app", nil, "")
		m.server.Restart(t)
		m.wantLogin("app", first, false)
		m.wantLogin("app", m.appPassword(), true)
		m.wantLogin(redistest.Admin, redistest.Password, false)
		m.wantLogin(redistest.Admin, m.connection("r").Password, true)
		if user := m.server.RunCommand(t, "ACL", "GETUSER", "app"); !slices.Contains(user, "-@all +get") || !slices.Contains(user, "~app:*") {
			t.Errorf("the rules have changed: %q", user)
		}
		m.fails(engine.Update, "static-roles/missing", redisStaticRole("missing"), engine.Upstream, `has no user "missing"`)
		m.fails(engine.Read, "static-creds/missing", nil, engine.Invalid, "unknown role")
		m.server.RunCommand(t, "ACL", "DELUSER", "app")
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
		m.server.RunCommand(t, "ACL", "SETUSER", redistest.Admin, "resetpass", ">new")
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
		poll.Until(t, "the replica to connect", func() bool { return len(m.server.RunCommand(t, "ROLE")) >= 3 })
		m.fails(engine.Read, "creds/reader", nil, engine.Upstream, "has replicas")
		m.fails(engine.Update, "static-roles/app", redisStaticRole("app"), engine.Upstream, "has replicas")
		m.fails(engine.Update, "rotate-root/r", nil, engine.Upstream, "has replicas")
		if err := m.Revoke(lease.Revoke); err != nil {
			t.Errorf("a revocation is refused: %v", err)
		}
		cluster := redistest.New(t, redistest.Options{Valkey: valkey, Config: []string{"cluster-enabled yes", fmt.Sprint("cluster-port ", freeport.Port(t))}})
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
