package accessapi

import (
	"fmt"
	"slices"

	"github.com/strongroom/strongroom/internal/accessreport"
	"github.com/strongroom/strongroom/internal/core/acl"
	"github.com/strongroom/strongroom/internal/core/policy"
	"github.com/strongroom/strongroom/internal/request/call"
)

// level is how much access a holder has to one request.
type level int

const (
	denied level = iota
	restricted
	unrestricted
)

// levelOf returns the most that any of acls allows.
func levelOf(acls []*policy.ACL, t call.Target) level {
	best := denied
	for _, a := range acls {
		if t.Grants(a, "").Allowed {
			if best = restricted; restrictions(a, "", t) == nil {
				return unrestricted
			}
		}
	}
	return best
}

// changesOf returns what h gains and loses. The caller must not change the result.
func (d *dryRunner) changesOf(h *holder) ([]accessreport.Change, error) {
	sets := h.policySets()
	all := d.policies.pick(sets[0])
	key := fmt.Sprint(h.chooses, namesKey(all))
	if h.caller != nil && d.dependsOnEntity(all) {
		key += h.caller.Entity.ID
	}
	if changes, ok := d.known[key]; ok {
		return changes, nil
	}
	rules := slices.DeleteFunc(slices.Clone(d.changed.Rules), func(r policy.Rule) bool { return r.Templated() })
	if h.caller != nil && d.changed.Templated() {
		for _, p := range acl.Fill([]*policy.Policy{d.changed}, h.caller) {
			rules = slices.Concat(rules, p.Rules, p.Limits)
		}
	}
	var before, after []*policy.ACL
	for _, names := range sets {
		before, after = append(before, compile(d.before.pick(names), h.caller).acl), append(after, compile(d.policies.pick(names), h.caller).acl)
	}
	changes, err := d.compare(before, after, prefixesOf(rules))
	if (len(d.known)+1)*d.perChange > maxNamed/4 {
		clear(d.known)
	}
	d.known[key] = changes
	return changes, err
}

// compare checks every action on the secrets below the prefixes.
func (d *dryRunner) compare(before, after []*policy.ACL, prefixes prefixSet) (changes []accessreport.Change, _ error) {
	for _, index := range d.indexes {
		for _, a := range actionsOf(index.mounted) {
			for name, target := range index.targets(a, prefixes) {
				if d.decisions += len(before) + len(after); d.decisions > maxDecisions {
					return nil, errTooManyDecisions
				}
				kind := changeKind(levelOf(before, target), levelOf(after, target))
				if kind == "" {
					continue
				}
				i := slices.IndexFunc(changes, func(c accessreport.Change) bool { return c.Change == kind && c.Action == a.name })
				if i < 0 {
					i, changes = len(changes), append(changes, accessreport.Change{Change: kind, Action: a.name})
				}
				if changes[i].Total++; changes[i].Total <= d.perChange {
					changes[i].Secrets = append(changes[i].Secrets, index.path+name)
				}
			}
		}
	}
	return changes, nil
}

func changeKind(before, after level) string {
	switch {
	case after == before:
		return ""
	case after > before:
		return "gains"
	case after == denied:
		return "loses"
	}
	return "restricted"
}
