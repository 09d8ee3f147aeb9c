package sealconfig

import (
	"bytes"
	"encoding/base64"
	"encoding/hex"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/strongroom/strongroom/internal/storage/seal"
	"github.com/strongroom/strongroom/internal/storage/secret"
)

func TestStaticSealNoticesThatItsFileChanged(t *testing.T) {
	path, key := filepath.Join(t.TempDir(), "unseal.key"), secret.NewKey()
	write := func(key []byte) {
		if err := os.WriteFile(path, key, 0o600); err != nil {
			t.Fatal(err)
		}
	}
	write(key)
	auto, err := openStatic(map[string]string{"current_key_id": "one", "current_key": "file://" + path})
	if err != nil {
		t.Fatal(err)
	}
	wrapped, err := auto.Wrap(t.Context(), secret.NewKey())
	if err != nil {
		t.Fatal(err)
	}
	want := func(problem string) {
		t.Helper()
		err := auto.(seal.Checker).Check(t.Context())
		if seal.Problem(err) != problem || err != nil && !strings.Contains(err.Error(), "before this node restarts") {
			t.Errorf("%v, want the problem %q", err, problem)
		}
		if _, err := auto.Unwrap(t.Context(), wrapped); err != nil {
			t.Errorf("the key in memory stopped working: %v", err)
		}
	}
	want("")
	os.Remove(path)
	want("key missing")
	write(secret.NewKey())
	want("wrong key")
	write(key)
	want("")
}

// Every documented form of a static key is the same key.
func TestStaticKeyForms(t *testing.T) {
	key := []byte("0123456789abcdef0123456789abcde\xff")
	write(t, map[string]string{"raw": string(key), "base64": base64.StdEncoding.EncodeToString(key) + "\n", "hex": hex.EncodeToString(key) + "\n",
		"windows": "\xff\xfe" + strings.Join(strings.Split(hex.EncodeToString(key)+"\r\n", ""), "\x00") + "\x00"})
	t.Setenv("STRONGROOM_TEST_KEY", base64.StdEncoding.EncodeToString(key))
	for _, source := range []string{"file://raw", "file://base64", "file://hex", "file://windows", "env://STRONGROOM_TEST_KEY", base64.StdEncoding.EncodeToString(key), hex.EncodeToString(key)} {
		k, err := staticKey(map[string]string{"current_key_id": "a", "current_key": source}, "current")
		if err != nil || !bytes.Equal(k.Key, key) || k.ID != "a" {
			t.Errorf("%s: %v", source[:8], err)
		}
	}
}
