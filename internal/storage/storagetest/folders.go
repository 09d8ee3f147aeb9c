package storagetest

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"sync"
	"testing"

	"github.com/strongroom/strongroom/internal/storage"
)

// cachedListing lists f through l.
func cachedListing(ctx context.Context, l *storage.Listings, s storage.Store, f storage.Folder) ([]string, error) {
	names, err := l.Get(ctx, storage.Begin(s).View(""), f)
	if err != nil {
		return nil, err
	}

	var response struct{ Keys []string }
	err = json.Unmarshal(names.JSON(), &response)
	return response.Keys, err
}

// plainListing computes the listing of f from its keys, without a cache.
func plainListing(ctx context.Context, s storage.Store, f storage.Folder) ([]string, error) {
	var names []string
	for key, err := range s.Keys(ctx, f.Path, "") {
		if err != nil {
			return nil, err
		}

		name := strings.TrimPrefix(key, f.Path)
		if !f.Deep {
			name = strings.SplitAfter(name, "/")[0]
		}
		names = append(names, strings.ToValidUTF8(name, "\ufffd"))
	}
	return slices.Compact(names), nil
}

// CheckListings compares the cached listings of s with its keys. There must be no concurrent writes.
func CheckListings(t testing.TB, l *storage.Listings, s storage.Store, folders ...string) {
	t.Helper()
	for _, path := range folders {
		for _, f := range []storage.Folder{{Path: path}, {Path: path, Deep: true}} {
			want, err := plainListing(t.Context(), s, f)
			if err != nil {
				t.Fatal(err)
			}

			for range 2 { // the first call updates the cache, the second reads it
				if got, err := cachedListing(t.Context(), l, s, f); err != nil || !slices.Equal(got, want) {
					t.Fatalf("the listing of %+v is\n%q, %v, and should be\n%q", f, got, err, want)
				}
			}
		}
	}
}

// folderVersions checks that equal folder versions imply equal names, under random writes.
func folderVersions(t *testing.T, s storage.Store) {
	const seed = 1
	r := rand.New(rand.NewPCG(seed, 0))
	all := []string{"", "a/", "a/b/", "a/b/c/", "d/"}
	seen := map[string]string{}
	small := storage.NewListings(1 << 10) // too small for all listings
	roomy := storage.NewListings(1 << 20)

	for step := range 600 {
		tx := storage.Begin(s)
		for range r.IntN(3) + 1 {
			key := all[r.IntN(len(all))] + string(rune('k'+r.IntN(4)))
			if r.IntN(2) == 0 { // otherwise the write is blind
				if _, err := tx.Get(t.Context(), key); err != nil {
					t.Fatal(err)
				}
			}
			if r.IntN(3) == 0 {
				tx.Delete(key)
			} else {
				tx.Put(key, []byte("x"))
			}
		}
		if err := tx.Commit(t.Context()); err != nil {
			t.Fatal(err)
		}

		folder := all[r.IntN(len(all))]
		changes, err := s.FolderChanges(t.Context(), folder, 0)
		if err != nil {
			t.Fatal(err)
		}

		version := changes.Version
		names := strings.Join(list(t, s, folder, ""), "\n")
		folderAtVersion := fmt.Sprint(folder, version)
		if before, ok := seen[folderAtVersion]; version != 0 && ok && before != names {
			t.Fatalf("seed %d, step %d: %q at version %d was\n%s\nand is\n%s", seed, step, folder, version, before, names)
		}
		seen[folderAtVersion] = names

		CheckListings(t, small, s, folder)
		CheckListings(t, roomy, s, folder)
	}
}

// listingsFollow checks that a listing includes every write that the caller has made or seen, under concurrent writes and listings.
func listingsFollow(t *testing.T, s storage.Store) {
	listings := storage.NewListings(1 << 20)
	var all sync.WaitGroup
	for w := range 4 {
		own := fmt.Sprintf("f/%d", w)
		next := fmt.Sprintf("f/%d", (w+1)%4)

		all.Go(func() {
			for i := range 150 {
				write := Put(own, "x")
				if i%2 == 1 {
					write = Delete(own)
				}
				if err := s.Apply(t.Context(), storage.Batch{Writes: []storage.Write{write}}); err != nil {
					t.Error(err)
					return
				}
				wantListed := !write.Delete
				if got, err := cachedKeys(t, listings, s); err != nil || slices.Contains(got, own) != wantListed {
					t.Errorf("after write %d of %s: %q, %v", i, own, got, err)
					return
				}
			}
		})

		all.Go(func() {
			for range 600 {
				before, beforeErr := s.Get(t.Context(), next)
				got, listErr := cachedKeys(t, listings, s)
				after, afterErr := s.Get(t.Context(), next)
				if err := errors.Join(beforeErr, listErr, afterErr); err != nil {
					t.Error(err)
					return
				}
				if before.Version == after.Version && before.Exists() && !slices.Contains(got, next) {
					t.Errorf("%s was there before and after, and is not in %q", next, got)
					return
				}
			}
		})
	}

	all.Wait()
}

func cachedKeys(t *testing.T, listings *storage.Listings, s storage.Store) ([]string, error) {
	keys, err := cachedListing(t.Context(), listings, s, storage.Folder{Path: "f/", Deep: true})
	for i := range keys {
		keys[i] = "f/" + keys[i]
	}
	return keys, err
}
