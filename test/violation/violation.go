// Package violation marks test failures that show a lost write or a stale read.
// They depend on timing, so a second run proves nothing, and `make test` never retries them.
package violation

import (
	"fmt"
	"testing"
)

// Marker begins the message of such a failure. test/runner looks for it.
const Marker = "CONSISTENCY VIOLATION: "

// Errorf is t.Errorf for a failure that must not be retried.
func Errorf(t testing.TB, format string, args ...any) {
	t.Helper()
	t.Error(Marker + fmt.Sprintf(format, args...))
}
