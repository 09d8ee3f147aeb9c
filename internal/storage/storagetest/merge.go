package storagetest

import (
	"errors"
	"iter"
	"maps"
	"testing"

	"github.com/strongroom/strongroom/internal/storage"
)

// Puts returns an iterator for storage.Merge.Puts.
func Puts(writes ...storage.Write) iter.Seq2[storage.Write, error] {
	return func(yield func(storage.Write, error) bool) {
		for _, w := range writes {
			if !yield(w, nil) {
				return
			}
		}
	}
}

// Dump returns all entries of s.
func Dump(t testing.TB, s storage.Store) map[string]storage.Entry {
	t.Helper()
	all := map[string]storage.Entry{}
	for _, key := range list(t, s, "", "") {
		all[key] = get(t, s, key)
	}
	return all
}

// TestMerge tests s, which must be an empty storage.Merger.
func TestMerge(t *testing.T, s storage.Store) {
	apply(t, s, Put("a/kept", "1"), Put("deleted", "2"), Put("replaced", "3"), Put("z", "4"))
	refusedMerges(t, s)

	before := Dump(t, s)
	listings := storage.NewListings(1 << 20)
	CheckListings(t, listings, s, "", "a/")

	err := storage.ApplyMerge(t.Context(), s, storage.Merge{
		Puts:    Puts(Put("a/new", "5"), Put("empty/new", ""), Put("replaced", "6")),
		Deletes: []string{"deleted"},
		Empty:   []string{"empty/"},
		Checks: []storage.Check{
			{Key: "deleted", Version: before["deleted"].Version},
			{Key: "replaced", Version: before["replaced"].Version},
		},
	})
	if err != nil {
		t.Fatal(err)
	}

	version := get(t, s, "a/new").Version
	if version <= before["z"].Version {
		t.Errorf("the merge has the old version %d", version)
	}

	want := maps.Clone(before)
	delete(want, "deleted")
	for key, value := range map[string]string{"a/new": "5", "empty/new": "", "replaced": "6"} {
		want[key] = storage.Entry{Value: []byte(value), Version: version}
	}
	wantEntries(t, s, want, "the merge")
	CheckListings(t, listings, s, "", "a/")

	refusedMerges(t, s)
	if err := storage.ApplyMerge(t.Context(), s, storage.Merge{Puts: Puts(Put("second", "7"))}); err != nil {
		t.Fatal(err)
	}
	want["second"] = storage.Entry{Value: []byte("7"), Version: get(t, s, "second").Version}
	wantEntries(t, s, want, "a second merge")
}

// refusedMerges checks that a merge changes nothing if any of its conditions fails. s has a/kept and z.
func refusedMerges(t *testing.T, s storage.Store) {
	before := Dump(t, s)
	for name, m := range map[string]storage.Merge{
		"overwrites the first key": {Puts: Puts(Put("a/kept", "x"), Put("b", "x"))},
		"overwrites the last key":  {Puts: Puts(Put("b", "x"), Put("z", "x"))},
		"has a stale check":        {Puts: Puts(Put("b", "x")), Checks: []storage.Check{{Key: "z", Version: before["z"].Version + 1}}},
		"needs an absent key":      {Puts: Puts(Put("b", "x")), Checks: []storage.Check{{Key: "z"}}},
		"needs an empty folder":    {Puts: Puts(Put("b", "x")), Empty: []string{"none/", "a/"}},
	} {
		if err := storage.ApplyMerge(t.Context(), s, m); !errors.Is(err, storage.ErrConflict) {
			t.Errorf("a merge that %s: %v", name, err)
		}
		wantEntries(t, s, before, "a merge that "+name)
	}

	broken := errors.New("the source failed")
	err := storage.ApplyMerge(t.Context(), s, storage.Merge{Puts: func(yield func(storage.Write, error) bool) {
		if yield(Put("b", "x"), nil) {
			yield(storage.Write{}, broken)
		}
	}})
	if !errors.Is(err, broken) {
		t.Errorf("a merge whose source fails: %v", err)
	}
	wantEntries(t, s, before, "a merge whose source fails")
}

func wantEntries(t *testing.T, s storage.Store, want map[string]storage.Entry, after string) {
	t.Helper()
	got := Dump(t, s)
	if !maps.EqualFunc(got, want, func(a, b storage.Entry) bool { return a.Version == b.Version && string(a.Value) == string(b.Value) }) {
		t.Errorf("after %s: %v, want %v", after, got, want)
	}
}
