package raftstore

import (
	"github.com/cockroachdb/pebble/v2"
)

// absence looks up keys that probably do not exist, such as those of new tokens.
//
// For each key, Pebble's Get opens a file in every level, and reads a block of the last level without checking its Bloom filter.
// One iterator keeps the files open for a whole batch, and checks every filter (go run ./test/bench -costs -only token).
// The iterator reads a point-in-time view, so the caller must reset it before the state changes.
type absence struct {
	it  *pebble.Iterator // nil: none is open
	key []byte
}

// version is like s.version, but faster for a missing key.
func (a *absence) version(s *state, key string) (uint64, error) {
	return s.known.get(key, func() (uint64, error) {
		if a.it == nil {
			it, err := s.db.NewIter(&pebble.IterOptions{UseL6Filters: true})
			if err != nil {
				return 0, err
			}
			a.it = it
		}

		a.key = s.place.Load().append(a.key[:0], key)
		if found := a.it.SeekPrefixGE(a.key); !found { // the prefix is the whole key
			return 0, a.it.Error()
		}
		return s.load(key)
	})
}

func (a *absence) reset() {
	if a.it != nil {
		_ = a.it.Close() // version already returned the error
		a.it = nil
	}
}
