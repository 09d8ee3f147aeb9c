package migrate

import (
	"context"
	"iter"
	"slices"
	"strings"

	"github.com/strongroom/strongroom/internal/storage"
)

// rehearsal is a store that a dry run writes to. It reads through to the cluster's, keeps what is written in memory up to a limit, and forgets what is
// over it: who writes that much does not read it again.
type rehearsal struct {
	storage.Store
	written *storage.Mem
	left    int
	hidden  []string // prefixes of what the import would delete first
}

const rehearsed = 32 << 20

func rehearse(over storage.Store) *rehearsal {
	return &rehearsal{Store: over, written: storage.NewMem(), left: rehearsed}
}

// hides says whether the import would have deleted what is below prefix, or at that key.
func (r *rehearsal) hides(key string) bool {
	return slices.ContainsFunc(r.hidden, func(prefix string) bool { return strings.HasPrefix(key, prefix) })
}

// Apply implements storage.Store.
func (r *rehearsal) Apply(ctx context.Context, b storage.Batch) error {
	if r.left -= b.Size(); r.left < 0 {
		return b.Validate()
	}
	return r.written.Apply(ctx, storage.Batch{Writes: b.Writes})
}

// Get implements storage.Store.
func (r *rehearsal) Get(ctx context.Context, key string) (storage.Entry, error) {
	if e, err := r.written.Get(ctx, key); err != nil || e.Exists() || r.hides(key) {
		return e, err
	}
	return r.Store.Get(ctx, key)
}

// Version implements storage.Store.
func (r *rehearsal) Version(ctx context.Context, key string) (uint64, error) {
	if v, err := r.written.Version(ctx, key); err != nil || v != 0 || r.hides(key) {
		return v, err
	}
	return r.Store.Version(ctx, key)
}

// FolderChanges implements storage.Store. Its two stores share no versions, so it reports none.
func (r *rehearsal) FolderChanges(context.Context, string, uint64) (storage.Changes, error) {
	return storage.Changes{}, nil
}

// Keys implements storage.Store. No prefix has keys in both.
func (r *rehearsal) Keys(ctx context.Context, prefix, after string) iter.Seq2[string, error] {
	return func(yield func(string, error) bool) {
		sources := []storage.Store{r.written}
		if !r.hides(prefix) {
			sources = append(sources, r.Store)
		}
		for _, from := range sources {
			for key, err := range from.Keys(ctx, prefix, after) {
				if !yield(key, err) {
					return
				}
			}
		}
	}
}
