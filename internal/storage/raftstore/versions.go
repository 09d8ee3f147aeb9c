package raftstore

import (
	"hash/maphash"
	"maps"
	"math"
	"sync"
	"sync/atomic"

	"github.com/strongroom/strongroom/internal/storage"
)

// versions remembers the versions of keys that were asked for, so that whoever
// caches what a key holds finds it confirmed without a search of Pebble: with
// it a KV read costs about a third less CPU (BenchmarkKVRead). Absent keys are
// remembered as version 0.
type versions struct {
	seed   maphash.Seed
	shards [16]versionShard
	// hot holds copies from the shards, by the hash of their keys, for reading without a lock.
	// A slot is written only under the lock of its shard, and emptied before its key changes.
	hot [16 * 256]atomic.Pointer[storage.Check]
}

type versionShard struct {
	mu  sync.RWMutex
	m   map[string]uint64
	seq uint64 // grows when a change of one of its keys begins and ends
}

// versionLimit is the most keys a shard remembers; it begins anew beyond.
const versionLimit = 4096

func newVersions() *versions {
	v := &versions{seed: maphash.MakeSeed()}
	for i := range v.shards {
		v.shards[i].m = map[string]uint64{}
	}
	return v
}

// place returns the shard of key, and its slot in hot.
func (v *versions) place(key string) (*versionShard, *atomic.Pointer[storage.Check]) {
	slot := maphash.String(v.seed, key) % uint64(len(v.hot))
	return &v.shards[slot%uint64(len(v.shards))], &v.hot[slot]
}

// quick returns the version of key if that takes no lock. Every request asks for a dozen keys that all others
// ask for too, and cores would contend for their locks.
func (v *versions) quick(key string) (uint64, bool) {
	_, slot := v.place(key)
	if known := slot.Load(); known != nil && known.Key == key {
		return known.Version, true
	}
	return 0, false
}

// These stand for the version of a key while a change of it is committed: only the
// state itself says then which one it is. Raft's indexes never get that far.
const (
	changing  = math.MaxUint64 - iota // of a key that is remembered
	appearing                         // of one that is not
)

// get returns the version of key, by load if it is not remembered. load runs
// under the shard's lock, so that what it found is remembered before a change of key
// begins, or not at all.
func (v *versions) get(key string, load func() (uint64, error)) (uint64, error) {
	if version, ok := v.quick(key); ok {
		return version, nil
	}
	s, slot := v.place(key)
	s.mu.RLock()
	version, ok := s.m[key]
	if ok && version < appearing {
		slot.Store(&storage.Check{Key: key, Version: version})
	}
	s.mu.RUnlock()
	if !ok {
		s.mu.Lock()
		defer s.mu.Unlock()
		if version, ok = s.m[key]; !ok {
			return s.remember(key, load)
		}
	}
	if version >= appearing {
		return load()
	}
	return version, nil
}

// peek returns the version of key if it is remembered; ok is false also while it changes.
// seq is for offer.
func (v *versions) peek(key string) (version, seq uint64, ok bool) {
	s, _ := v.place(key)
	s.mu.RLock()
	defer s.mu.RUnlock()
	version, ok = s.m[key]
	return version, s.seq, ok && version < appearing
}

// offer remembers the version of key that was found after peek returned seq, unless it
// may have changed since. A transaction's reads are compared soon: by itself, or by the
// state machine.
func (v *versions) offer(key string, version, seq uint64) {
	s, _ := v.place(key)
	s.mu.Lock()
	defer s.mu.Unlock()
	if _, known := s.m[key]; s.seq == seq && !known {
		s.put(key, version)
	}
}

// remember loads the version of key, for the next who ask. s.mu is held.
func (s *versionShard) remember(key string, load func() (uint64, error)) (uint64, error) {
	version, err := load()
	if err != nil {
		return 0, err
	}
	s.put(key, version)
	return version, nil
}

func (s *versionShard) put(key string, version uint64) {
	if len(s.m) >= versionLimit {
		maps.DeleteFunc(s.m, func(_ string, version uint64) bool { return version < appearing })
	}
	s.m[key] = version
}

// change commits what gives keys these versions, 0 being deleted. Nobody is told a
// version meanwhile that the state no longer has: for whoever reads that and the new
// value the data has changed, and so it would seem however often it reads them again,
// until this goroutine goes on.
func (v *versions) change(keys map[string]uint64, commit func() error) error {
	for key := range keys {
		s, slot := v.place(key)
		s.mu.Lock()
		s.seq++
		if known := slot.Load(); known != nil && known.Key == key {
			slot.Store(nil)
		}
		if _, ok := s.m[key]; ok {
			s.m[key] = changing
		} else {
			s.m[key] = appearing
		}
		s.mu.Unlock()
	}
	err := commit()
	for key, version := range keys {
		s, _ := v.place(key)
		s.mu.Lock()
		s.seq++
		if s.m[key] == changing && version != 0 && err == nil {
			s.m[key] = version
		} else { // nobody has asked for it, or will soon: it is deleted
			delete(s.m, key)
		}
		s.mu.Unlock()
	}
	return err
}

// replace has swap replace the data, and drops everything: nobody is told a version of
// before who could have seen what came after.
func (v *versions) replace(swap func()) {
	for i := range v.shards {
		v.shards[i].mu.Lock()
		defer v.shards[i].mu.Unlock()
	}
	for i := range v.hot {
		v.hot[i].Store(nil)
	}
	swap()
	for i := range v.shards {
		v.shards[i].seq++
		clear(v.shards[i].m)
	}
}
