// Package race keeps slow tests out of the routine runs of the race detector.
package race

import "testing"

// SkipSlow skips a test that takes long with the race detector, and gains little from it: the test sends one request at
// a time, or simulates days. make test runs it without the detector, and make test-release with it.
func SkipSlow(t testing.TB) {
	t.Helper()
	if skipsSlowTests {
		t.Skip("too slow with the race detector; the tag release runs it")
	}
}
