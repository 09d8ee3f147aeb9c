package database

import (
	"context"
	"crypto/rand"
	"fmt"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/strongroom/strongroom/internal/engine"
	"github.com/strongroom/strongroom/internal/engine/database/dbms"
	"github.com/strongroom/strongroom/internal/engine/enginetest"
	"github.com/strongroom/strongroom/internal/engine/rotation"
	"github.com/strongroom/strongroom/internal/pluginhost/pluginwire"
	"github.com/strongroom/strongroom/internal/storage"
)

// strictDB is a database that rejects short passwords. It is reached as a built-in kind, or as a plugin.
type strictDB struct {
	users        map[string]string
	minLength    int
	partial      bool   // a rejection follows another statement, so it is in doubt
	failAfter    bool   // a statement after the password change is rejected
	hang         bool   // changes get no response, and are not applied
	noLogin      string // this user cannot log in from the server's host
	failedLogins int
}

func (db *strictDB) login(user, password string) bool {
	ok := db.users[user] == password && user != db.noLogin
	if !ok && user == "app" {
		db.failedLogins++
	}
	return ok
}

type strictServer struct {
	server
	db *strictDB
	dbms.Settings
}

func (strictServer) Close() {}

func (s strictServer) Run(_ ctx, _ []string, v dbms.Values) error {
	switch db := s.db; {
	case !db.login(s.Username, string(s.Password)):
		return &dbms.Failure{Text: "login", Login: true}
	case v.Password == "":
		return nil
	case db.hang:
		return &dbms.Failure{Text: "timeout", Doubt: true}
	case len(v.Password) < db.minLength:
		return &dbms.Failure{Text: "too short", Rejected: true, Doubt: db.partial}
	}
	if s.db.users[v.Name] = string(v.Password); s.db.failAfter {
		return &dbms.Failure{Text: "second statement", Rejected: true, Doubt: true}
	}
	return nil
}

func (*strictDB) Find(ctx, string, string) (string, error) { return "", nil }

func (db *strictDB) Open(_, _ string, setup func(ctx, engine.PluginConn) error, _ string) engine.PluginInstance {
	return &strictPlugin{strictServer{db: db}, setup}
}

type strictPlugin struct {
	strictServer
	setup func(ctx, engine.PluginConn) error
}

func (p *strictPlugin) Call(c ctx, _ string, in, _ any) error {
	var err error
	if config, ok := in.(*pluginwire.DatabaseConfig); ok {
		values := config.Config.AsMap()
		if p.Username, p.Password = fmt.Sprint(values["username"]), dbms.Secret(fmt.Sprint(values["password"])); config.Verify {
			err = p.Run(c, nil, dbms.Values{})
		}
	} else if err := p.setup(c, p); err != nil {
		return &engine.PluginError{Text: err.Error(), NotSent: true, Err: err}
	} else if update, ok := in.(*pluginwire.UpdateUser); ok {
		if err := p.Run(c, nil, dbms.Values{Name: update.Username, Password: dbms.Secret(update.Password.Password)}); err != nil {
			return &engine.PluginError{Text: err.Error(), Responded: !p.db.hang}
		}
	}
	if err != nil {
		return &engine.PluginError{Text: err.Error(), Responded: true}
	}
	return nil
}

// longPasswords is a password policy of 52 characters.
type longPasswords struct{}

func (longPasswords) Generate(context.Context, string) (string, error) {
	return rand.Text() + rand.Text(), nil
}

// withStrictDB runs test on a fake clock for each way in which a database reports a rejection.
func withStrictDB(t *testing.T, test func(t *testing.T, m *mounted, db *strictDB)) {
	for _, how := range []string{"transactional", "partial", "plugin"} {
		t.Run(how, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				db := &strictDB{users: map[string]string{"admin": "first", "app": "first"}, partial: how == "partial"}
				m := &mounted{enginetest.New(t, storage.NewMem(), "database/", func(env engine.Env) (engine.Engine, error) {
					env.Databases = db
					open := func(s dbms.Settings) (server, error) { return strictServer{db: db, Settings: s}, nil }
					return newBackend(env, map[string]kind{plugin: {open: open}}), nil
				}, nil), t}
				defer m.Engine.(engine.Closer).Close()
				m.Passwords = longPasswords{}
				config := object{"plugin_name": plugin, "connection_url": "{{username}}:{{password}}@db", "username": "admin", "password": "first", "allowed_roles": "*"}
				if how == "plugin" {
					config["plugin_name"] = "strict"
				}
				m.must(engine.Update, "config/db", config)
				m.must(engine.Update, "static-roles/app", object{"db_name": "db", "username": "app", "rotation_period": "1000h"})
				test(t, m, db)
			})
		})
	}
}

// retries runs the next n automatic attempts, on a fake clock.
func (m *mounted) retries(n int) {
	for range n {
		time.Sleep(rotation.MaxBackoff)
		must(m.Work(time.Now()))
	}
}

func TestCorrectedPolicyReplacesRejectedPassword(t *testing.T) {
	for _, hangFirst := range []bool{false, true} {
		withStrictDB(t, func(t *testing.T, m *mounted, db *strictDB) {
			db.minLength, db.hang = 24, hangFirst
			m.fails(engine.Update, "rotate-role/app", nil, engine.Upstream, "")
			m.fails(engine.Update, "rotate-root/db", nil, engine.Upstream, "")
			db.hang = false
			m.retries(4)
			m.must(engine.Update, "config/db", object{"password_policy": "long"})
			m.retries(4)
			if s := m.static("app"); len(s.Password) != 52 || s.Password != db.users["app"] || s.Pending != "" || s.Earlier != nil {
				t.Errorf("static role %+v", s)
			}
			if c := m.connection("db"); c.Password != db.users["admin"] || c.Root.Pending != "" {
				t.Errorf("root rotation %+v", c.Root)
			}
			if db.failedLogins != 0 {
				t.Errorf("%d failed logins", db.failedLogins)
			}
		})
	}
}

func TestReplacedPasswordIsFoundIfAppliedLate(t *testing.T) {
	withStrictDB(t, func(t *testing.T, m *mounted, db *strictDB) {
		db.minLength, db.hang, db.partial = 24, true, true
		m.fails(engine.Update, "rotate-role/app", nil, engine.Upstream, "")
		m.fails(engine.Update, "rotate-root/db", nil, engine.Upstream, "")
		app, admin := m.static("app").Pending, m.connection("db").Root.Pending
		db.hang = false
		m.retries(1)
		db.users["app"], db.users["admin"] = app, admin
		m.retries(2)
		if s, c := m.static("app"), m.connection("db"); s.currentPassword() != app || s.Pending == app || c.Password != admin || c.Root.Pending == admin {
			t.Errorf("static role %+v, root rotation %+v", s, c.Root)
		}
	})
}

func TestHalfAppliedRotationServesTheNewPassword(t *testing.T) {
	withStrictDB(t, func(t *testing.T, m *mounted, db *strictDB) {
		db.failAfter = true
		m.fails(engine.Update, "rotate-role/app", nil, engine.Upstream, "did not finish")
		password := db.users["app"]
		if resp := m.response(engine.Read, "static-creds/app"); m.data(resp)["password"] != password || len(resp.Warnings) != 1 {
			t.Errorf("response %+v", resp)
		}
		m.retries(5)
		if s := m.static("app"); s.currentPassword() != password || db.users["app"] != password || s.Pending == "" && m.connection("db").External == nil {
			t.Errorf("the password changed again, or the rotation counts as finished: %+v", s)
		}
	})
}

func TestRetriesRarelyFailToLogIn(t *testing.T) {
	withStrictDB(t, func(t *testing.T, m *mounted, db *strictDB) {
		db.minLength, db.hang, db.noLogin = 24, true, "app"
		m.fails(engine.Update, "rotate-role/app", nil, engine.Upstream, "")
		first := m.static("app").Pending
		db.hang = false
		m.retries(31)
		db.failedLogins = 0
		m.retries(31)
		if s := m.static("app"); db.failedLogins != 0 || !slices.Contains(s.Earlier, first) || len(s.Earlier) > 6 {
			t.Errorf("%d failed logins, static role %+v", db.failedLogins, s)
		}
	})
}

func TestManualFailureDoesNotPostponeRetry(t *testing.T) {
	withStrictDB(t, func(t *testing.T, m *mounted, db *strictDB) {
		db.hang = true
		want := fmt.Sprint(time.Now().Add(rotation.Backoff(1)).Unix(), 1)
		for range 3 {
			m.fails(engine.Update, "rotate-role/app", nil, engine.Upstream, "")
			m.fails(engine.Update, "rotate-root/db", nil, engine.Upstream, "")
			if s, r := m.static("app"), m.connection("db").Root; fmt.Sprint(s.Next, s.Tries) != want || fmt.Sprint(r.Next, r.Tries) != want {
				t.Fatalf("static role %+v, root rotation %+v, want next and tries %s", s, r, want)
			}
			time.Sleep(time.Second)
		}
	})
}

func TestWarningDoesNotConfirmPassword(t *testing.T) {
	withStrictDB(t, func(t *testing.T, m *mounted, db *strictDB) {
		db.hang = true
		m.fails(engine.Update, "rotate-root/db", nil, engine.Upstream, "")
		guess := func(password string) []string {
			return must(m.Do(engine.Update, "config/db", object{"password": password, "verify_connection": false})).Warnings
		}
		if right, wrong := guess("first"), guess("wrong"); !slices.Equal(right, wrong) {
			t.Errorf("warnings %q and %q", right, wrong)
		}
	})
}

// stuckServer cannot be closed until its channel is.
type stuckServer struct {
	server
	release chan struct{}
}

func (s stuckServer) Close() { <-s.release }

func TestClosingOnePoolDoesNotBlockOthers(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s, stuck := newServers(), stuckServer{release: make(chan struct{})}
		defer close(stuck.release)
		must(s.get("a", kind{open: func(dbms.Settings) (server, error) { return stuck, nil }}, dbms.Settings{}))
		go s.close("a")
		synctest.Wait()
		if !s.mu.TryLock() {
			t.Error("the lock of all pools is held")
		}
	})
}
