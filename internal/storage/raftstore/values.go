package raftstore

import "github.com/strongroom/strongroom/internal/storage"

// values caches small values that are read repeatedly, with their versions, because a
// search of Pebble takes up to a third of a request's processor time. Cached values are
// encrypted as in the state. One is used only if the key still has its version, and
// equal versions mean equal values.
type values struct{ kept *storage.Cache[[]byte] }

// At most valueLimit to twice as many values of valueSize bytes are kept.
const (
	valueLimit = 4096
	valueSize  = 1 << 10
)

func newValues() values { return values{storage.NewCache[[]byte](valueLimit)} }

// keep remembers a value, which is valid during the call only.
func (v values) keep(key string, version uint64, value []byte) {
	if len(value) <= valueSize {
		v.kept.Keep(key, version, append(make([]byte, 0, len(value)), value...))
	}
}

// replaced keeps the new values of keys that batch has read and replaced at version. The next change reads them again.
func (v values) replaced(batch storage.Batch, version uint64) {
	for _, w := range batch.Writes {
		if !w.Delete && !moves(batch.Checks, w) {
			v.keep(w.Key, version, w.Value)
		}
	}
}

// read returns the entry of key. The caller owns its value.
func (s *state) read(key string) (e storage.Entry, err error) {
	version, seq, again := s.known.peek(key)
	if again {
		if version == 0 {
			return e, nil
		}
		if value, ok := s.values.kept.Peek(key, version); ok {
			return storage.Entry{Value: append(make([]byte, 0, len(value)), value...), Version: version}, nil
		}
	}
	err = s.get(key, func(version uint64, value []byte) {
		if !again {
			s.known.offer(key, version, seq)
		}
		if version != 0 {
			e = storage.Entry{Value: append(make([]byte, 0, len(value)), value...), Version: version}
			if again { // the value of a key that is read once is not worth it
				s.values.keep(key, version, value)
			}
		}
	})
	return e, err
}
