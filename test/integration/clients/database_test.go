//go:build clients

package clients

import (
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/hashicorp/vault/api"

	"github.com/strongroom/strongroom/test/helpers/cluster"
	"github.com/strongroom/strongroom/test/helpers/pgtest"
	"github.com/strongroom/strongroom/test/helpers/poll"
)

// A day of a database by the Go client, against a real PostgreSQL.
func TestGoClientDatabase(t *testing.T) {
	t.Parallel()
	pg := pgtest.New(t)
	pg.Query(t, `CREATE ROLE keeper WITH LOGIN CREATEROLE PASSWORD 'keeper-Password-1'; CREATE ROLE app WITH LOGIN PASSWORD 'first'; CREATE TABLE things (id int); GRANT SELECT ON things TO keeper WITH GRANT OPTION`)
	s := startDev(t)
	root := s.client(t, "root")
	if err := root.Sys().Mount("database", &api.MountInput{Type: "database"}); err != nil {
		t.Fatal(err)
	}
	log := filepath.Join(s.home, "audit.log")
	if err := root.Sys().EnableAuditWithOptions("file", &api.EnableAuditOptions{Type: "file", Options: map[string]string{"file_path": log}}); err != nil {
		t.Fatal(err)
	}
	write := func(path string, data map[string]any) {
		t.Helper()
		if _, err := root.Logical().Write(path, data); err != nil {
			t.Fatal(err)
		}
	}
	config := map[string]any{"plugin_name": "postgresql-database-plugin", "connection_url": pg.URL("postgres", ""), "username": "keeper", "password": "keeper-Password-1", "allowed_roles": []string{"reader", "app", "short"}}
	_, err := root.Logical().Write("database/config/pg", map[string]any{"plugin_name": "oracle-database-plugin", "connection_url": "x"})
	refused(t, err, 400, `plugin_name "oracle-database-plugin" is not one of the built-in plugins (mysql-aurora-database-plugin, `)
	write("database/config/pg", config)
	write("database/roles/reader", map[string]any{"db_name": "pg", "default_ttl": "1h", "max_ttl": "24h",
		"creation_statements": []string{`CREATE ROLE "{{name}}" WITH LOGIN PASSWORD '{{password}}' VALID UNTIL '{{expiration}}'`, `GRANT SELECT ON things TO "{{name}}"`}})
	for path, want := range map[string]string{"database/config": "[pg]", "database/roles": "[reader]"} {
		if got := must[*api.Secret](t)(root.Logical().List(path)); fmt.Sprint(got.Data["keys"]) != want {
			t.Errorf("%s: %v", path, got.Data)
		}
	}

	lent := must[*api.Secret](t)(root.Logical().Read("database/creds/reader"))
	name, password := lent.Data["username"].(string), lent.Data["password"].(string)
	if !strings.HasPrefix(lent.LeaseID, "database/creds/reader/") || lent.LeaseDuration != 3600 || !lent.Renewable || pg.Login(name, password) != nil {
		t.Errorf("lent %s for %d: %v", lent.LeaseID, lent.LeaseDuration, pg.Login(name, password))
	}
	renewed := must[*api.Secret](t)(root.Sys().Renew(lent.LeaseID, 7200))
	until := pg.Query(t, `SELECT rolvaliduntil > now() + interval '2 hours' AND rolvaliduntil < now() + interval '2 hours 10 seconds' FROM pg_roles WHERE rolname = '`+name+`'`)
	if renewed.LeaseDuration != 7200 || fmt.Sprint(until) != "[t]" {
		t.Errorf("renewed for %d, in the database %v", renewed.LeaseDuration, until)
	}
	if err := root.Sys().Revoke(lent.LeaseID); err != nil {
		t.Fatal(err)
	}
	gone(t, pg)
	// A program that is run with a lent user has both halves of it, and the user goes when the program does.
	s.runSteps(t, []step{{
		run: `VAULT_TOKEN=root vault run -env=PGUSER=database/creds/reader#username -env=PGPASSWORD=database/creds/reader#password -- ` +
			`sh -c 'psql "$0" -Atc "SELECT count(*) FROM things"; kill -TERM $$' 'host=` + pg.Host + ` port=` + strconv.Itoa(pg.Port) + ` dbname=postgres'`,
		code: 143, stdout: "0\n",
	}})
	gone(t, pg)

	write("database/roles/short", map[string]any{"db_name": "pg", "default_ttl": "15s", "max_ttl": "1h",
		"creation_statements": []string{`CREATE ROLE "{{name}}" WITH LOGIN PASSWORD '{{password}}' VALID UNTIL '{{expiration}}'`}})
	agentRenews(t, s, root, "database/creds/short")
	gone(t, pg)

	write("database/static-roles/app", map[string]any{"db_name": "pg", "username": "app", "rotation_period": 3600})
	first := must[*api.Secret](t)(root.Logical().Read("database/static-creds/app")).Data
	write("database/rotate-role/app", nil)
	second := must[*api.Secret](t)(root.Logical().Read("database/static-creds/app")).Data
	if first["password"] == second["password"] || pg.Login("app", second["password"].(string)) != nil || second["rotation_period"] != json.Number("3600") || second["username"] != "app" {
		t.Error("the password of the static role was not changed to what is shown")
	}
	if _, err := time.Parse(time.RFC3339Nano, second["last_vault_rotation"].(string)); err != nil {
		t.Error(err)
	}
	write("database/rotate-root/pg", nil)
	if pg.Login("keeper", "keeper-Password-1") == nil {
		t.Error("the connection's own password was not changed")
	}
	write("database/reset/pg", nil)

	// What is lent goes with the mount, though its data must last so long.
	must[*api.Secret](t)(root.Logical().Read("database/creds/reader"))
	if err := root.Sys().Unmount("database"); err != nil {
		t.Fatal(err)
	}
	gone(t, pg)
	logs := string(must[[]byte](t)(os.ReadFile(log))) + s.output()
	hidesConnection(t, logs, pg.Port, "keeper-Password-1", password, second["password"].(string), "postgresql://")
}

// hidesConnection reports each line of logs that shows the port or a secret.
func hidesConnection(t *testing.T, logs string, port int, secrets ...string) {
	t.Helper()
	for line := range strings.Lines(logs) {
		if showsPort(line, port) {
			t.Errorf("a log shows the port %d: %s", port, line)
		}
		for _, secret := range secrets {
			if strings.Contains(line, secret) {
				t.Errorf("a log shows %q: %s", secret, line)
			}
		}
	}
}

// showsPort reports whether text contains port as a number of its own.
// Hashes, IDs and timestamps often contain the same five digits by chance.
func showsPort(text string, port int) bool {
	return regexp.MustCompile(fmt.Sprintf(`(^|[^0-9a-f.])%d($|[^0-9a-f])`, port)).MatchString(text)
}

func TestShowsPort(t *testing.T) {
	t.Parallel()
	for text, want := range map[string]bool{
		`46705`: true,
		`dial tcp 127.0.0.1:46705: connection refused`: true,
		`keeper@127.0.0.1:46705/postgres`:              true,
		`127.0.0.1%3A46705`:                            true,
		`port=46705 dbname=postgres`:                   true,
		`{"port":46705}`:                               true,
		`"port:\n46705"`:                               true,
		`"hmac-sha256:46705f9a"`:                       false,
		`"hmac-sha256:c6a46705"`:                       false,
		`"hmac-sha256:c46705e9"`:                       false,
		`"61abfe93-8707-4105-8f5a-46705dd47015"`:       false,
		`"2026-01-02T03:04:05.234670516Z"`:             false,
		`"2026-01-02T03:04:05.46705Z"`:                 false,
	} {
		if got := showsPort(text, 46705); got != want {
			t.Errorf("%s: got %v, want %v", text, got, want)
		}
	}
}

// gone waits until no user is left that was lent.
func gone(t *testing.T, pg *pgtest.Cluster) {
	t.Helper()
	poll.Within(t, 20*time.Second, func() error {
		if left := pg.Query(t, `SELECT rolname FROM pg_roles WHERE rolname LIKE 'v-%'`); len(left) > 0 {
			return fmt.Errorf("left are %v", left)
		}
		return nil
	})
}

// The active node is killed while passwords change: within seconds the next one shows
// those that work, changes them again at their time, and takes back what was lent.
func TestDatabaseFailover(t *testing.T) {
	t.Parallel()
	const users = 8
	pg := pgtest.New(t)
	for i := range users {
		pg.Query(t, fmt.Sprintf(`CREATE ROLE app%d WITH LOGIN PASSWORD 'first'`, i))
	}
	c := cluster.NewReady(t, 3)
	leader := must[*cluster.Node](t)(c.Leader(t.Context()))
	client := must[*api.Client](t)(leader.Client(c.Keys.Root))
	if err := client.Sys().Mount("database", &api.MountInput{Type: "database"}); err != nil {
		t.Fatal(err)
	}
	write := func(path string, data map[string]any) {
		t.Helper()
		if _, err := client.Logical().Write(path, data); err != nil {
			t.Fatal(err)
		}
	}
	write("database/config/pg", map[string]any{"plugin_name": "postgresql-database-plugin", "connection_url": pg.URL("postgres", ""), "username": "postgres", "password": pg.Password, "allowed_roles": "*"})
	write("database/roles/short", map[string]any{"db_name": "pg", "default_ttl": "8s", "creation_statements": `CREATE ROLE "{{name}}" WITH LOGIN PASSWORD '{{password}}'`})
	for i := range users {
		write(fmt.Sprintf("database/static-roles/app%d", i), map[string]any{"db_name": "pg", "username": fmt.Sprintf("app%d", i), "rotation_period": 5})
	}
	must[*api.Secret](t)(client.Logical().Read("database/creds/short"))
	var busy sync.WaitGroup
	var rotated atomic.Int64
	for i := range users {
		busy.Go(func() {
			for {
				if _, err := client.Logical().Write(fmt.Sprintf("database/rotate-role/app%d", i), nil); err != nil {
					return // the node is gone
				}
				rotated.Add(1)
			}
		})
	}
	poll.Within(t, 20*time.Second, func() error {
		if n := rotated.Load(); n < 10*users {
			return fmt.Errorf("%d passwords were changed", n)
		}
		return nil
	})
	leader.Kill()
	busy.Wait()
	next := must[*cluster.Node](t)(c.Leader(t.Context()))
	client = must[*api.Client](t)(next.Client(c.Keys.Root))
	shown := func(i int) (map[string]any, error) {
		got, err := client.Logical().Read(fmt.Sprintf("database/static-creds/app%d", i))
		if err != nil {
			return nil, err
		}
		return got.Data, pg.Login(fmt.Sprintf("app%d", i), got.Data["password"].(string))
	}
	first := make([]map[string]any, users)
	for i := range users {
		poll.Within(t, poll.Timeout, func() (err error) { first[i], err = shown(i); return err })
	}
	for i := range users {
		poll.Within(t, 20*time.Second, func() error {
			now, err := shown(i)
			if err == nil && now["last_vault_rotation"] == first[i]["last_vault_rotation"] {
				err = fmt.Errorf("the password of app%d is not changed any more", i)
			}
			return err
		})
	}
	gone(t, pg)
}
