package identity

import (
	"slices"
	"testing"

	"github.com/strongroom/strongroom/internal/engine"
	"github.com/strongroom/strongroom/internal/storage"
)

// putParent commits a new group with these member groups, and returns its ID.
func putParent(t *testing.T, s *Store, store storage.Store, children ...string) (string, error) {
	g := NewGroup("", false)
	g.Children = slices.Clone(children)
	return g.ID, storage.Transact(t.Context(), store, func(tx *storage.Tx) error { return s.PutGroup(t.Context(), tx, nil, g) })
}

// Otherwise the write would succeed, and every request of the lowest group's members would fail.
func TestTooManyAncestorsAreRefused(t *testing.T) {
	s, store := Open("root"), storage.NewMem()
	var chain []string
	for i := range 1 + maxAncestors {
		id, err := putParent(t, s, store, chain[max(i-1, 0):]...)
		if err != nil {
			t.Fatalf("group %d: %v", i, err)
		}
		chain = append(chain, id)
	}

	for _, child := range []string{chain[0], chain[100], chain[maxAncestors]} {
		if _, err := putParent(t, s, store, child); engine.KindOf(err) != engine.Invalid {
			t.Errorf("one more ancestor: got %v", err)
		}
	}
	if groups, err := s.above(t.Context(), storage.Begin(store), chain[:1]); err != nil || len(groups) != len(chain) {
		t.Errorf("a member is in %d groups: %v", len(groups), err)
	}
}

func TestSharedAncestorCountsOnce(t *testing.T) {
	s, store := Open("root"), storage.NewMem()
	teams := make([]string, maxAncestors+1)
	for i := range teams {
		var err error
		if teams[i], err = putParent(t, s, store); err != nil {
			t.Fatal(err)
		}
	}
	if _, err := putParent(t, s, store, teams...); err != nil {
		t.Fatal(err)
	}

	if groups, err := s.above(t.Context(), storage.Begin(store), teams); err != nil || len(groups) != len(teams)+1 {
		t.Errorf("a member of all teams is in %d groups: %v", len(groups), err)
	}
}
