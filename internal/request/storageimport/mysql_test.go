//go:build services

package storageimport_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/strongroom/strongroom/internal/cluster/active/activetest"
	"github.com/strongroom/strongroom/internal/engine"
	"github.com/strongroom/strongroom/test/helpers/mysqltest"
	"github.com/strongroom/strongroom/test/helpers/vaultdata"
)

// The test recreates the users and passwords that Vault left in MySQL. The imported lease and passwords must work with
// those users.
func TestMySQLOfVault(t *testing.T) {
	old, db := vaultdata.Load(t, "mysql"), mysqltest.New(t)
	user := old.Value(t, "user")
	db.Query(t, fmt.Sprintf("CREATE USER keeper IDENTIFIED BY '%s', app IDENTIFIED BY '%s', '%s'@'127.0.0.%%'; GRANT CREATE USER ON *.* TO keeper", old.Value(t, "root"), old.Value(t, "static"), user))
	db.Query(t, "CREATE USER keeper@'10.%' IDENTIFIED BY 'other', app@'10.%' IDENTIFIED BY 'other'") // same users on another host; rotation must not change their passwords
	const otherHosts = "SELECT authentication_string FROM mysql.user WHERE Host = '10.%' ORDER BY User"
	before := db.Query(t, otherHosts)
	old.Run(t, func(t *testing.T, s *activetest.Server) {
		if report := old.Import(t, s); len(report.Lost) > 0 || !strings.Contains(fmt.Sprint(report.Notes), "GRANT SELECT (User, Host)") {
			t.Errorf("lost %v, notes %v", report.Lost, report.Notes)
		}
		read := func(path string) map[string]any { return activetest.Data(t, s.Must(s.Root, engine.Read, path, "")) }
		details := read("database/config/tls")["connection_details"].(map[string]any)
		if details["tls_server_name"] != "db" || details["tls_skip_verify"] != true || details["tls_ca"] == nil || details["tls_certificate_key"] != nil {
			t.Errorf("connection details %v", details)
		}
		s.Must(s.Root, engine.Update, "database/config/my", fmt.Sprintf(`{"connection_url":%q}`, db.URL())) // the URL differs from the imported one only in its port
		s.Must(s.Root, engine.Update, "sys/leases/renew", fmt.Sprintf(`{"lease_id":%q}`, old.Value(t, "lease")))
		s.Must(s.Root, engine.Update, "sys/leases/revoke", fmt.Sprintf(`{"lease_id":%q,"sync":true}`, old.Value(t, "lease")))
		if hosts := db.Hosts(t, user); len(hosts) > 0 {
			t.Errorf("the user of the imported lease remains on %q", hosts)
		}
		if got := read("database/static-creds/app")["password"]; got != old.Value(t, "static") {
			t.Errorf("the static role has the password %v", got)
		}
		// The role grants this privilege. It applies to new sessions, which rotate-root opens.
		db.Query(t, "GRANT SELECT ON *.* TO keeper WITH GRANT OPTION")
		s.Must(s.Root, engine.Update, "database/rotate-root/my", "")
		s.Must(s.Root, engine.Update, "database/rotate-role/app", "")
		if after := db.Query(t, otherHosts); !slices.Equal(after, before) {
			t.Errorf("the passwords on another host changed from %q to %q", before, after)
		}
		for name, creds := range map[string]map[string]any{"static": read("database/static-creds/app"), "dynamic": read("database/creds/reader")} {
			if err := db.Login(fmt.Sprint(creds["username"]), fmt.Sprint(creds["password"])); err != nil || creds["password"] == old.Value(t, "static") {
				t.Errorf("the %s user has no new password that logs in: %v", name, err)
			}
		}
	})
}
