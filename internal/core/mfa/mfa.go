// Package mfa implements login MFA. It decides which logins need a second factor. It also stores and verifies users' TOTP secrets and
// passkeys. The package does not issue tokens.
//
// https://developer.hashicorp.com/vault/docs/auth/login-mfa
package mfa

import (
	"context"
	"encoding/json"
	"fmt"
	"slices"
	"strings"

	"github.com/strongroom/strongroom/internal/core/lockout"
	"github.com/strongroom/strongroom/internal/engine"
	"github.com/strongroom/strongroom/internal/storage"
)

// Enforcement requires a second factor for the logins of the listed auth methods, groups and entities. One match is enough.
type Enforcement struct {
	ID        string   `json:"id" param:"-"`
	Name      string   `json:"name" param:"-"`
	Methods   []string `json:"mfa_method_ids" help:"IDs of the MFA methods. A login must be verified with one of these methods."`
	Accessors []string `json:"auth_method_accessors" help:"Accessors of the auth methods whose logins require MFA."`
	Types     []string `json:"auth_method_types" help:"Types of the auth methods whose logins require MFA."`
	Groups    []string `json:"identity_group_ids" help:"IDs of the groups whose members must use MFA."`
	Entities  []string `json:"identity_entity_ids" help:"IDs of the entities that must use MFA."`
}

// enforcements holds all enforcements of a namespace. They are stored as one record, because every login reads all of them.
type enforcements struct {
	All []Enforcement `json:"enforcements"`
}

const (
	enforcementsKey     = "mfa/enforcements"
	totpMethodPrefix    = "mfa/method/"  // + method ID
	passkeyMethodPrefix = "mfa/passkey/" // + method ID
	factorPrefix        = "mfa/secret/"  // + method ID + "/" + entity ID
)

// Guard decides which second factors a login needs, and verifies them. It is safe for concurrent use.
type Guard struct {
	cache    *storage.Cache[*enforcements]
	lockouts *lockout.Guard
}

// maxTrackedEntities limits the entities whose failed attempts are tracked.
const maxTrackedEntities = 10_000

// NewGuard returns a Guard. Each active.Session has its own.
func NewGuard() *Guard {
	return &Guard{storage.NewCache[*enforcements](512), lockout.New(maxTrackedEntities)}
}

func namespaceView(tx *storage.Tx, ns string) storage.View { return tx.View("ns/" + ns + "/") }

// Enforcements returns the enforcements of namespace ns, sorted by name. The caller must not modify them.
func (g *Guard) Enforcements(ctx context.Context, tx *storage.Tx, ns string) ([]Enforcement, error) {
	e, _, err := g.cache.Get(ctx, namespaceView(tx, ns), enforcementsKey, ns, func(b []byte) (*enforcements, error) {
		e := new(enforcements)
		if err := json.Unmarshal(b, e); err != nil {
			return nil, fmt.Errorf("mfa: decode the enforcements: %w", err)
		}
		return e, nil
	})
	if err != nil {
		return nil, err
	}
	if e == nil {
		return nil, nil
	}
	return e.All, nil
}

func (g *Guard) HasEnforcements(ctx context.Context, tx *storage.Tx, namespaces []string) (bool, error) {
	for _, ns := range namespaces {
		all, err := g.Enforcements(ctx, tx, ns)
		if err != nil {
			return true, err
		}
		if len(all) > 0 {
			return true, nil
		}
	}
	return false, nil
}

const maxEnforcements = 1000

// SetEnforcement creates or replaces the named enforcement. If e is nil, it deletes the enforcement.
func (g *Guard) SetEnforcement(ctx context.Context, tx *storage.Tx, ns, name string, e *Enforcement) error {
	existing, err := g.Enforcements(ctx, tx, ns)
	if err != nil {
		return err
	}

	next := slices.DeleteFunc(slices.Clone(existing), func(x Enforcement) bool { return x.Name == name })
	if e != nil {
		next = append(next, *e)
	}
	if len(next) > maxEnforcements {
		return engine.Invalidf("a namespace can have at most %d login enforcements", maxEnforcements)
	}
	slices.SortFunc(next, func(a, b Enforcement) int { return strings.Compare(a.Name, b.Name) })

	if len(next) == 0 {
		namespaceView(tx, ns).Delete(enforcementsKey)
		return nil
	}
	return storage.PutJSON(namespaceView(tx, ns), enforcementsKey, enforcements{next})
}
