package server

import (
	"maps"
	"os"
	"path/filepath"
	"testing"
)

func TestSettingsHashIgnoresOnlyLayout(t *testing.T) {
	for name, texts := range map[string][3]string{
		"a.hcl":  {`storage "raft" { a = 1, b = ["x"] }`, "# comment\r\nstorage \"raft\" {\r\n a = 1\r\n b = [\"x\"]\r\n}", `storage "raft" { a = 1, b = ["y"] }`},
		"a.json": {`{"s":{"a":1,"b":2,"c":3,"d":4,"e":5}}`, "{\n\"s\": {\"a\":1,\"b\":2,\"c\":3,\"d\":4,\"e\":5}}", `{"s":{"a":1,"b":2,"c":3,"d":4}}`},
	} {
		var hashes []map[string]string
		for _, text := range texts {
			path := filepath.Join(t.TempDir(), name)
			if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
				t.Fatal(err)
			}
			hashes = append(hashes, hashSettings([]string{path}))
		}
		if !maps.Equal(hashes[0], hashes[1]) || maps.Equal(hashes[0], hashes[2]) {
			t.Errorf("%s: %x", name, hashes)
		}
	}
}
