package raftstore

import (
	"context"
	"fmt"
	"iter"

	"github.com/cockroachdb/pebble/v2"

	"github.com/strongroom/strongroom/internal/storage"
)

// Reader reads this node's own state.
type Reader struct{ home *home }

// Get implements storage.Store from this node's own state.
func (r Reader) Get(ctx context.Context, key string) (e storage.Entry, err error) {
	err = r.read(ctx, func(st *state) (err error) {
		e, err = st.read(key)
		return err
	})
	return e, err
}

// Version implements storage.Store from this node's own state.
func (r Reader) Version(ctx context.Context, key string) (version uint64, err error) {
	if st := r.home.current.Load(); st != nil && ctx.Err() == nil {
		if version, ok := st.known.quick(key); ok { // touches no file, so the state may close meanwhile
			return version, nil
		}
	}
	err = r.read(ctx, func(st *state) (err error) {
		version, err = st.version(key)
		return err
	})
	return version, err
}

// FolderChanges implements storage.Store from this node's own state.
func (r Reader) FolderChanges(ctx context.Context, folder string, since uint64) (changes storage.Changes, err error) {
	err = r.read(ctx, func(st *state) error {
		changes = st.folders.changes(folder, since)
		return nil
	})
	return changes, err
}

func (r Reader) read(ctx context.Context, use func(*state) error) error {
	if err := ctx.Err(); err != nil {
		return fmt.Errorf("raftstore: read: %w", err)
	}
	st, err := r.home.acquire()
	if err != nil {
		return err
	}
	defer st.release()
	if err := use(st); err != nil {
		if IsDamage(err) { // Pebble does not report a bad sector
			st.trouble.markDamaged(damagedFile(r.home.path(st.name), err))
		}
		return fmt.Errorf("raftstore: read: %w", err)
	}
	return nil
}

// Keys implements storage.Store from this node's own state. The moment is that
// of the first step; an iteration holds that moment's files until it ends.
func (r Reader) Keys(ctx context.Context, prefix, after string) iter.Seq2[string, error] {
	return func(yield func(string, error) bool) {
		stopped := false
		err := r.read(ctx, func(st *state) error {
			it, err := st.iterate(ctx, prefix, after)
			if err != nil {
				return err
			}
			defer func() { _ = it.Close() }() // repeats it.Error
			stopped, err = eachKey(ctx, it, yield)
			return err
		})
		if err != nil && !stopped {
			yield("", err)
		}
	}
}

// mostAhead is how many keys are made into one string: a key by itself costs an
// allocation, which is half of what a long list costs.
const mostAhead = 64

// eachKey yields all keys of it, and says whether yield has stopped it. It looks
// ahead the further the more keys were wanted: who wants one gets one.
func eachKey(ctx context.Context, it *pebble.Iterator, yield func(string, error) bool) (stopped bool, err error) {
	var keys []byte
	var ends []int
	ok := it.First()
	for ahead := 1; ok; ahead = min(2*ahead, mostAhead) {
		if err := ctx.Err(); err != nil {
			return false, err
		}
		keys, ends = keys[:0], ends[:0]
		for ; ok && len(ends) < ahead; ok = it.Next() {
			keys = append(keys, it.Key()[1:]...)
			ends = append(ends, len(keys))
		}
		text, from := string(keys), 0
		for _, end := range ends {
			if !yield(text[from:end], nil) {
				return true, nil
			}
			from = end
		}
	}
	return false, it.Error()
}
