package identity

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/strongroom/strongroom/internal/engine"
	"github.com/strongroom/strongroom/internal/storage"
)

// memberKeys is the storage prefix of group memberships. Each membership has its own key.
type memberKeys string

func (k memberKeys) key(group, id string) string { return string(k) + group + "/" + id }

// Members returns the IDs of the group's direct member entities.
func (s *Store) Members(ctx context.Context, tx *storage.Tx, group string) ([]string, error) {
	return tx.View(s.members.key(group, "")).List(ctx, "", "", 0)
}

// SetMembers replaces the member entities of g. The caller must have stored g.
func (s *Store) SetMembers(ctx context.Context, tx *storage.Tx, g *Group, ids []string) error {
	have, err := s.Members(ctx, tx, g.ID)
	if err != nil {
		return err
	}

	want := map[string]bool{}
	for _, id := range ids {
		e, err := s.Entity(ctx, tx, id)
		if err != nil {
			return err
		}
		if e == nil || e.ID != id { // merged into another
			return engine.Invalidf("invalid entity ID %q", id)
		}

		if want[e.ID] {
			continue
		}
		want[e.ID] = true

		if slices.Contains(e.Groups, g.ID) {
			continue
		}
		if err := s.joinGroup(tx, e, g.ID); err != nil {
			return err
		}
	}

	for _, id := range have {
		if want[id] {
			continue
		}
		if err := s.leaveGroup(ctx, tx, id, g.ID); err != nil {
			return err
		}
	}
	return nil
}

func (s *Store) joinGroup(tx *storage.Tx, e *Entity, group string) error {
	next := e.Clone()
	next.Groups = append(next.Groups, group)
	tx.Put(s.members.key(group, e.ID), nil)
	return s.save(tx, next)
}

func (s *Store) leaveGroup(ctx context.Context, tx *storage.Tx, id, group string) error {
	tx.Delete(s.members.key(group, id))

	e, err := s.Entity(ctx, tx, id)
	if err != nil {
		return err
	}
	if e == nil || !slices.Contains(e.Groups, group) {
		return nil
	}

	next := e.Clone()
	next.Groups = without(next.Groups, group)
	return s.save(tx, next)
}

// Sweep removes deleted groups from their members' records, one bounded batch per transaction. It returns the number of memberships
// removed.
func (s *Store) Sweep(ctx context.Context, store storage.Store) (int, error) {
	removed := 0
	for key, err := range store.Keys(ctx, gone, "") {
		if err != nil {
			return removed, err
		}

		group, ns, ok := strings.Cut(strings.TrimPrefix(key, gone), ".") // reverses goneKey
		if !ok {
			ns = "root"
		}
		identities := s.In(ns)

		for more := true; more; {
			var n int
			err := storage.Retry(ctx, func() (err error) {
				n, more, err = identities.sweepBatch(ctx, store, group)
				return err
			})
			if err != nil {
				return removed, fmt.Errorf("identity: remove the members of a deleted group: %w", err)
			}
			removed += n
		}
	}
	return removed, nil
}

// sweepBatch removes n members from a deleted group. The last batch also takes the group off the queue.
func (s *Store) sweepBatch(ctx context.Context, store storage.Store, group string) (n int, more bool, err error) {
	const batch = 200
	tx := storage.Begin(store)
	prefix := s.members.key(group, "")

	for key, err := range store.Keys(ctx, prefix, "") {
		if err != nil {
			return 0, false, err
		}
		if n == batch {
			more = true
			break
		}

		if err := s.leaveGroup(ctx, tx, strings.TrimPrefix(key, prefix), group); err != nil {
			return 0, false, err
		}
		n++
	}

	if !more {
		tx.Delete(s.goneKey(group))
	}
	return n, more, tx.Commit(ctx)
}
