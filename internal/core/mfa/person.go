package mfa

import (
	"context"
	"slices"
	"strings"

	"github.com/strongroom/strongroom/internal/core/identity"
	"github.com/strongroom/strongroom/internal/engine"
	"github.com/strongroom/strongroom/internal/storage"
)

// Person gives access to a user's second factors within one transaction. It includes the factors of entities that were merged
// into the user's entity.
type Person struct {
	Tx         *storage.Tx
	Namespaces []string // IDs of the entity's namespace and its ancestors; the user can enrol in the methods of each namespace
	Entity     *identity.Entity
}

// factor is a user's enrolment in one MFA method: a TOTP secret or a set of passkeys.
type factor struct {
	method Method
	// owner is the ID of the entity that enrolled, and the factor is stored under it. It does not change when entities are merged,
	// because the user's device stores this ID with each passkey and returns it on every use.
	owner string

	// One of these is set, depending on the method's type.
	secret *secret
	ring   *keyring
}

func factorKey(m Method, owner string) string { return factorPrefix + m.ID + "/" + owner }

// loadFactor returns owner's factor for m, or nil if owner has not enrolled.
func loadFactor(ctx context.Context, tx *storage.Tx, m Method, owner string) (*factor, error) {
	v := namespaceView(tx, m.Namespace)
	key := factorKey(m, owner)

	if m.Passkeys != nil {
		ring := new(keyring)
		if _, err := storage.GetJSON(ctx, v, key, ring); err != nil {
			return nil, err
		}
		if len(ring.Keys) == 0 {
			return nil, nil
		}
		return &factor{method: m, owner: owner, ring: ring}, nil
	}

	s := new(secret)
	found, err := storage.GetJSON(ctx, v, key, s)
	if err != nil {
		return nil, err
	}
	if !found || s.Unconfirmed {
		return nil, nil
	}
	return &factor{method: m, owner: owner, secret: s}, nil
}

// save stores changes to an existing factor. Use Person.enrol to store a new secret or passkey.
func (f *factor) save(tx *storage.Tx) error {
	var record any = f.secret
	if f.ring != nil {
		record = f.ring
	}
	return storage.PutJSON(namespaceView(tx, f.method.Namespace), factorKey(f.method, f.owner), record)
}

// ids returns the entity's ID, then the IDs of the entities merged into it. The factor of an earlier ID takes precedence.
func (p Person) ids() []string { return append([]string{p.Entity.ID}, p.Entity.Merged...) }

// mergedFlag returns a pointer to the factor's Merged flag. An entity merge sets the flag on each factor that it keeps.
func (f *factor) mergedFlag() *bool {
	if f.ring != nil {
		return &f.ring.Merged
	}
	return &f.secret.Merged
}

// factor returns the user's factor for m, or nil. A factor inherited through an entity merge is valid
// only if its Merged flag is set. The flag is needed because old data may have a merged entity's factor, even
// after an administrator had reset the user's factors.
func (p Person) factor(ctx context.Context, m Method) (*factor, error) {
	for _, id := range p.ids() {
		f, err := loadFactor(ctx, p.Tx, m, id)
		if err != nil {
			return nil, err
		}
		if f == nil {
			continue
		}
		if id == p.Entity.ID || *f.mergedFlag() {
			return f, nil
		}
	}
	return nil, nil
}

// factors returns the user's factors for all methods, including methods that no enforcement uses.
func (p Person) factors(ctx context.Context) ([]*factor, error) {
	methods, err := Methods(ctx, p.Tx, p.Namespaces...)
	if err != nil {
		return nil, err
	}

	var all []*factor
	for _, m := range methods {
		f, err := p.factor(ctx, m)
		if err != nil {
			return nil, err
		}
		if f != nil {
			all = append(all, f)
		}
	}
	return all, nil
}

func (p Person) EnrolledMethods(ctx context.Context) ([]Method, error) {
	factors, err := p.factors(ctx)
	var methods []Method
	for _, f := range factors {
		methods = append(methods, f.method)
	}
	return methods, err
}

func (p Person) HasFactor(ctx context.Context, m Method) (bool, error) {
	f, err := p.factor(ctx, m)
	return f != nil, err
}

// Reset deletes the user's secrets and passkeys for the given methods.
func (p Person) Reset(methods ...Method) {
	for _, m := range methods {
		for _, id := range p.ids() {
			namespaceView(p.Tx, m.Namespace).Delete(factorKey(m, id))
		}
	}
}

// MergeFactors decides which factors to keep when this transaction merges other entities into p. An entity can have only one factor per
// method, so a conflict fails the merge. With force, the first factor wins, starting with p's.
func (p Person) MergeFactors(ctx context.Context, from []*identity.Entity, force bool) error {
	methods, err := Methods(ctx, p.Tx, p.Namespaces...)
	if err != nil {
		return err
	}

	var conflicts []Method
	for _, m := range methods {
		holders := 0
		for _, e := range slices.Concat([]*identity.Entity{p.Entity}, from) {
			person := Person{p.Tx, p.Namespaces, e}
			f, err := person.factor(ctx, m)
			if err != nil {
				return err
			}
			if f == nil {
				continue
			}

			holders++
			if holders > 1 {
				person.Reset(m)
				continue
			}

			*f.mergedFlag() = true
			if err := f.save(p.Tx); err != nil {
				return err
			}
		}
		if holders > 1 {
			conflicts = append(conflicts, m)
		}
	}

	if len(conflicts) > 0 && !force {
		return engine.Invalidf("several of these entities have a second factor for MFA method %s, but only one factor can be kept: "+
			"delete the other factors with admin-destroy, or set force=true to keep the first factor found. "+
			"The merge checks to_entity_id first, then from_entity_ids in order", methodIDs(conflicts))
	}
	return nil
}

// CheckAliasMove checks whether an alias may move from p to another entity. It rejects the move if p has a second factor and the
// other entity has none. After such a move, anyone with the alias's password could enrol a new factor.
func (p Person) CheckAliasMove(ctx context.Context, to *identity.Entity) error {
	sourceMethods, err := p.EnrolledMethods(ctx)
	if err != nil {
		return err
	}
	if len(sourceMethods) == 0 {
		return nil
	}

	targetMethods, err := Person{p.Tx, p.Namespaces, to}.EnrolledMethods(ctx)
	if err != nil {
		return err
	}
	if len(targetMethods) > 0 {
		return nil
	}

	return engine.Invalidf("the alias would lose its second factor: "+
		"entity %s has a second factor for MFA method %s, but entity %s has none. "+
		"Merge the two entities with identity/entity/merge. If the entities are different people, delete the alias and create it again",
		p.Entity.ID, methodIDs(sourceMethods), to.ID)
}

func methodIDs(methods []Method) string {
	ids := make([]string, len(methods))
	for i, m := range methods {
		ids[i] = m.ID
	}
	return strings.Join(ids, ", ")
}
