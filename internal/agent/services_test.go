//go:build integration

package agent_test

import "testing"

// runServiceSubtests runs the subtests of TestAgent that need PostgreSQL or OpenLDAP.
func runServiceSubtests(t *testing.T, w *testEnv) {
	t.Run("a file follows a static role", func(t *testing.T) { testStaticRole(t, w) })
	t.Run("a file follows a static LDAP role", func(t *testing.T) { testStaticLDAPRole(t, w) })
}
