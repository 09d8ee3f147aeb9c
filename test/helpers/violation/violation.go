// Package violation marks test failures that show a lost write or a stale read.
// They depend on timing, so a second run proves nothing, and `make test` never retries them.
package violation

import (
	"fmt"
	"os"
	"strings"
	"testing"
)

// Marker begins the message of such a failure. test/runner looks for it.
const Marker = "CONSISTENCY VIOLATION: "

// Errorf is t.Errorf for a failure that must not be retried.
func Errorf(t testing.TB, format string, args ...any) {
	t.Helper()
	t.Error(Marker + fmt.Sprintf(format, args...))
}

// CheckLog reports a violation if a server's log says that its storage is corrupt.
// Such a node does not restart, which a test would otherwise report as a timeout.
func CheckLog(t testing.TB, path string) {
	t.Helper()
	log, err := os.ReadFile(path)
	if err != nil {
		t.Error(err)
	}
	for line := range strings.Lines(string(log)) {
		if strings.Contains(line, "raftstore: corrupt data") || strings.Contains(line, "sealed segment has no index") {
			Errorf(t, "%s: %s", path, line)
			return
		}
	}
}
