package database

import (
	"encoding/json"
	"fmt"
	"maps"
	"os"
	"strings"
	"testing"

	"github.com/strongroom/strongroom/internal/engine"
	"github.com/strongroom/strongroom/internal/engine/enginetest"
	"github.com/strongroom/strongroom/internal/engine/mountimport/mountimporttest"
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

func redisStaticRole(user string) object {
	return object{"db_name": "r", "username": user, "rotation_period": "1h"}
}

func TestRedisSettings(t *testing.T) {
	m := redisMount{mounted: newEmptyMount(t)}
	config := func(more object) object {
		all := object{"plugin_name": redisPlugin, "host": "127.0.0.1", "port": "1", "username": "u", "password": "p", "verify_connection": false}
		maps.Copy(all, more)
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
	m.must(engine.Update, "config/if", config(object{"allowed_roles": "*", "username_template": `{{if eq .RoleName "ro"}}fixed{{else}}{{random 20}}{{end}}`}))
	m.must(engine.Update, "roles/ro", object{"db_name": "if", "creation_statements": `["+@read"]`})
	m.fails(engine.Read, "creds/ro", nil, engine.Invalid, "random characters")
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
	if stored := string(must(json.Marshal(m.connection("r")))); !strings.Contains(string(must(os.ReadFile("../../../docs/format/database.md"))), "\n"+stored+"\n") {
		t.Errorf("the page does not have %s", stored)
	}
}

// Vault stores parameters that its plugin ignores. A static role outlives a refused connection of any built-in kind.
func TestImportRedisSettings(t *testing.T) {
	m := newEmptyMount(t)
	const stored = `{"plugin_name":"redis-database-plugin","allowed_roles":["*"],"connection_details":{"host":%q,"port":"1","tls":"false","ca_cert":"x","username":"u","password":"p","username_template":"x","connection_url":"x"}}`
	report := mountimporttest.Report(t, m.Mounted, map[string]string{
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
