package raftstore

import (
	"bytes"
	"fmt"
	"testing"

	"github.com/cockroachdb/pebble/v2"
	"github.com/cockroachdb/pebble/v2/vfs"
	"github.com/hashicorp/go-hclog"

	"github.com/strongroom/strongroom/test/helpers/race"
)

// Pebble counts its memtables as part of the cache. Once they have their full size, the cache must still hold what is read.
func TestTheCacheHoldsWhatIsRead(t *testing.T) {
	race.SkipSlow(t)
	s, err := openState(vfs.NewMem(), "", "state", false, hclog.NewNullLogger())
	if err != nil {
		t.Fatal(err)
	}
	defer s.release()
	value := bytes.Repeat([]byte("value"), 200)
	for i := range 4 * memtableSize / len(value) {
		if err := s.db.Set(fmt.Appendf(nil, "key-%d", i), value, pebble.NoSync); err != nil {
			t.Fatal(err)
		}
	}
	if err := s.db.Compact(t.Context(), []byte("key"), []byte("kez"), false); err != nil { // it moves no blocks later
		t.Fatal(err)
	}
	read := func() {
		for i := range 100 {
			got, closer, err := s.db.Get(fmt.Appendf(nil, "key-%d", 37*i))
			if err != nil || !bytes.Equal(got, value) {
				t.Fatal(err)
			}
			if err := closer.Close(); err != nil {
				t.Fatal(err)
			}
		}
	}
	misses := func() int64 { return s.db.Metrics().BlockCache.Misses }
	read()
	before := misses()
	read()
	if more := misses() - before; more > 0 {
		t.Errorf("%d blocks were read from the disk again", more)
	}
}
