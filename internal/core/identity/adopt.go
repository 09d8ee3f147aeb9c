package identity

import (
	"context"
	"slices"

	"github.com/strongroom/strongroom/internal/engine"
	"github.com/strongroom/strongroom/internal/storage"
)

// Adopt stores an imported entity with its aliases, timestamps and group memberships. It fails if an alias is taken, and returns a
// *NameError if the name is invalid or taken.
func (s *Entities) Adopt(ctx context.Context, tx *storage.Tx, e *Entity) error {
	if err := s.checkNameAvailable(ctx, tx, e.Name, e.ID, "entity"); err != nil {
		return err
	}
	for _, a := range e.Aliases {
		if err := s.checkAliasAvailable(ctx, tx, a, e.ID, "entity"); err != nil {
			return err
		}
	}

	if err := s.indexExternalID(ctx, tx, nil, e); err != nil {
		return err
	}
	tx.Put(s.nameKey(e.Name), []byte(e.ID))
	for _, a := range e.Aliases {
		if err := s.indexAlias(ctx, tx, a, e.ID); err != nil {
			return err
		}
	}
	for _, g := range e.Groups {
		tx.Put(s.members.key(g, e.ID), nil)
	}
	for _, id := range e.Merged {
		tx.Put(s.mergedKey(id), []byte(e.ID))
	}

	return storage.PutJSON(tx, s.idKey(e.ID), e)
}

// Adopt stores an imported group, like Entities.Adopt. Memberships are stored with the entities.
func (s *Groups) Adopt(ctx context.Context, tx *storage.Tx, g *Group) error {
	if err := s.checkNameAvailable(ctx, tx, g.Name, g.ID, "group"); err != nil {
		return err
	}
	if g.Alias != nil {
		if err := s.checkAliasAvailable(ctx, tx, *g.Alias, g.ID, "group"); err != nil {
			return err
		}
	}

	slices.Sort(g.Children)
	tx.Put(s.nameKey(g.Name), []byte(g.ID))
	if g.Alias != nil {
		if err := s.indexAlias(ctx, tx, *g.Alias, g.ID); err != nil {
			return err
		}
	}

	return storage.PutJSON(tx, s.idKey(g.ID), g)
}

// NameError means that Adopt stored nothing because the name is invalid or taken.
type NameError struct{ error }

func (e *NameError) Unwrap() error { return e.error }

// checkNameAvailable rejects a name that is invalid or belongs to a record other than id.
func (x index) checkNameAvailable(ctx context.Context, tx *storage.Tx, name, id, what string) error {
	if err := CheckName(name); err != nil {
		return &NameError{err}
	}

	other, err := x.readID(ctx, tx, x.nameKey(name))
	if err != nil {
		return err
	}
	if other != "" && other != id {
		return &NameError{engine.Invalidf("another %s has the name %q", what, name)}
	}
	return nil
}

// checkAliasAvailable rejects an alias that belongs to a record other than id, ignoring case. An invalid name is harmless, because Bind
// rejects its logins.
func (x index) checkAliasAvailable(ctx context.Context, tx *storage.Tx, a Alias, id, what string) error {
	other, err := x.aliasOwner(ctx, tx, a.Accessor, a.Name)
	if err != nil {
		return err
	}
	if other != "" && other != id {
		return engine.Invalidf("the %s %s already has the alias %q", what, other, a.Name)
	}
	return nil
}
