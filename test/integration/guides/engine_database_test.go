//go:build clients

package guides_test

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/strongroom/strongroom/test/helpers/mysqltest"
	"github.com/strongroom/strongroom/test/helpers/pgtest"
	"github.com/strongroom/strongroom/test/helpers/poll"
	"github.com/strongroom/strongroom/test/helpers/redistest"
)

// databaseGuideInstall starts each SQL server once, which installs its package.
func databaseGuideInstall(t *testing.T) {
	pgtest.New(t).Stop(t)
	mysqltest.New(t).Stop(t)
	installPackage(t, "redis-tools", "redis-cli")
	pluginGuideBuild(t, "sampledb")
	kubeInstall(t)
}

// databaseGuideSetup starts each database when the page reaches it. The sections generate similar usernames,
// so each section's credentials are checked before the next section runs.
func databaseGuideSetup(t *testing.T, s *session) {
	kubeStartOperator(t, s, "--operator-namespace=default", "--server-tls-secret=unused/unused") // the proxy has no TLS
	s.run(t, kubeCreateAppsRole+"\nkubectl create namespace shop\nkubectl create deployment web -n shop --image=web")

	checkSection := postgresGuideSetup(t, s)
	s.before["MySQL and MariaDB"] = func() {
		checkSection()
		checkSection = mysqlGuideSetup(t, s)
	}
	s.before["Redis and Valkey"] = func() {
		checkSection()
		checkSection = redisGuideSetup(t, s)
	}
	s.before["Other databases"] = func() {
		checkSection()
		databasePluginGuideSetup(t, s)
	}
}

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

func postgresGuideSetup(t *testing.T, s *session) (checkSection func()) {
	pg := postgresGuideStart(t, s)
	s.save(t, "ca.pem", readFile(t, filepath.Join(s.tlsDir, "tls.crt")))
	s.before["Revoke dynamic users"] = func() {
		check(t, pg.Login(engineCredentials(t, s, "v-")))

		secret := func(key string) string {
			return strings.TrimSpace(s.run(t, "kubectl get secret db-user -n shop -o jsonpath={.data."+key+"} | base64 -d; echo"))
		}
		check(t, pg.Login(secret("username"), secret("password")))
		s.run(t, "kubectl delete vaultdynamicsecret db-user -n shop") // or the operator would replace the revoked user
	}
	s.before["Rotate the password of an existing user"] = func() {
		poll.Until(t, "the dynamic user is dropped", func() bool {
			return len(pg.Query(t, "SELECT rolname FROM pg_roles WHERE rolname LIKE 'v-%'")) == 0
		})
		check(t, pg.Login("billing", "old-password"))
	}
	return func() {
		if pg.Login("billing", "old-password") == nil || pg.Login("strongroom", "change-me") == nil {
			t.Error("an initial password still works")
		}
		if pg.Login(engineCredentials(t, s, "billing")) == nil {
			t.Error("rotate-role did not change the password")
		}
	}
}

func mysqlGuideSetup(t *testing.T, s *session) (checkSection func()) {
	certificate := filepath.Join(s.tlsDir, "tls.crt")
	db := mysqltest.New(t, "--ssl-cert="+certificate, "--ssl-key="+filepath.Join(s.tlsDir, "tls.key"))
	db.Query(t, "CREATE USER billing IDENTIFIED BY 'old-password'")
	db.Stop(t)
	db.Port = 3306
	db.Start(t)
	s.save(t, "ca.pem", readFile(t, certificate))
	s.runSQL = func(statements string) { db.Query(t, statements) }
	return func() {
		s.transcript += s.run(t, `vault write -force database/rotate-root/shop
vault write database/static-roles/shop-billing db_name=shop username=billing rotation_period=24h
vault read database/static-creds/shop-billing`)
		check(t, db.Login(engineCredentials(t, s, `v-\S+-shop-reade-`)))
		check(t, db.Login(engineCredentials(t, s, "billing")))
		if db.Login("billing", "old-password") == nil || db.Login("strongroom", "change-me") == nil {
			t.Error("an initial password still works")
		}
	}
}

func redisGuideSetup(t *testing.T, s *session) (checkSection func()) {
	db := redistest.New(t, redistest.Options{})
	db.RunCommand(t, "CONFIG", "SET", "port", 6379)
	db.Port = 6379
	db.RunCommand(t, "ACL", "SETUSER", "default", "on", "nopass", "+@all") // as in a new installation
	db.RunCommand(t, "ACL", "SETUSER", "app", "on", ">old-password")
	return func() {
		s.transcript += s.run(t, `vault write -force database/rotate-root/cache
vault write database/static-roles/cache-app db_name=cache username=app rotation_period=24h
vault read database/static-creds/cache-app`)
		db.RunCommand(t, "ACL", "LOAD") // Only the saved users remain.
		check(t, db.Login(engineCredentials(t, s, `V_\S+_CACHE-READER_`)))
		check(t, db.Login(engineCredentials(t, s, "app")))
		if db.Login("app", "old-password") == nil || db.Login("strongroom", "first-password") == nil {
			t.Error("an initial password still works")
		}
	}
}
