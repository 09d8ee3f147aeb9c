//go:build services

package ldap_test

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/strongroom/strongroom/internal/cluster/active/activetest"
	"github.com/strongroom/strongroom/internal/engine"
	"github.com/strongroom/strongroom/internal/engine/enginetest"
	"github.com/strongroom/strongroom/internal/engine/ldap"
	"github.com/strongroom/strongroom/internal/engine/mountimport/mountimporttest"
	"github.com/strongroom/strongroom/internal/storage"
	"github.com/strongroom/strongroom/test/helpers/ldaptest"
	"github.com/strongroom/strongroom/test/helpers/vaultdata"
)

// The test data comes from Vault 2.0.1. That server had rotated bindpass, and was still rotating the role named "pending".
func TestImportFromVault(t *testing.T) {
	old, dir := vaultdata.Load(t, "ldap"), ldaptest.New(t)
	dir.AddManager(t)
	dir.Set(t, ldaptest.Manager, "userPassword", old.Value(t, "bindpass"))
	dir.AddPerson(t, "pending", "Pending", nil)
	s := activetest.StartWith(t, vaultdata.Types())
	defer s.Session.Close()
	report := old.Import(t, s)
	s.Must(s.Root, engine.Update, "ldap/config", fmt.Sprintf(`{"url":%q}`, dir.URL))
	for _, want := range []string{"ldap/role/temporary", "ldap/library/pool", "sys/leases/lookup/ldap/creds/temporary/", "sys/leases/lookup/ldap/library/pool/check-out/", "mainframe/config"} {
		losses := report.Lost
		if !strings.HasPrefix(want, "ldap/") {
			losses = report.Dangerous()
		}
		if !strings.Contains(fmt.Sprint(losses), want) {
			t.Errorf("%s is not reported: %v", want, losses)
		}
	}
	if len(report.Lost) != 6 { // mainframe/config twice
		t.Errorf("lost: %v", report.Lost)
	}
	read := func(path string) map[string]any { return activetest.Data(t, s.Must(s.Root, engine.Read, path, "")) }
	for _, c := range [][3]string{
		{"ldap/static-cred/ada", "password", old.Value(t, "password")}, {"ldap/static-cred/ada", "last_password", old.Value(t, "last_password")},
		{"ldap/static-cred/team/bob", "password", ""}, {"ldap/config", "request_timeout", "20"}, {"ldap/config", "password_policy", "digits"},
		{"openldap/config", "schema", "ad"}, {"openldap/config", "length", "20"}, {"openldap/config", "upndomain", "example.com"},
	} {
		if got := fmt.Sprint(read(c[0])[c[1]]); got != c[2] {
			t.Errorf("%s: %s is %q, want %q", c[0], c[1], got, c[2])
		}
	}
	s.Fails(engine.Invalid, "already managed", s.Root, engine.Update, "ldap/static-role/again", `{"username":"x","dn":"uid=ada,`+ldaptest.People+`","rotation_period":"1h"}`)
	s.Must(s.Root, engine.Update, "ldap/rotate-root", "")
	for name, uid := range map[string]string{"ada": "ada", "team/bob": "bob", "pending": "pending"} {
		s.Must(s.Root, engine.Update, "ldap/rotate-role/"+name, "")
		got := read("ldap/static-cred/" + name)
		if err := dir.Login("uid="+uid+","+ldaptest.People, fmt.Sprint(got["password"])); err != nil {
			t.Errorf("%s: %v", name, err)
		}
		// The background worker may already have finished the rotation that Vault started.
		if name == "pending" && got["password"] != old.Value(t, "pending") && got["last_password"] != old.Value(t, "pending") {
			t.Errorf("Vault's pending password was not used: %v", got)
		}
	}
}

func TestImportOfOddRecords(t *testing.T) {
	dir := ldaptest.New(t)
	dir.AddManager(t)
	account := func(username, dn, password, last, more string) string {
		return fmt.Sprintf(`{"static_account":{"username":%q,"dn":%q,"password":%q,"last_vault_rotation":%q,"rotation_period":3600000000000%s}}`, username, dn, password, last, more)
	}
	const earlier, last, never = "2020-01-01T00:00:00Z", "2020-01-02T00:00:00Z", `,"next_vault_rotation":"2200-01-01T00:00:00Z"`
	m := enginetest.New(t, storage.NewMem(), "ldap/", ldap.Factory, nil)
	lost := mountimporttest.Import(t, m, map[string]string{
		"config": fmt.Sprintf(`{"LDAP":{"url":%q,"certificate":%q,"binddn":%q,"bindpass":%q,"userdn":%q,"userattr":"uid"},"rotation_period":60}`,
			dir.URL, dir.CA, ldaptest.Manager, ldaptest.Password("manager"), ldaptest.People),
		"static-role/overdue": account("ada", "", "old", last, ""),
		"static-role/done":    account("bob", "", ldaptest.Password("bob"), last, never),
		"static-role/copy":    account("BOB", "", "older", earlier, never),
		"static-role/self":    account("manager", ldaptest.Manager, "p", last, ""),
		"static-role/own":     account("eve", "", "p", last, `,"self_managed":true`),
		"wal/1":               `{"data":{"role_name":"done","username":"bob","new_password":"stale","last_vault_rotation":"` + earlier + `"},"created_at":1}`,
	})
	var paths []string
	for _, line := range lost {
		path, _, _ := strings.Cut(line, ":")
		paths = append(paths, path)
	}
	if got := strings.Join(paths, " "); got != "config config static-role/copy static-role/own static-role/self" {
		t.Errorf("lost: %q", lost)
	}
	if n, err := m.Work(time.Now()); n != 1 || err != nil {
		t.Errorf("%d rotations, %v", n, err)
	}
	for name, uid := range map[string]string{"overdue": "ada", "done": "bob"} {
		resp, err := m.Do(engine.Read, "static-cred/"+name, nil)
		if err == nil {
			err = dir.Login("uid="+uid+","+ldaptest.People, resp.Data.(ldap.StaticCredentials).Password)
		}
		if err != nil {
			t.Errorf("%s: %v", name, err)
		}
	}
}

// The import must handle two things that Vault allows. An LDAP URL may contain a DN, which Vault ignores. Two roles may manage
// the same entry, if one role finds the entry by username and the other by dn.
func TestImportedMountKeepsRotating(t *testing.T) {
	dir := ldaptest.New(t)
	dir.AddManager(t)
	const dn, role = "uid=ada," + ldaptest.People, `{"static_account":{"username":%q,"dn":%q,"password":"old","rotation_period":3600000000000}}`
	m := enginetest.New(t, storage.NewMem(), "ldap/", ldap.Factory, nil)
	if lost := mountimporttest.Import(t, m, map[string]string{
		"config": fmt.Sprintf(`{"LDAP":{"url":"%s/dc=example?uid,%[1]s/dc=example,dc=com","binddn":%q,"bindpass":%q,"userdn":%q,"userattr":"uid"}}`,
			dir.URL, ldaptest.Manager, ldaptest.Password("manager"), ldaptest.People),
		"static-role/by-name": fmt.Sprintf(role, "ada", ""),
		"static-role/by-dn":   fmt.Sprintf(role, "other", dn),
	}); len(lost) != 0 {
		t.Errorf("lost: %q", lost)
	}
	if _, err := m.Do(engine.Update, "rotate-role/by-name", nil); err == nil || !strings.Contains(err.Error(), `"by-dn"`) {
		t.Errorf("the second role of the entry: %v", err)
	}
	if _, err := m.Do(engine.Update, "rotate-role/by-dn", nil); err != nil {
		t.Fatal(err)
	}
	resp, err := m.Do(engine.Read, "static-cred/by-dn", nil)
	if err == nil {
		err = dir.Login(dn, resp.Data.(ldap.StaticCredentials).Password)
	}
	if err != nil {
		t.Error(err)
	}
}
