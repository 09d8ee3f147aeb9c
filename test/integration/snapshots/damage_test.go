//go:build integration

package snapshots_test

import (
	"bytes"
	"crypto/sha256"
	"encoding/base64"
	"encoding/json"
	"io"
	"strings"
	"testing"

	"github.com/strongroom/strongroom/internal/cluster/member"
	"github.com/strongroom/strongroom/internal/storage"
	"github.com/strongroom/strongroom/internal/storage/barrier"
	"github.com/strongroom/strongroom/internal/storage/seal"
	archive "github.com/strongroom/strongroom/internal/storage/snapshot"
)

// damage returns the snapshot that a cluster would have taken if one bit had flipped in the record whose key ends in suffix.
func damage(t *testing.T, content string, unsealKeys []string, suffix string) string {
	check := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	meta, stream, err := archive.State(strings.NewReader(content))
	check(err)
	state, err := io.ReadAll(stream)
	check(err)
	var config seal.Config
	store := storage.NewMem()
	_, err = archive.Scan(strings.NewReader(content), func(key string, value []byte) error {
		switch {
		case key == member.SealPath:
			return json.Unmarshal(value, &config)
		case key == barrier.KeyringPath:
			return store.Apply(t.Context(), storage.Batch{Writes: []storage.Write{{Key: key, Value: bytes.Clone(value)}}})
		case strings.HasSuffix(key, suffix):
			state[bytes.Index(state, value)+len(value)-1] ^= 1
		}
		return nil
	})
	check(err)
	end := len(state) - sha256.Size
	sum := sha256.Sum256(state[:end])
	copy(state[end:], sum[:])

	shares := make([][]byte, len(unsealKeys))
	for i, key := range unsealKeys {
		shares[i], err = base64.StdEncoding.DecodeString(key)
		check(err)
	}
	key, err := seal.Combine(shares)
	check(err)
	root, err := seal.Key(key).Unwrap(t.Context(), config.Wrapped)
	check(err)
	b := barrier.New(store)
	check(b.Unseal(t.Context(), root))
	var out strings.Builder
	check(archive.Write(&out, meta, bytes.NewReader(state), func(sums []byte) ([]byte, error) { return b.EncryptFirst(archive.SealPath, sums) }))
	return out.String()
}
