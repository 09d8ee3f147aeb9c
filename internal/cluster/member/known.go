package member

import (
	"context"
	"encoding/json"

	"github.com/strongroom/strongroom/internal/storage"
	"github.com/strongroom/strongroom/internal/storage/seal"
)

// recordCache caches the decoded records that health checks read. Without it, Pebble and JSON dominated their cost.
type recordCache struct {
	names   *storage.Cache[Name]
	leaders *storage.Cache[leaderRecord]
	seals   *storage.Cache[seal.Config]
}

func newRecordCache() *recordCache {
	return &recordCache{storage.NewCache[Name](2), storage.NewCache[leaderRecord](2), storage.NewCache[seal.Config](2)}
}

// readCached returns the current value at path and its version, which is 0 if there is none.
func readCached[T any](ctx context.Context, m *Member, cache *storage.Cache[T], path string) (T, uint64, error) {
	return cache.Get(ctx, m.Store, path, path, func(b []byte) (out T, err error) {
		err = json.Unmarshal(b, &out)
		return out, err
	})
}
