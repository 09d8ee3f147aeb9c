package identity

import (
	"context"

	"github.com/strongroom/strongroom/internal/engine"
	"github.com/strongroom/strongroom/internal/storage"
)

// CheckExternal rejects an external_id or issuer that is too long. name is the parameter name for the error.
func CheckExternal(name, value string) error {
	if len(value) > 4*maxName {
		return engine.Invalidf("%s is longer than %d bytes", name, 4*maxName)
	}
	return nil
}

// EntityByExternalID returns the entity with that external ID, or nil.
func (s *Entities) EntityByExternalID(ctx context.Context, tx *storage.Tx, id string) (*Entity, error) {
	e, err := s.entityByIndexKey(ctx, tx, s.externalKey(id))
	if err != nil {
		return nil, err
	}
	if e == nil || e.ExternalID != id { // in old data, the key may have outlived the field
		return nil, nil
	}
	return e, nil
}

// indexExternalID updates the key of e's external ID, unless another entity has that ID. old is nil for a new entity.
func (s *Entities) indexExternalID(ctx context.Context, tx *storage.Tx, old, e *Entity) error {
	if old != nil && old.ExternalID == e.ExternalID {
		return nil
	}

	if old != nil && old.ExternalID != "" {
		tx.Delete(s.externalKey(old.ExternalID))
	}
	if e.ExternalID == "" {
		return nil
	}

	other, err := s.EntityByExternalID(ctx, tx, e.ExternalID)
	if err != nil {
		return err
	}
	if other != nil && other.ID != e.ID {
		return engine.Invalidf("the entity %s already has the external_id %q: change that entity, or choose another external_id",
			other.ID, e.ExternalID)
	}

	tx.Put(s.externalKey(e.ExternalID), []byte(e.ID))
	return nil
}
