package storageimport

import (
	"encoding/json"
	"testing"
)

func TestMountKeepsTrimmingAndGenericType(t *testing.T) {
	var m oldMount
	if err := json.Unmarshal([]byte(`{"path":"a/","type":"generic","config":{"trim_request_trailing_slashes":true}}`), &m); err != nil {
		t.Fatal(err)
	}
	if e := m.entry(); !e.Config.TrimTrailingSlashes || !e.Generic || e.Type != "kv" || len(m.Config.unknown) > 0 {
		t.Errorf("imported as %+v, with unknown settings %v", e, m.Config.unknown)
	}
}
