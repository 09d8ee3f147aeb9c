//go:build services

package operator_test

import (
	"fmt"
	"testing"

	corev1 "k8s.io/api/core/v1"

	"github.com/strongroom/strongroom/api/v1beta1"
	"github.com/strongroom/strongroom/test/helpers/mysqltest"
	"github.com/strongroom/strongroom/test/helpers/poll"
)

// The Secret holds a MariaDB user that logs in. The operator replaces it at max_ttl, and drops it with the resource.
func testRealMariaDB(t *testing.T, w *world, write func(string, map[string]any)) {
	t.Helper()
	db := mysqltest.New(t)
	write("sys/mounts/maria", map[string]any{"type": "database"})
	write("maria/config/db", map[string]any{
		"plugin_name": "mysql-database-plugin", "connection_url": db.URL(), "username": mysqltest.Admin, "password": db.Password, "allowed_roles": "app",
	})
	write("maria/roles/app", map[string]any{
		"db_name": "db", "default_ttl": "16s", "max_ttl": "24s",
		"creation_statements": `CREATE USER '{{name}}'@'%' IDENTIFIED BY '{{password}}'; GRANT SELECT ON *.* TO '{{name}}'@'%'`,
	})
	w.apply(t, resource("VaultDynamicSecret", "engines", "maria",
		"{vaultAuthRef: auth, mount: maria, path: creds/app, renewalPercent: 50, revoke: true, destination: {name: maria, create: true}}"))
	user := ""
	for range 2 {
		previous := user
		w.eventuallyHolds(t, "engines", "maria", func(secret *corev1.Secret) string {
			if user = string(secret.Data["username"]); user == previous {
				return "the user is not replaced yet"
			}
			if err := db.Login(user, string(secret.Data["password"])); err != nil {
				return "MariaDB refuses the Secret's user: " + err.Error()
			}
			return ""
		})
	}
	w.remove(t, &v1beta1.VaultDynamicSecret{}, "engines", "maria")
	poll.Within(t, limit, func() error {
		if left := db.Users(t, "v-"); len(left) > 0 {
			return fmt.Errorf("MariaDB still has %v", left)
		}
		return nil
	})
	w.gone(t, "engines", "maria")
}
