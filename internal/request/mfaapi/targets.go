package mfaapi

import (
	"context"
	"slices"

	"github.com/strongroom/strongroom/internal/core/mfa"
	"github.com/strongroom/strongroom/internal/engine"
	"github.com/strongroom/strongroom/internal/request/call"
)

// checkTargets rejects an auth type, group or entity that does not exist, because a typo would leave logins without MFA. Values
// that the enforcement already lists are not checked, so that deleting an entity does not block later updates.
func checkTargets(ctx context.Context, c *call.Call, before, e *mfa.Enforcement) error {
	isAuthType := func(p *call.Place, kind string) (bool, error) { return p.Routing.IsAuthType(kind), nil }
	isGroup := func(p *call.Place, id string) (bool, error) {
		g, err := p.Identities.Group(ctx, c.Tx, id)
		return g != nil, err
	}
	isEntity := func(p *call.Place, id string) (bool, error) {
		entity, err := p.Identities.Entity(ctx, c.Tx, id)
		return entity != nil, err
	}

	lists := []struct {
		name, advice      string
		previous, current []string
		exists            func(p *call.Place, value string) (bool, error)
	}{
		{"auth_method_types", `use a type that "vault auth enable" accepts`, before.Types, e.Types, isAuthType},
		{"identity_group_ids", "use the group's ID, not its name", before.Groups, e.Groups, isGroup},
		{"identity_entity_ids", "use the entity's ID, not its name", before.Entities, e.Entities, isEntity},
	}

	for _, list := range lists {
		for _, value := range list.current {
			if slices.Contains(list.previous, value) {
				continue
			}
			found, err := existsHereOrBelow(ctx, c, func(p *call.Place) (bool, error) { return list.exists(p, value) })
			if err != nil {
				return err
			}
			if !found {
				return engine.Invalidf("%s: %q does not exist: %s", list.name, value, list.advice)
			}
		}
	}
	return nil
}

func existsHereOrBelow(ctx context.Context, c *call.Call, exists func(*call.Place) (bool, error)) (bool, error) {
	found, err := exists(&c.Place)
	if err != nil {
		return false, err
	}
	if found {
		return true, nil
	}

	for _, n := range c.Tree.Below(c.Here, false) {
		p, err := c.Reach(ctx, n.ID)
		if err != nil {
			return false, err
		}
		if p == nil {
			continue
		}

		found, err := exists(p)
		if err != nil {
			return false, err
		}
		if found {
			return true, nil
		}
	}
	return false, nil
}
