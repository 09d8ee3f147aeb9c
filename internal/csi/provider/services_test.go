//go:build integration

package provider

import "testing"

// runServiceSubtests runs the subtest of TestProvider that needs PostgreSQL.
func runServiceSubtests(t *testing.T, w *testEnv) {
	t.Run("a static role", func(t *testing.T) { testStaticRole(t, w) })
}
