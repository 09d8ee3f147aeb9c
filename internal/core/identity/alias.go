package identity

import (
	"context"
	"slices"
	"strings"
	"unicode"
	"unicode/utf8"

	"github.com/strongroom/strongroom/internal/engine"
	"github.com/strongroom/strongroom/internal/storage"
)

// checkAlias refuses what cannot be a name in an auth method.
func checkAlias(name string) error {
	if name == "" || len(name) > 4*maxName || !utf8.ValidString(name) || strings.ContainsFunc(name, unicode.IsControl) {
		return engine.Invalidf("an alias name must be a string of 1 to %d bytes, without control characters", 4*maxName)
	}
	return nil
}

// Find returns the alias of e with that ID.
func (e *Entity) Find(id string) (Alias, bool) {
	i := slices.IndexFunc(e.Aliases, func(a Alias) bool { return a.ID == id })
	if i < 0 {
		return Alias{}, false
	}
	return e.Aliases[i], true
}

// In returns the alias of e in the mount with that accessor.
func (e *Entity) In(accessor string) (Alias, bool) {
	i := slices.IndexFunc(e.Aliases, func(a Alias) bool { return a.Accessor == accessor })
	if i < 0 {
		return Alias{}, false
	}
	return e.Aliases[i], true
}

// NewAlias is an alias to put.
func NewAlias(accessor, name string) Alias {
	return Alias{ID: newID(), Accessor: accessor, Name: name, Created: now()}
}

// PutAlias gives the entity with the ID owner the alias a, and takes it from who
// has the alias with that ID. It refuses a name in a mount that another alias
// has, and a second alias in a mount.
func (s *Entities) PutAlias(ctx context.Context, tx *storage.Tx, owner string, a Alias) error {
	if err := checkAlias(a.Name); err != nil {
		return err
	}
	before, err := s.EntityByAlias(ctx, tx, a.ID)
	if err != nil {
		return err
	}
	if before != nil {
		old, _ := before.Find(a.ID)
		if err := s.unindexAlias(ctx, tx, old, before.ID); err != nil {
			return err
		}
		next := before.Clone()
		next.Aliases = slices.DeleteFunc(next.Aliases, func(x Alias) bool { return x.ID == a.ID })
		if err := s.save(tx, next); err != nil {
			return err
		}
	}
	if taken, err := s.EntityByLogin(ctx, tx, a.Accessor, a.Name); err != nil {
		return err
	} else if taken != nil {
		return engine.Invalidf("alias name %q is already in use in this mount", a.Name)
	}
	e, err := s.Entity(ctx, tx, owner)
	if err != nil {
		return err
	}
	if e == nil || e.ID != owner { // merged into another
		return engine.Invalidf("invalid canonical ID: there is no entity %q", owner)
	}
	if other, ok := e.In(a.Accessor); ok {
		return engine.Invalidf("the entity already has the alias %s in this mount: update that alias, or delete it first", other.ID)
	}
	next := e.Clone()
	a.Updated = now()
	next.Aliases = append(next.Aliases, a)
	if err := s.indexAlias(ctx, tx, a, e.ID); err != nil {
		return err
	}
	return s.save(tx, next)
}

// DeleteAlias deletes the alias with that ID; one that is not there is no error.
func (s *Entities) DeleteAlias(ctx context.Context, tx *storage.Tx, id string) error {
	e, err := s.EntityByAlias(ctx, tx, id)
	if err != nil || e == nil {
		return err
	}
	a, _ := e.Find(id)
	if err := s.unindexAlias(ctx, tx, a, e.ID); err != nil {
		return err
	}
	next := e.Clone()
	next.Aliases = slices.DeleteFunc(next.Aliases, func(x Alias) bool { return x.ID == id })
	return s.save(tx, next)
}
