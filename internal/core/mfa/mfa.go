// Package mfa owns second factors: which logins need one, and the secrets by which people prove theirs. It issues no token.
//
// https://developer.hashicorp.com/vault/docs/auth/login-mfa
package mfa

import (
	"context"
	"encoding/json"
	"fmt"
	"slices"
	"strings"

	"github.com/strongroom/strongroom/engine"
	"github.com/strongroom/strongroom/internal/core/lockout"
	"github.com/strongroom/strongroom/internal/storage"
)

// Enforcement says which logins need a second factor: those that any of its lists names.
type Enforcement struct {
	ID        string   `json:"id" param:"-"`
	Name      string   `json:"name" param:"-"`
	Methods   []string `json:"mfa_method_ids" help:"IDs of the MFA methods, one of which must be passed."`
	Accessors []string `json:"auth_method_accessors" help:"Accessors of the auth methods whose logins need it."`
	Types     []string `json:"auth_method_types" help:"Types of such auth methods."`
	Groups    []string `json:"identity_group_ids" help:"IDs of the groups whose members need it."`
	Entities  []string `json:"identity_entity_ids" help:"IDs of the entities that need it."`
}

// enforcements is the stored form of all of a namespace. Every login reads them, so they are one record.
type enforcements struct {
	All []Enforcement `json:"enforcements"`
}

const (
	enforcementsKey     = "mfa/enforcements"
	totpMethodPrefix    = "mfa/method/"  // of codes
	passkeyMethodPrefix = "mfa/passkey/" // methods of passkeys
	factorPrefix        = "mfa/secret/"  // + method + "/" + entity
)

// Guard decides whether logins have their second factors. Safe for concurrent use.
type Guard struct {
	cache    *storage.Cache[*enforcements]
	lockouts *lockout.Guard
}

// maxTrackedEntities is of how many entities wrong codes are remembered.
const maxTrackedEntities = 10_000

// NewGuard makes the guard of a Session.
func NewGuard() *Guard {
	return &Guard{storage.NewCache[*enforcements](512), lockout.New(maxTrackedEntities)}
}

// namespaceView is the part of tx that belongs to namespace ns, as the functions of this package take it.
func namespaceView(tx *storage.Tx, ns string) storage.View { return tx.View("ns/" + ns + "/") }

// Enforcements are those of namespace ns, in the order of their names. They must not be changed.
func (g *Guard) Enforcements(ctx context.Context, tx *storage.Tx, ns string) ([]Enforcement, error) {
	e, _, err := g.cache.Get(ctx, namespaceView(tx, ns), enforcementsKey, ns, func(b []byte) (*enforcements, error) {
		e := new(enforcements)
		if err := json.Unmarshal(b, e); err != nil {
			return nil, fmt.Errorf("mfa: decode the enforcements: %w", err)
		}
		return e, nil
	})
	if err != nil || e == nil {
		return nil, err
	}
	return e.All, nil
}

// Any says whether one of these namespaces has enforcements.
func (g *Guard) Any(ctx context.Context, tx *storage.Tx, namespaces []string) (bool, error) {
	for _, ns := range namespaces {
		if all, err := g.Enforcements(ctx, tx, ns); err != nil || len(all) > 0 {
			return true, err
		}
	}
	return false, nil
}

const maxEnforcements = 1000

// Enforce stores e in the place of the enforcement of its name; nil for e deletes that.
func (g *Guard) Enforce(ctx context.Context, tx *storage.Tx, ns, name string, e *Enforcement) error {
	existing, err := g.Enforcements(ctx, tx, ns)
	if err != nil {
		return err
	}
	next := slices.DeleteFunc(slices.Clone(existing), func(x Enforcement) bool { return x.Name == name })
	if e != nil {
		next = append(next, *e)
	}
	if len(next) > maxEnforcements {
		return engine.Invalidf("a namespace has at most %d login enforcements", maxEnforcements)
	}
	slices.SortFunc(next, func(a, b Enforcement) int { return strings.Compare(a.Name, b.Name) })
	if len(next) == 0 {
		namespaceView(tx, ns).Delete(enforcementsKey)
		return nil
	}
	return storage.PutJSON(namespaceView(tx, ns), enforcementsKey, enforcements{next})
}
