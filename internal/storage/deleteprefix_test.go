package storage

import (
	"context"
	"fmt"
	"iter"
	"slices"
	"testing"
)

// uncompacted counts the deleted keys that scans would have to skip in Pebble.
type uncompacted struct {
	Store
	deleted    []string
	skipped    int
	afterBatch func() // may be nil
}

func (u *uncompacted) Apply(ctx context.Context, b Batch) error {
	for _, w := range b.Writes {
		if w.Delete {
			u.deleted = append(u.deleted, w.Key)
		}
	}
	if u.afterBatch != nil {
		defer u.afterBatch()
	}
	return u.Store.Apply(ctx, b)
}

func (u *uncompacted) Keys(ctx context.Context, prefix, after string) iter.Seq2[string, error] {
	for _, key := range u.deleted {
		if key > after {
			u.skipped++
		}
	}
	return u.Store.Keys(ctx, prefix, after)
}

func putKeys(t *testing.T, store Store, keys ...string) {
	t.Helper()
	tx := Begin(store)
	for _, key := range keys {
		tx.Put(key, nil)
	}
	if err := tx.Commit(t.Context()); err != nil {
		t.Fatal(err)
	}
}

// withKeys returns a store with count keys below "b/", and one on each side of them.
func withKeys(t *testing.T, count int) *uncompacted {
	t.Helper()
	keys := []string{"a", "c"}
	for i := range count {
		keys = append(keys, fmt.Sprintf("b/%05d", i))
	}

	mem := NewMem()
	putKeys(t, mem, keys...)
	return &uncompacted{Store: mem}
}

func wantKeys(t *testing.T, store Store, want ...string) {
	t.Helper()
	got, err := Begin(store).View("").List(t.Context(), "", "", 0)
	if err != nil || !slices.Equal(got, want) {
		t.Errorf("the store has %q (%v), want %q", got, err, want)
	}
}

func TestDeletePrefixSkipsEachKeyOnce(t *testing.T) {
	for _, count := range []int{0, 1, deleteBatch, 6*deleteBatch + 1} {
		store := withKeys(t, count)
		finished := 0
		deleted, err := DeletePrefix(t.Context(), store, "b/", func(tx *Tx) {
			finished++
			tx.Put("done", nil)
		})
		if err != nil || deleted != count || finished != 1 {
			t.Fatalf("deleted %d of %d keys, and finished %d times: %v", deleted, count, finished, err)
		}

		if store.skipped > count {
			t.Errorf("deleting %d keys skipped %d deleted ones", count, store.skipped)
		}
		wantKeys(t, store, "a", "c", "done")
	}
}

func TestDeletePrefixFindsALateKey(t *testing.T) {
	store := withKeys(t, 2*deleteBatch+1)
	store.afterBatch = func() {
		store.afterBatch = nil
		putKeys(t, store, "b/00000-late")
	}

	if _, err := DeletePrefix(t.Context(), store, "b/", nil); err != nil {
		t.Fatal(err)
	}
	wantKeys(t, store, "a", "c")
}
