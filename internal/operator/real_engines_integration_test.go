//go:build services

package operator_test

import (
	"errors"
	"fmt"
	"testing"

	corev1 "k8s.io/api/core/v1"

	"github.com/strongroom/strongroom/api/v1beta1"
	"github.com/strongroom/strongroom/test/helpers/pgtest"
	"github.com/strongroom/strongroom/test/helpers/poll"
)

// Users are made, kept while their lease can be renewed, replaced when it cannot, and gone with their resource; a static
// role's password is followed.
func testRealDatabase(t *testing.T, w *world, write func(string, map[string]any)) {
	t.Helper()
	pg := pgtest.New(t)
	pg.Query(t, `CREATE ROLE admin WITH LOGIN SUPERUSER PASSWORD 'admin'; CREATE ROLE app WITH LOGIN PASSWORD 'first'`)
	write("sys/mounts/db", map[string]any{"type": "database"})
	write("db/config/pg", map[string]any{"plugin_name": "postgresql-database-plugin", "connection_url": pg.URL("postgres", ""), "username": "admin", "password": "admin", "allowed_roles": "*"})
	write("db/roles/app", map[string]any{
		"db_name": "pg", "default_ttl": "16s", "max_ttl": "36s", // a busy machine sees the renewal late
		"creation_statements": `CREATE ROLE "{{name}}" WITH LOGIN PASSWORD '{{password}}' VALID UNTIL '{{expiration}}';`,
	})
	write("db/static-roles/app", map[string]any{"db_name": "pg", "username": "app", "rotation_period": "6s"})
	w.apply(t, resource("VaultDynamicSecret", "engines", "user", "{vaultAuthRef: auth, mount: db, path: creds/app, renewalPercent: 50, revoke: true, destination: {name: user, create: true, transformation: {excludeRaw: true}}}"))
	w.apply(t, resource("VaultDynamicSecret", "engines", "static", "{vaultAuthRef: auth, mount: db, path: static-creds/app, allowStaticCreds: true, destination: {name: static, create: true, transformation: {excludeRaw: true, includes: ['^(username|password)$']}}}"))
	// usable waits for a password that is not the former, and with which the database lets its user in.
	usable := func(name, former string) (user, password string) {
		t.Helper()
		w.eventuallyHolds(t, "engines", name, func(secret *corev1.Secret) string {
			user, password = string(secret.Data["username"]), string(secret.Data["password"])
			if password == former {
				return "the password is still the former"
			}
			if err := pg.Login(user, password); err != nil {
				return "the database refuses what the Secret holds"
			}
			return ""
		})
		return user, password
	}
	user, password := usable("user", "")
	vds := &v1beta1.VaultDynamicSecret{}
	w.status(t, vds, "engines", "user", v1beta1.ReasonValid, "credentials of db/creds/app")
	made := vds.Status.LastRenewalTime
	poll.Within(t, limit, func() error {
		w.status(t, vds, "engines", "user", v1beta1.ReasonValid)
		if vds.Status.LastRenewalTime == made {
			return errors.New("the lease is not renewed")
		}
		return nil
	})
	if secret, err := w.secret("engines", "user"); err != nil || string(secret.Data["username"]) != user {
		t.Errorf("a renewal made another user (%v)", err)
	}
	if next, _ := usable("user", password); next == user {
		t.Errorf("after the most that the role allows it is still %s", user)
	}
	_, first := usable("static", "")
	usable("static", first)
	users := func() []string { return pg.Query(t, `SELECT rolname FROM pg_roles WHERE rolname LIKE 'v-%'`) }
	if len(users()) == 0 {
		t.Error("the database has none of the users")
	}
	w.remove(t, &v1beta1.VaultDynamicSecret{}, "engines", "user", "static")
	poll.Within(t, limit, func() error {
		if left := users(); len(left) > 0 {
			return fmt.Errorf("the database still has %v", left)
		}
		return nil
	})
	w.gone(t, "engines", "user")
}
