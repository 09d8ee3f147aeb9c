//go:build integration

package guides_test

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/strongroom/strongroom/test/helpers/mysqltest"
	"github.com/strongroom/strongroom/test/helpers/pgtest"
	"github.com/strongroom/strongroom/test/helpers/poll"
	"github.com/strongroom/strongroom/test/helpers/redistest"
)

// postgresGuideInstall starts a server once, which installs its package.
func postgresGuideInstall(t *testing.T) { pgtest.New(t).Stop(t) }

// postgresGuideStart serves db.example.com:5432 with TLS.
func postgresGuideStart(t *testing.T, s *session) *pgtest.Cluster {
	pg := pgtest.New(t)
	pg.Stop(t)
	for _, name := range []string{"tls.crt", "tls.key"} {
		path := filepath.Join(pg.Dir, name)
		check(t, os.WriteFile(path, []byte(readFile(t, filepath.Join(s.tlsDir, name))), 0o600))
		pg.Own(t, path)
	}
	pg.Port = 5432
	pg.With("-c", "ssl=on", "-c", "ssl_cert_file=tls.crt", "-c", "ssl_key_file=tls.key").Start(t)
	pg.Query(t, "CREATE TABLE things (id int)")
	s.runSQL = func(statements string) { pg.Query(t, statements) }
	return pg
}

func postgresGuideSetup(t *testing.T, s *session) {
	pg := postgresGuideStart(t, s)
	s.before["Revoke dynamic users"] = func() { check(t, pg.Login(engineCredentials(t, s, "v-"))) }
	s.before["Rotate the password of an existing user"] = func() {
		poll.Until(t, "the dynamic user is dropped", func() bool {
			return len(pg.Query(t, "SELECT rolname FROM pg_roles WHERE rolname LIKE 'v-%'")) == 0
		})
		check(t, pg.Login("billing", "old-password"))
	}
	t.Cleanup(func() {
		if pg.Login("billing", "old-password") == nil || pg.Login("strongroom", "change-me") == nil {
			t.Error("an initial password still works")
		}
		if pg.Login(engineCredentials(t, s, "billing")) == nil {
			t.Error("rotate-role did not change the password")
		}
	})
}

func mysqlGuideInstall(t *testing.T) { mysqltest.New(t).Stop(t) }

func mysqlGuideSetup(t *testing.T, s *session) {
	certificate := filepath.Join(s.tlsDir, "tls.crt")
	db := mysqltest.New(t, "--ssl-cert="+certificate, "--ssl-key="+filepath.Join(s.tlsDir, "tls.key"))
	db.Query(t, "CREATE USER billing IDENTIFIED BY 'old-password'")
	db.Stop(t)
	db.Port = 3306
	db.Start(t)
	s.save(t, "ca.pem", readFile(t, certificate))
	s.runSQL = func(statements string) { db.Query(t, statements) }
	t.Cleanup(func() {
		check(t, db.Login(engineCredentials(t, s, "v-")))
		check(t, db.Login(engineCredentials(t, s, "billing")))
		if db.Login("billing", "old-password") == nil || db.Login("strongroom", "change-me") == nil {
			t.Error("an initial password still works")
		}
	})
}

func redisGuideSetup(t *testing.T, s *session) {
	db := redistest.New(t, redistest.Options{})
	db.Do(t, "CONFIG", "SET", "port", 6379)
	db.Port = 6379
	db.Do(t, "ACL", "SETUSER", "default", "on", "nopass", "+@all") // as in a new installation
	db.Do(t, "ACL", "SETUSER", "app", "on", ">old-password")
	t.Cleanup(func() {
		db.Do(t, "ACL", "LOAD") // Only the saved users remain.
		check(t, db.Login(engineCredentials(t, s, "V_")))
		check(t, db.Login(engineCredentials(t, s, "app")))
		if db.Login("app", "old-password") == nil || db.Login("strongroom", "first-password") == nil {
			t.Error("an initial password still works")
		}
	})
}
