package keyshare

import (
	"encoding/base64"
	"os"
	"path/filepath"
	"strings"
	"testing"
)

// A PGP key is sent as it was exported: in binary, armoured with any line ends, or in base64.
func TestPGPKeyFiles(t *testing.T) {
	file := filepath.Join(t.TempDir(), "key")
	binary, armoured := "\x99\x01\x0d\x04key\xff", "-----BEGIN PGP PUBLIC KEY BLOCK-----\n\nmQENBA==\n-----END PGP PUBLIC KEY BLOCK-----"
	encoded := base64.StdEncoding.EncodeToString([]byte(binary))
	for content, want := range map[string]string{
		binary: binary, encoded: binary, "\ufeff" + encoded + "\r\n": binary, armoured: armoured, strings.ReplaceAll(armoured, "\n", "\r") + "\r": armoured,
	} {
		if err := os.WriteFile(file, []byte(content), 0o600); err != nil {
			t.Fatal(err)
		}
		if got, err := PGPKey("@" + file); err != nil || got != base64.StdEncoding.EncodeToString([]byte(want)) {
			t.Errorf("%q is sent as %q, %v", content, got, err)
		}
	}
	if err := os.WriteFile(file, nil, 0o600); err != nil {
		t.Fatal(err)
	}
	if _, err := PGPKey(file); err == nil || !strings.Contains(err.Error(), "is empty") {
		t.Errorf("an empty file: %v", err)
	}
}
