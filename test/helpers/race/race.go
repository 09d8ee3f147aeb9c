// Package race keeps slow tests out of the routine runs of the race detector.
package race

import (
	"os"
	"testing"
)

// SkipSlow skips a test that takes long with the race detector, and gains little from it: the test sends one request at
// a time, or simulates days. make test runs it without the detector, and make test-release with it.
func SkipSlow(t testing.TB) {
	t.Helper()
	if os.Getenv("STRONGROOM_RACE") == "quick" { // .ci/race sets it
		t.Skip("too slow with the race detector; set STRONGROOM_RACE=all to run it")
	}
}
