package raftstore_test

import (
	"context"
	"iter"
	"math/rand/v2"
	"testing"

	"github.com/strongroom/strongroom/internal/storage"
	"github.com/strongroom/strongroom/internal/storage/storagetest"
)

// lister lists the folder f/ of a real store through a cache.
type lister struct {
	storage.Store
	t      *testing.T
	cache  *storage.Listings
	scans  int    // of the whole folder
	during func() // runs once, before the next call of Keys
}

func newLister(t *testing.T) *lister {
	return &lister{Store: leader(t, startCluster(t, 1, 0)), t: t, cache: storage.NewListings(1 << 20)}
}

func (l *lister) Keys(ctx context.Context, prefix, after string) iter.Seq2[string, error] {
	if prefix == "f/" && after == "" {
		l.scans++
	}
	if during := l.during; during != nil {
		l.during = nil
		during()
	}
	return l.Store.Keys(ctx, prefix, after)
}

func (l *lister) write(writes ...storage.Write) {
	l.t.Helper()
	if err := l.Apply(l.t.Context(), storage.Batch{Writes: writes}); err != nil {
		l.t.Fatal(err)
	}
}

func (l *lister) expect(names string, scans int) {
	l.t.Helper()
	got, err := l.cache.Get(l.t.Context(), storage.Begin(l).View("f/"), storage.Folder{})
	if want := `{"keys":[` + names + `]}`; err != nil || string(got.JSON()) != want || l.scans != scans {
		l.t.Fatalf("got %s after %d scans, %v; want %s after %d", got.JSON(), l.scans, err, want, scans)
	}
}

func TestListingsAreUpdatedWithoutAScan(t *testing.T) {
	t.Parallel()
	l := newLister(t)
	l.write(storagetest.Put("f/b", "x"))
	l.during = func() { l.write(storagetest.Put("f/c", "x")) }
	l.expect(`"b","c"`, 1)
	l.write(storagetest.Put("f/a", "x"), storagetest.Put("f/d/1", "x"), storagetest.Put("f/d/2", "x"))
	l.expect(`"a","b","c","d/"`, 1)
	l.write(storagetest.Delete("f/b"), storagetest.Delete("f/d/1"))
	l.expect(`"a","c","d/"`, 1)
	l.write(storagetest.Delete("f/a"), storagetest.Delete("f/c"), storagetest.Delete("f/d/2"))
	l.expect(``, 1)
	l.write(storagetest.Put("f/e", "x"))
	l.expect(`"e"`, 1)
}

// A secret moves out of a sub-folder while the cache asks whether that is empty. The listing must not lose it.
func TestListingsDoNotMixMoments(t *testing.T) {
	t.Parallel()
	l := newLister(t)
	l.write(storagetest.Put("f/d/1", "x"), storagetest.Put("f/d/2", "x"))
	l.expect(`"d/"`, 1)
	l.write(storagetest.Delete("f/d/1"))
	l.during = func() { l.write(storagetest.Put("f/2", "x"), storagetest.Delete("f/d/2")) }
	l.expect(`"2"`, 2)
	l.expect(`"2"`, 2)
}

// The JSON forms of these names sort differently than the names, or look like separators.
func TestListingsWithEscapedNames(t *testing.T) {
	t.Parallel()
	const seed = 1
	r := rand.New(rand.NewPCG(seed, 0))
	names := []string{"a", "a b", "a/b", "a/c/d", "a0", ",", `","`, `\`, "<", "A", "]}", "é", "\u2028", "\x80", "&/x"}
	l := newLister(t)
	for range 300 {
		if key := "f/" + names[r.IntN(len(names))]; r.IntN(2) == 0 {
			l.write(storagetest.Put(key, "x"))
		} else {
			l.write(storagetest.Delete(key))
		}
		if r.IntN(3) == 0 {
			storagetest.CheckListings(t, l.cache, l, "f/", "f/a/")
		}
	}
}
