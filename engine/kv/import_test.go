package kv

import (
	"strings"
	"testing"

	"github.com/strongroom/strongroom/engine/takeover/takeovertest"
)

func TestImportReportsMetadataCAS(t *testing.T) {
	const required = "\x80\x19\x01" // field 400 is true
	m, _ := mountV2(t)
	lost := takeovertest.Import(t, m, map[string]string{"/config": required, "/metadata/1": "\x0a\x01a" + required, "/metadata/2": "\x0a\x01b"})
	if len(lost) != 2 || !strings.Contains(lost[0], "config: imported without metadata_cas_required") || !strings.Contains(lost[1], "metadata/a: imported without metadata_cas_required") {
		t.Errorf("the report: %q", lost)
	}
}
