package tpm

import (
	"bytes"
	"crypto/sha256"
	"encoding/hex"
	"os"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-tpm/tpm2"

	"github.com/strongroom/strongroom/internal/storage/secret"
)

func TestDocumentedVector(t *testing.T) {
	page, err := os.ReadFile("../../../../docs/format/vectors/seals.txt")
	if err != nil {
		t.Fatal(err)
	}
	_, vector, _ := strings.Cut(string(page), "[tpm]\n")
	vector, _, _ = strings.Cut(vector, "\n\n")
	data, err := hex.DecodeString(strings.Join(strings.Fields(vector), ""))
	if err != nil {
		t.Fatal(err)
	}
	b, err := decodeBlob(data)
	if err != nil {
		t.Fatal(err)
	}
	event := sha256.Sum256([]byte("secure boot"))
	if want := (pcr{7, sha256.Sum256(append(make([]byte, 32), event[:]...))}); !slices.Equal(b.pcrs, []pcr{want}) {
		t.Errorf("PCRs %x, want %x", b.pcrs, want)
	}
	public, err := tpm2.Unmarshal[tpm2.TPMTPublic](b.public)
	if err != nil || !bytes.Equal(public.AuthPolicy.Buffer, policyDigest(b.pcrs)) {
		t.Errorf("the object has another policy: %+v, %v", public, err)
	}
}

func FuzzDecodeBlob(f *testing.F) {
	f.Add(slices.Concat([]byte{1, 0, 1, 'a', 0, 1, 'b', 0, 1, 'c', 7}, make([]byte, 32)))
	f.Fuzz(func(t *testing.T, body []byte) {
		sum := sha256.Sum256(body)
		data := slices.Concat(body, sum[:])
		b, err := decodeBlob(data)
		if err != nil {
			wantError(t, err, secret.ErrOpen, "damaged")
			return
		}
		policyDigest(b.pcrs)
		if again, err := b.encode(); err != nil || !bytes.Equal(again, data) {
			t.Errorf("%x is encoded as %x, %v", data, again, err)
		}
	})
}
