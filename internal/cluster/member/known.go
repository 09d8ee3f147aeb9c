package member

import (
	"context"
	"encoding/json"
	"sync/atomic"

	"github.com/strongroom/strongroom/internal/storage"
	"github.com/strongroom/strongroom/internal/storage/seal"
)

// recordCache caches the decoded records that health checks read. Without it, Pebble and JSON dominated their cost.
type recordCache struct {
	names   *cachedRecord[Name]
	leaders *cachedRecord[leaderRecord]
	seals   *cachedRecord[seal.Config]
}

func newRecordCache() *recordCache {
	return &recordCache{newCachedRecord[Name](), newCachedRecord[leaderRecord](), newCachedRecord[seal.Config]()}
}

type cachedRecord[T any] struct {
	cache *storage.Cache[T]
	last  atomic.Pointer[versioned[T]]
}

type versioned[T any] struct {
	value   T
	version uint64
}

func newCachedRecord[T any]() *cachedRecord[T] {
	return &cachedRecord[T]{cache: storage.NewCache[T](2)}
}

// readCached returns the current value at path and its version, which is 0 if there is none. On a stalled disk, even a check of
// the version could hang, so it returns the last value that it has read.
func readCached[T any](ctx context.Context, m *Member, record *cachedRecord[T], path string) (T, uint64, error) {
	last := record.last.Load()
	if last != nil && m.Store.IsStalled() {
		return last.value, last.version, nil
	}

	value, version, err := record.cache.Get(ctx, m.Store, path, path, func(b []byte) (out T, err error) {
		err = json.Unmarshal(b, &out)
		return out, err
	})
	if err != nil {
		return value, version, err
	}

	if last == nil || last.version != version {
		record.last.Store(&versioned[T]{value, version})
	}
	return value, version, nil
}
