package loadedsnapshot

import (
	"context"
	"errors"
	"fmt"
	"io"
	"iter"
	"os"
	"strings"

	"github.com/strongroom/strongroom/internal/storage"
)

var errReadOnly = errors.New("loaded: a loaded snapshot is read-only")

// store is a table as a read-only storage.Store. Every entry has the version storage.Uncached, so the caches
// of engines neither keep a snapshot's value nor return a live one for it.
type store struct{ table *table }

func readError(err error) error {
	switch {
	case err == nil:
		return nil
	case errors.Is(err, os.ErrClosed):
		return errNotLoaded
	}
	return fmt.Errorf("loaded: read the snapshot: %w", err)
}

// Get implements storage.Store.
func (s store) Get(_ context.Context, key string) (storage.Entry, error) {
	r, err := s.table.find(key)
	if err != nil {
		return storage.Entry{}, readError(err)
	}
	if r == nil {
		return storage.Entry{}, nil
	}

	value := make([]byte, r.Size())
	if _, err := io.ReadFull(r, value); err != nil {
		return storage.Entry{}, readError(err)
	}
	return storage.Entry{Value: value, Version: storage.Uncached}, nil
}

// Version implements storage.Store.
func (s store) Version(_ context.Context, key string) (uint64, error) {
	r, err := s.table.find(key)
	if err != nil {
		return 0, readError(err)
	}
	if r == nil {
		return 0, nil
	}
	return storage.Uncached, nil
}

// Keys implements storage.Store.
func (s store) Keys(ctx context.Context, prefix, after string) iter.Seq2[string, error] {
	return func(yield func(string, error) bool) {
		first, err := s.table.search(max(prefix, after))
		if err != nil {
			yield("", readError(err))
			return
		}

		for i := first; i < s.table.count; i++ {
			key, _, err := s.table.record(i)
			if err != nil {
				yield("", readError(err))
				return
			}
			if !strings.HasPrefix(key, prefix) {
				return
			}

			if key != after {
				if !yield(key, nil) {
					return
				}
			}
			if err := ctx.Err(); err != nil {
				yield("", readError(err))
				return
			}
		}
	}
}

// FolderChanges implements storage.Store. It reports no version, so listings are not cached.
func (store) FolderChanges(context.Context, string, uint64) (storage.Changes, error) {
	return storage.Changes{}, nil
}

// Apply implements storage.Store.
func (store) Apply(context.Context, storage.Batch) error { return errReadOnly }

// Subtree returns the keys of a snapshot that begin with stored, as if they began with shown. It has no other keys.
func Subtree(snapshot storage.Store, stored, shown string) storage.Store {
	return subtree{snapshot, stored, shown}
}

// subtree takes FolderChanges and Apply from the snapshot, where they ignore keys.
type subtree struct {
	storage.Store
	stored, shown string
}

// Get implements storage.Store.
func (s subtree) Get(ctx context.Context, key string) (storage.Entry, error) {
	rest, ok := strings.CutPrefix(key, s.shown)
	if !ok {
		return storage.Entry{}, nil
	}
	return s.Store.Get(ctx, s.stored+rest)
}

// Version implements storage.Store.
func (s subtree) Version(ctx context.Context, key string) (uint64, error) {
	rest, ok := strings.CutPrefix(key, s.shown)
	if !ok {
		return 0, nil
	}
	return s.Store.Version(ctx, s.stored+rest)
}

// Keys implements storage.Store, for a prefix within the subtree.
func (s subtree) Keys(ctx context.Context, prefix, after string) iter.Seq2[string, error] {
	return func(yield func(string, error) bool) {
		rest, ok := strings.CutPrefix(prefix, s.shown)
		if !ok {
			return
		}

		storedAfter := s.stored + strings.TrimPrefix(after, s.shown)
		for key, err := range s.Store.Keys(ctx, s.stored+rest, storedAfter) {
			if !yield(s.shown+strings.TrimPrefix(key, s.stored), err) {
				return
			}
		}
	}
}
