package server

import (
	"runtime/debug"
	"testing"
)

func TestModuleVersion(t *testing.T) {
	const commit = "20260102030405-0123456789ab"
	for module, want := range map[string]string{
		"": sourceVersion, "(devel)": sourceVersion, "v1.2.3": "1.2.3", "v1.2.3+dirty": sourceVersion,
		"v0.0.0-" + commit: sourceVersion + "." + commit, "v1.2.4-0." + commit + "+dirty": sourceVersion + "." + commit,
	} {
		if got := moduleVersion(&debug.BuildInfo{Main: debug.Module{Version: module}}, true); got != want {
			t.Errorf("%q: %s, want %s", module, got, want)
		}
	}
}
