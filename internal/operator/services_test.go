//go:build services

package operator_test

import (
	"testing"

	"github.com/strongroom/strongroom/test/helpers/pgtest"
)

// TestServices is TestWatchedNamespaces for the parts that need PostgreSQL, MariaDB or OpenLDAP.
func TestServices(t *testing.T) {
	p := newPlane(t)

	t.Run("engines", func(t *testing.T) {
		t.Parallel()
		w, r := newEnginesWorld(t, p)
		t.Run("database", func(t *testing.T) { t.Parallel(); testRealDatabase(t, w, r.writer(t)) })
		t.Run("mariadb", func(t *testing.T) { t.Parallel(); testRealMariaDB(t, w, r.writer(t)) })
		t.Run("ldap", func(t *testing.T) { t.Parallel(); testLDAPRotation(t, w, r) })
		t.Run("manual rotation", func(t *testing.T) { t.Parallel(); testManualRotation(t, w, r) })
	})

	t.Run("manifests that users bring", func(t *testing.T) {
		t.Parallel()
		w, r := newBroughtWorld(t, p)
		pg := pgtest.StaticRole(t, "db", r.writer(t))
		t.Run("static roles", func(t *testing.T) { testStaticRolesRestartOnlyOnRotation(t, w, r, pg) })
		t.Run("old finalizers revoke", func(t *testing.T) { testOldFinalizersRevoke(t, w, r) })
		w.testNothingIsTold(t)
	})

	t.Run("the manual", func(t *testing.T) {
		t.Parallel()
		w := newConfigWorld(t, p)
		w.configs = true
		w.begin(t)
		w.testManual(t)
		w.testNothingIsTold(t)
	})
}
