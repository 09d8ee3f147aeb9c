package identity

import (
	"context"
	"slices"

	"github.com/strongroom/strongroom/internal/engine"
	"github.com/strongroom/strongroom/internal/storage"
)

// Entities are the entities of one namespace, with their aliases.
type Entities struct {
	index
	records *storage.Cache[*Entity]
	members memberKeys
}

func (s *Entities) mergedKey(id string) string { return s.prefix + "merged/" + id }

// Entity returns the entity with that ID, following a merge, or nil.
func (s *Entities) Entity(ctx context.Context, tx *storage.Tx, id string) (*Entity, error) {
	e, _, err := s.entity(ctx, tx, id)
	return e, err
}

// entity is like Entity, but also returns the storage versions that the result depends on.
func (s *Entities) entity(ctx context.Context, tx *storage.Tx, id string) (*Entity, []uint64, error) {
	if id == "" {
		return nil, nil, nil
	}
	key := s.idKey(id)
	e, version, err := s.records.Get(ctx, tx, key, key, decode[Entity])
	if err != nil || version != 0 {
		return e, []uint64{version}, err
	}
	into, err := s.readID(ctx, tx, s.mergedKey(id))
	if err != nil || into == "" {
		return nil, nil, err
	}
	key = s.idKey(into)
	e, version, err = s.records.Get(ctx, tx, key, key, decode[Entity])
	return e, []uint64{version}, err
}

// EntityByName returns nil if no entity has the name.
func (s *Entities) EntityByName(ctx context.Context, tx *storage.Tx, name string) (*Entity, error) {
	e, err := s.entityByIndexKey(ctx, tx, s.nameKey(name))
	if err != nil || e == nil || !sameName(e.Name, name) { // see checkNameFree
		return nil, err
	}
	return e, nil
}

// EntityByAlias returns the entity that owns the alias with that ID, or nil.
func (s *Entities) EntityByAlias(ctx context.Context, tx *storage.Tx, id string) (*Entity, error) {
	return s.entityByIndexKey(ctx, tx, s.aliasKey(id))
}

// EntityByLogin returns the entity that has the alias name in the given mount, or nil.
func (s *Entities) EntityByLogin(ctx context.Context, tx *storage.Tx, accessor, name string) (*Entity, error) {
	id, err := s.aliasOwner(ctx, tx, accessor, name)
	if err != nil {
		return nil, err
	}
	return s.Entity(ctx, tx, id)
}

func (s *Entities) aliases(ctx context.Context, tx *storage.Tx, id string) ([]Alias, error) {
	e, err := s.Entity(ctx, tx, id)
	if e == nil {
		return nil, err
	}
	return e.Aliases, err
}

func (s *Entities) entityByIndexKey(ctx context.Context, tx *storage.Tx, key string) (*Entity, error) {
	id, err := s.readID(ctx, tx, key)
	if err != nil {
		return nil, err
	}
	return s.Entity(ctx, tx, id)
}

// NewEntity returns an unsaved entity. An empty name is replaced with a generated one.
func NewEntity(name string) *Entity {
	e := &Entity{ID: newID(), Name: name, Created: now()}
	if name == "" {
		e.Name = "entity_" + e.ID[:8]
	}
	return e
}

// PutEntity replaces old with e; old is nil for a new entity. It rejects a name that is taken. The caller must not change e's aliases or
// groups: use PutAlias and SetMembers for those.
func (s *Entities) PutEntity(ctx context.Context, tx *storage.Tx, old, e *Entity) error {
	if err := CheckName(e.Name); err != nil {
		return err
	}
	if old == nil || Fold(old.Name) != Fold(e.Name) {
		other, err := s.entityByIndexKey(ctx, tx, s.nameKey(e.Name))
		if other != nil {
			err = checkNameFree("entity", e.Name, other.Name)
		}
		if err != nil {
			return err
		}
		if old != nil {
			tx.Delete(s.nameKey(old.Name))
		}
		tx.Put(s.nameKey(e.Name), []byte(e.ID))
	}
	if err := s.indexExternalID(ctx, tx, old, e); err != nil {
		return err
	}
	return s.save(tx, e)
}

// save writes e's record without updating the indexes.
func (s *Entities) save(tx *storage.Tx, e *Entity) error {
	e.Updated = now()
	return storage.PutJSON(tx, s.idKey(e.ID), e)
}

// DeleteEntity deletes e with its aliases and memberships.
func (s *Entities) DeleteEntity(ctx context.Context, tx *storage.Tx, e *Entity) error {
	for _, a := range e.Aliases {
		if err := s.unindexAlias(ctx, tx, a, e.ID); err != nil {
			return err
		}
	}
	for _, g := range e.Groups {
		tx.Delete(s.members.key(g, e.ID))
	}
	for _, id := range e.Merged {
		tx.Delete(s.mergedKey(id))
	}
	if e.ExternalID != "" {
		tx.Delete(s.externalKey(e.ExternalID))
	}
	tx.Delete(s.nameKey(e.Name))
	tx.Delete(s.idKey(e.ID))
	return nil
}

// Merge moves the aliases, groups and tokens of the entities in from to the entity to. If two aliases share a mount, keep must contain
// the ID of the one to retain.
func (s *Entities) Merge(ctx context.Context, tx *storage.Tx, to *Entity, from, keep []string) error {
	next := to.Clone()
	seen := map[string]bool{}
	for _, id := range from {
		if seen[id] {
			continue
		}
		seen[id] = true
		if id == to.ID {
			return engine.Invalidf("an entity cannot be merged into itself: remove %s from from_entity_ids", id)
		}
		e, err := s.Entity(ctx, tx, id)
		if err != nil {
			return err
		}
		if e == nil || e.ID != id {
			return engine.Invalidf("an entity ID in from_entity_ids is invalid")
		}
		if err := s.DeleteEntity(ctx, tx, e); err != nil {
			return err
		}
		if err := s.mergeEntity(ctx, tx, next, e, keep); err != nil {
			return err
		}
	}
	return s.save(tx, next)
}

// mergeEntity adds the aliases, groups and IDs of the deleted entity e to next.
func (s *Entities) mergeEntity(ctx context.Context, tx *storage.Tx, next, e *Entity, keep []string) error {
	for _, a := range e.Aliases {
		if i := slices.IndexFunc(next.Aliases, func(x Alias) bool { return x.Accessor == a.Accessor }); i >= 0 {
			mine := next.Aliases[i]
			switch {
			case slices.Contains(keep, mine.ID) == slices.Contains(keep, a.ID):
				return engine.Invalidf("conflicting aliases: %s and %s both belong to the mount %s, and an entity can have only one alias per mount; list the alias to keep in conflicting_alias_ids_to_keep", mine.ID, a.ID, a.Accessor)
			case slices.Contains(keep, mine.ID):
				continue
			}
			if err := s.unindexAlias(ctx, tx, mine, next.ID); err != nil {
				return err
			}
			next.Aliases = slices.Delete(next.Aliases, i, i+1)
		}
		a.MergedFrom = append(slices.Clone(a.MergedFrom), e.ID)
		next.Aliases = append(next.Aliases, a)
		if err := s.indexAlias(ctx, tx, a, next.ID); err != nil {
			return err
		}
	}
	for _, g := range e.Groups {
		if !slices.Contains(next.Groups, g) {
			next.Groups = append(next.Groups, g)
		}
		tx.Put(s.members.key(g, next.ID), nil)
	}
	for _, id := range append([]string{e.ID}, e.Merged...) {
		next.Merged = append(next.Merged, id)
		tx.Put(s.mergedKey(id), []byte(next.ID))
	}
	return nil
}

func (s *Entities) EntityIDs(ctx context.Context, tx *storage.Tx) ([]string, error) {
	return s.list(ctx, tx, "id/")
}

func (s *Entities) EntityNames(ctx context.Context, tx *storage.Tx) ([]string, error) {
	return s.listNames(ctx, tx, func(id string) (string, error) {
		e, err := s.Entity(ctx, tx, id)
		if err != nil || e == nil {
			return "", err
		}
		return e.Name, nil
	})
}

func (s *Entities) EntityAliasIDs(ctx context.Context, tx *storage.Tx) ([]string, error) {
	return s.list(ctx, tx, "alias/")
}
