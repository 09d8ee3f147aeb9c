package database

import (
	"fmt"
	"strings"
	"testing"

	"github.com/strongroom/strongroom/internal/engine"
	"github.com/strongroom/strongroom/internal/engine/enginetest"
	"github.com/strongroom/strongroom/internal/engine/mountimport/mountimporttest"
	"github.com/strongroom/strongroom/internal/storage"
)

// The records that these helpers build are shortened copies of the Vault 2.0.1 records in test/helpers/vaultdata/engines.
func oldStaticRole(user, password, last, schedule string) string {
	return fmt.Sprintf(`{"db_name":"pg","credential_type":0,"static_account":{"username":%q,"password":%q,"last_vault_rotation":%q,%s}}`, user, password, last, schedule)
}

// Only one role per username is imported. In MySQL, a skipped role may manage a different account (same username, different host).
func TestImportOfMySQLRolesThatShareAName(t *testing.T) {
	m := &mounted{enginetest.New(t, storage.NewMem(), "database/", Factory, nil), t}
	const period = `"rotation_period":60000000000`
	lost := mountimporttest.Import(t, m.Mounted, map[string]string{
		"config/pg":         `{"plugin_name":"mysql-database-plugin","allowed_roles":["*"],"connection_details":{"connection_url":"admin:secret@tcp(127.0.0.1:1)/"}}`,
		"static-role/near":  oldStaticRole("app", "one", "2020-01-02T00:00:00Z", period),
		"static-role/other": oldStaticRole("app", "two", "2020-01-01T00:00:00Z", period),
	})
	if len(lost) != 1 || !strings.HasPrefix(lost[0], "static-roles/other: ") || !strings.Contains(lost[0], "read the role's credentials on the old server") {
		t.Errorf("lost: %q", lost)
	}
}

// If a database connection cannot be imported, its static roles are still imported, but only those in its allowed_roles.
func TestImportWithoutConnection(t *testing.T) {
	m := &mounted{enginetest.New(t, storage.NewMem(), "database/", Factory, nil), t}
	const last, period = "2020-01-01T00:00:00Z", `"rotation_period":60000000000`
	report := mountimporttest.Report(t, m.Mounted, map[string]string{
		"config/pg":           fmt.Sprintf(`{"plugin_name":%q,"allowed_roles":["allowed"],"connection_details":{"connection_url":"host=/nonexistent"}}`, plugin),
		"static-role/allowed": oldStaticRole("a", "old", last, period),
		"static-role/other":   oldStaticRole("b", "old", last, period),
	})
	if got := m.must(engine.Read, "static-creds/allowed", nil)["password"]; got != "old" || !strings.Contains(fmt.Sprint(report.Dangerous()), "static-roles/allowed") {
		t.Errorf("password %v, report %v", got, report.Lost)
	}
	m.fails(engine.Read, "static-creds/other", nil, engine.Invalid, "unknown role")
}
