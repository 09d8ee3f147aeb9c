package accessapi

import (
	"context"
	"fmt"
	"slices"

	"github.com/strongroom/strongroom/internal/accessreport"
	"github.com/strongroom/strongroom/internal/core/acl"
	"github.com/strongroom/strongroom/internal/core/policy"
	"github.com/strongroom/strongroom/internal/engine"
	"github.com/strongroom/strongroom/internal/request/call"
)

// level is how much access a holder has to one request.
type level int

const (
	denied level = iota
	restricted
	unrestricted
)

// levelOf returns the highest level that any of acls allows.
func levelOf(acls []*policy.ACL, t call.Target) level {
	best := denied
	for _, a := range acls {
		if !t.Grants(a, "").Allowed {
			continue
		}
		if restrictions(a, "", t) == nil {
			return unrestricted
		}
		best = restricted
	}
	return best
}

// changesOf returns what h gains and loses. The caller must not change the result.
func (d *dryRunner) changesOf(ctx context.Context, h *holder) ([]accessreport.Change, error) {
	all := d.policies.pick(acl.WithIdentity(h.policies, h.caller))
	key := fmt.Sprint(h.choosesPolicies, namesKey(all))
	if h.choosesPolicies || d.dependsOnEntity(all) {
		key += h.identityKey()
	}
	if changes, ok := d.changeCache[key]; ok {
		return changes, nil
	}

	rules := slices.DeleteFunc(slices.Clone(d.changed.Rules), func(r policy.Rule) bool { return r.Templated() })
	if d.changed.Templated() {
		for _, p := range h.expandTemplates([]*policy.Policy{d.changed}) {
			rules = slices.Concat(rules, p.Rules, p.Limits)
		}
	}

	before, after := d.compileBoth(h, h.compile)
	changes, err := d.compare(ctx, before, after, prefixesOf(rules))

	// Bound the cache's memory, by an estimate of the secret names in it.
	const maxCachedNames = maxListedSecrets / 4
	cachedNames := (len(d.changeCache) + 1) * d.secretsPerChange
	if cachedNames > maxCachedNames {
		clear(d.changeCache)
	}
	d.changeCache[key] = changes
	return changes, err
}

// compileBoth returns an ACL for each of h's policy sets, before and after the change.
func (d *dryRunner) compileBoth(h *holder, build func([]*policy.Policy) ruleSet) (before, after []*policy.ACL) {
	for _, names := range h.policySets() {
		before = append(before, build(d.before.pick(names)).acl)
		after = append(after, build(d.policies.pick(names)).acl)
	}
	return before, after
}

// compare checks every action on the secrets below the prefixes.
func (d *dryRunner) compare(ctx context.Context, before, after []*policy.ACL, prefixes prefixSet) (changes []accessreport.Change, _ error) {
	for _, index := range d.indexes {
		for _, a := range index.actions {
			action := a.String()
			for name, target := range index.targets(a, prefixes) {
				if err := ctx.Err(); err != nil {
					return nil, err
				}

				kind := changeKind(before, after, target)
				if kind == "" {
					continue
				}

				i := slices.IndexFunc(changes, func(c accessreport.Change) bool { return c.Change == kind && c.Action == action })
				if i < 0 {
					i = len(changes)
					changes = append(changes, accessreport.Change{Change: kind, Action: action})
				}
				changes[i].Total++
				if changes[i].Total <= d.secretsPerChange {
					changes[i].Secrets = append(changes[i].Secrets, index.path+name)
				}
			}
		}
	}
	return changes, nil
}

// changeKind returns a value of Change.Change, or "" if the access stays the same.
func changeKind(before, after []*policy.ACL, t call.Target) string {
	sameConstraints := func(a, b *policy.ACL) bool {
		x, y := a.DecidingRule(t.Operation, t.Path), b.DecidingRule(t.Operation, t.Path)
		if x == nil || y == nil {
			return x == y
		}
		if t.Operation == engine.Subscribe {
			return slices.Equal(x.EventTypes, y.EventTypes)
		}
		return x == y || x.SameConstraints(y)
	}

	oldLevel, newLevel := levelOf(before, t), levelOf(after, t)
	switch {
	case newLevel > oldLevel:
		return "gains"
	case newLevel < oldLevel:
		if newLevel == denied {
			return "loses"
		}
		return "restricted"
	case newLevel == restricted && !slices.EqualFunc(before, after, sameConstraints):
		return "constraints"
	}
	return ""
}
