//go:build integration

package operator_test

import (
	"testing"

	"github.com/strongroom/strongroom/test/helpers/pgtest"
)

// These subtests of TestWatchedNamespaces need PostgreSQL, MariaDB or OpenLDAP.
// Call them only from subtests that UNTAGGED in the Makefile does not list, or CI never runs them.

func runEngineServiceSubtests(t *testing.T, w *world, r *realServer) {
	t.Run("database", func(t *testing.T) { t.Parallel(); testRealDatabase(t, w, r.writer(t)) })
	t.Run("mariadb", func(t *testing.T) { t.Parallel(); testRealMariaDB(t, w, r.writer(t)) })
	t.Run("ldap", func(t *testing.T) { t.Parallel(); testLDAPRotation(t, w, r) })
	t.Run("manual rotation", func(t *testing.T) { t.Parallel(); testManualRotation(t, w, r) })
}

// runStaticRolesSubtest also mounts db, which stays until t ends.
func runStaticRolesSubtest(t *testing.T, w *world, r *realServer) {
	pg := pgtest.StaticRole(t, "db", r.writer(t))
	t.Run("static roles", func(t *testing.T) { testStaticRolesRestartOnlyOnRotation(t, w, r, pg) })
}

// runOldFinalizersRevokeSubtest needs the mount from runStaticRolesSubtest.
func runOldFinalizersRevokeSubtest(t *testing.T, w *world, r *realServer) {
	t.Run("old finalizers revoke", func(t *testing.T) { testOldFinalizersRevoke(t, w, r) })
}

func runConfigServiceSubtests(t *testing.T, w configWorld) {
	t.Run("the manual", func(t *testing.T) { t.Parallel(); w.testManual(t) })
}
