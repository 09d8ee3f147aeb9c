package storageimport_test

import (
	"fmt"
	"maps"
	"math/rand/v2"
	"os"
	"slices"
	"strconv"
	"testing"

	"github.com/strongroom/strongroom/internal/cluster/active/activetest"
	"github.com/strongroom/strongroom/internal/engine"
	"github.com/strongroom/strongroom/internal/request/storageimport"
)

// corruptions are the ways in which the test damages a record.
var corruptions = []func(r *rand.Rand, value []byte) []byte{
	func(r *rand.Rand, v []byte) []byte { return v[:r.IntN(len(v)+1)] },
	func(r *rand.Rand, v []byte) []byte { return append(v, byte(r.Uint32())) },
	func(r *rand.Rand, v []byte) []byte {
		for range 1 + r.IntN(4) {
			if len(v) > 0 {
				v[r.IntN(len(v))] ^= 1 << r.IntN(8)
			}
		}
		return v
	},
	func(*rand.Rand, []byte) []byte { return []byte("{}") },
	func(*rand.Rand, []byte) []byte { return []byte("null") },
	func(*rand.Rand, []byte) []byte { return []byte(`[{"a":-1}]`) },
	func(*rand.Rand, []byte) []byte { return nil },
}

// A malformed record never crashes the import. If the import fails, the snapshot's secret at secret/data/app/config is not
// served. Set MALFORMED=N to try N records instead of a few.
func TestMalformedRecords(t *testing.T) {
	tries, err := strconv.Atoi(os.Getenv("MALFORMED"))
	if err != nil {
		tries = 12
	}
	from := openSnapshot(t)
	plain := map[string][]byte{}
	for key, err := range from.ListKeys("") {
		if err != nil {
			t.Fatal(err)
		}
		if value, err := from.Get(key); err == nil { // skip the seal's records, which the keyring cannot decrypt
			plain[key] = slices.Clone(value)
		}
	}
	keys := slices.Sorted(maps.Keys(plain))
	for seed := range uint64(tries) {
		r := rand.New(rand.NewPCG(seed, 1))
		key := keys[r.IntN(len(keys))]
		value := corruptions[r.IntN(len(corruptions))](r, slices.Clone(plain[key]))
		t.Run(fmt.Sprint(seed), func(t *testing.T) {
			runAtSnapshotTime(t, func(t *testing.T, s *activetest.Server) {
				_, err := s.Session.Import(t.Context(), patchedSnapshot(t, map[string][]byte{key: value}), storageimport.Options{})
				if err == nil {
					return
				}
				t.Logf("%s = %.60q: %v", key, value, err)
				if _, err := s.Do(s.Root, engine.Read, "secret/data/app/config", ""); err == nil {
					t.Errorf("%s = %q: the import was refused, and its mounts are served", key, value)
				}
			})
		})
	}
}
