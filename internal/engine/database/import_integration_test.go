//go:build services

package database

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/strongroom/strongroom/internal/engine"
	"github.com/strongroom/strongroom/internal/engine/enginetest"
	"github.com/strongroom/strongroom/internal/engine/mountimport/mountimporttest"
	"github.com/strongroom/strongroom/internal/storage"
	"github.com/strongroom/strongroom/test/helpers/pgtest"
)

func oldStaticWAL(role, password, last string) string {
	return fmt.Sprintf(`{"type":"staticRotationKey","data":{"new_password":%q,"role_name":%[2]q,"username":%[2]q,"last_vault_rotation":%q},"created_at":1}`, password, role, last)
}

// Vault changed the passwords of the users "admin" and "pending", but stopped before storing the new passwords. Vault also missed
// a scheduled rotation for the user "overdue".
func TestImportFinishesRotations(t *testing.T) {
	pg := pgtest.New(t)
	pg.Query(t, `CREATE ROLE admin LOGIN SUPERUSER PASSWORD 'new'; CREATE ROLE pending LOGIN PASSWORD 'new'; CREATE ROLE done LOGIN PASSWORD 'old'; CREATE ROLE overdue LOGIN PASSWORD 'old'`)
	m := &mounted{enginetest.New(t, storage.NewMem(), "database/", Factory, nil), t}
	t.Cleanup(m.Engine.(engine.Closer).Close)
	const last, earlier = "2020-01-02T00:00:00.5Z", "2020-01-01T00:00:00Z"
	const never = `"rotation_period":6000000000000000000,"next_vault_rotation":"2200-01-01T00:00:00Z"`
	lost := mountimporttest.Import(t, m.Mounted, map[string]string{
		"config/pg": fmt.Sprintf(`{"plugin_name":%q,"allowed_roles":["*"],"connection_details":{"connection_url":%q,"username":"admin","password":"old","max_connection_lifetime":300}}`,
			plugin, pg.URL("postgres", "")),
		"static-role/pending": oldStaticRole("pending", "old", last, never),
		"static-role/done":    strings.Replace(oldStaticRole("done", "old", last, never), "{", `{"credential_config":{"password_policy":"p"},`, 1),
		"static-role/copy":    oldStaticRole("done", "older", earlier, never),
		"static-role/overdue": oldStaticRole("overdue", "old", last, `"rotation_schedule":"0 3 29 2 *","next_vault_rotation":"2020-02-29T03:00:00Z"`),
		"wal/1":               oldStaticWAL("pending", "new", last),
		"wal/2":               oldStaticWAL("done", "older", earlier),
		"wal/3":               oldStaticWAL("deleted", "x", last),
		"wal/4":               `{"type":"rotateRootWALKey","data":{"ConnectionName":"pg","UserName":"admin","NewPassword":"new","OldPassword":"old"},"created_at":1}`,
	})
	if len(lost) != 1 || !strings.HasPrefix(lost[0], "static-roles/copy: ") {
		t.Errorf("lost: %q", lost)
	}
	if _, err := m.Work(time.Now().Add(time.Second)); err != nil {
		t.Fatal(err)
	}
	for user, want := range map[string]string{"pending": "new", "done": "old", "overdue": ""} {
		got := fmt.Sprint(m.must(engine.Read, "static-creds/"+user, nil)["password"])
		if err := pg.Login(user, got); err != nil || want != "" && got != want || want == "" && got == "old" {
			t.Errorf("%s has the password %q, want %q; login: %v", user, got, want, err)
		}
	}
	if got := m.must(engine.Read, "config/pg", nil)["connection_details"].(object)["max_connection_lifetime"]; got != "5m0s" {
		t.Errorf("max_connection_lifetime %v", got)
	}
	if got := m.static("done").PasswordPolicy; got != "p" {
		t.Errorf("the password policy of a static role is %q", got)
	}
	m.must(engine.Update, "config/pg", object{"allowed_roles": "pending"})
	m.fails(engine.Read, "static-creds/done", nil, engine.Invalid, "not an allowed role")
}
