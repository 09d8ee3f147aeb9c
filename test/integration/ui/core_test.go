//go:build integration

package ui_test

import "testing"

// TestWalkthroughAndGuards runs the steps in browser/core.mjs.
func TestWalkthroughAndGuards(t *testing.T) {
	b := newBrowser(t)
	services := startCommonServices(t).setting(t).variable(t)

	for part, nodes := range map[string]int{"walkthrough": 3, "guards": 1} {
		t.Run(part, func(t *testing.T) {
			t.Parallel()
			b.runPart(t, "core.mjs", part, newCluster(t, nodes, withAuditLog(t)), services)
		})
	}
}
