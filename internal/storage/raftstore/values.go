package raftstore

import "github.com/strongroom/strongroom/internal/storage"

// values caches small, repeatedly read values, because a Pebble lookup takes up to a third of a request's CPU time.
// They stay encrypted. A cached value is used only while its key has the same version, which implies the same value.
type values struct{ cache *storage.Cache[[]byte] }

// The cache holds up to 2*valueLimit values of at most valueSize bytes.
const (
	valueLimit = 4096
	valueSize  = 1 << 10
)

func newValues() values { return values{storage.NewCache[[]byte](valueLimit)} }

// cacheValue caches a copy of value, which is valid only during the call.
func (v values) cacheValue(key string, version uint64, value []byte) {
	if len(value) <= valueSize {
		v.cache.Keep(key, version, append(make([]byte, 0, len(value)), value...))
	}
}

// cacheOverwritten caches the values that batch read and then overwrote, because the next update will read them again.
func (v values) cacheOverwritten(batch storage.Batch, version uint64) {
	for _, w := range batch.Writes {
		if !w.Delete && !moves(batch.Checks, w) {
			v.cacheValue(w.Key, version, w.Value)
		}
	}
}

// read returns the entry of key, which has version 0 if the key does not exist. The caller owns its value.
func (s *state) read(key string) (e storage.Entry, err error) {
	version, seq, seenBefore := s.known.peek(key)
	if seenBefore {
		if version == 0 {
			return e, nil
		}
		if value, ok := s.values.cache.Peek(key, version); ok {
			return storage.Entry{Value: append(make([]byte, 0, len(value)), value...), Version: version}, nil
		}
	}

	err = s.get(key, func(version uint64, value []byte) {
		if !seenBefore {
			s.known.offer(key, version, seq)
		}
		if version == 0 {
			return
		}

		e = storage.Entry{Value: append(make([]byte, 0, len(value)), value...), Version: version}
		if seenBefore { // do not cache a value that is read only once
			s.values.cacheValue(key, version, value)
		}
	})
	return e, err
}
