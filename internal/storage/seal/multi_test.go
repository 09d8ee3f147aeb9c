package seal_test

import (
	"bytes"
	"encoding/json"
	"errors"
	"os"
	"reflect"
	"strings"
	"testing"

	"github.com/strongroom/strongroom/internal/storage/seal"
	"github.com/strongroom/strongroom/internal/storage/secret"
)

// readVector decodes the named block of the format page, and checks that we would write the same JSON.
func readVector(t *testing.T, name string, into any) {
	t.Helper()
	page, err := os.ReadFile("../../../docs/format/vectors/seals.txt")
	_, text, _ := strings.Cut(string(page), "["+name+"]\n")
	text, _, _ = strings.Cut(text, "\n\n")
	var compact bytes.Buffer
	if err := errors.Join(err, json.Unmarshal([]byte(text), into), json.Compact(&compact, []byte(text))); err != nil {
		t.Fatal(err)
	}
	if written, _ := json.Marshal(into); string(written) != compact.String() {
		t.Errorf("%s is written as %s", name, written)
	}
}

func TestVectorOfSeveralSeals(t *testing.T) {
	key := func(b byte) []byte { return bytes.Repeat([]byte{b}, secret.KeySize) }
	var c seal.Config
	var e seal.Enrollment
	var copies []seal.Copy
	readVector(t, "core/seal", &c)
	if readVector(t, "copies", &copies); !reflect.DeepEqual(c.Copies, copies) {
		t.Errorf("core/seal has the copies %v", c.Copies)
	}
	readVector(t, "core/seal-enrollment", &e)
	static, err := seal.NewStatic(seal.StaticKey{ID: "1", Key: key(5)}, nil)
	if err != nil {
		t.Fatal(err)
	}
	byNode, err1 := seal.Key(e.Seals[0].NodeKey).OpenCopy(c.Copies[0])
	byStatic, err2 := static.Unwrap(t.Context(), c.Copies[1].Sealed)
	byShares, err3 := c.UnsealKeyOf(key(3))
	if err := errors.Join(err1, err2, err3); err != nil {
		t.Fatal(err)
	}
	for i, unsealKey := range []seal.Key{byNode, byStatic, byShares} {
		if root, err := unsealKey.Unwrap(t.Context(), c.Wrapped); err != nil || !bytes.Equal(root, key(1)) {
			t.Errorf("copy %d does not lead to the root key: %v", i, err)
		}
	}
}

func TestClosedDeferredSealStartsNothing(t *testing.T) {
	d := seal.NewDeferred("pkcs11", func() (seal.Auto, error) {
		t.Error("the seal was opened after Close")
		return nil, errors.New("opened")
	})
	if err := d.Close(); err != nil {
		t.Fatal(err)
	}
	if _, err := d.Unwrap(t.Context(), nil); !errors.Is(err, seal.ErrUnreachable) {
		t.Errorf("Unwrap after Close: %v", err)
	}
}
