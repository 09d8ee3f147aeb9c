package raftstore

import (
	"errors"
	"testing"

	"github.com/strongroom/strongroom/internal/storage"
)

func TestAReplacedValueIsCached(t *testing.T) {
	s := lead(t, Config{NodeID: "a"})
	read := func(want string, cached bool) storage.Entry {
		t.Helper()
		version, err := s.Version(t.Context(), "k")
		if err != nil {
			t.Fatal(err)
		}
		if _, ok := s.home.current.Load().values.cache.Peek("k", version); ok != cached {
			t.Errorf("%q: cached is %t, want %t", want, ok, cached)
		}
		e, err := s.Get(t.Context(), "k")
		if err != nil || string(e.Value) != want {
			t.Fatalf("got %q, %v; want %q", e.Value, err, want)
		}
		return e
	}
	replace := func(version uint64, w storage.Write) error {
		defer clear(w.Value) // the cache must have its own copy
		return s.Apply(t.Context(), storage.Batch{Checks: []storage.Check{{Key: "k", Version: version}}, Writes: []storage.Write{w}})
	}
	if err := replace(0, storage.Write{Key: "k", Value: []byte("new")}); err != nil {
		t.Fatal(err)
	}
	first := read("new", false) // most new keys are never read again
	if err := replace(first.Version, storage.Write{Key: "k", Value: []byte("second")}); err != nil {
		t.Fatal(err)
	}
	second := read("second", true)
	if err := replace(first.Version, storage.Write{Key: "k", Value: []byte("refused")}); !errors.Is(err, storage.ErrConflict) {
		t.Fatalf("a write over an old version: %v", err)
	}
	read("second", true)
	if err := replace(second.Version, storage.Write{Key: "k", Delete: true}); err != nil {
		t.Fatal(err)
	}
	read("", false)
}
