package accessapi

import (
	"cmp"
	"context"
	"errors"
	"maps"
	"slices"

	"github.com/strongroom/strongroom/engine"
	"github.com/strongroom/strongroom/internal/accessreport"
	"github.com/strongroom/strongroom/internal/core/acl"
	"github.com/strongroom/strongroom/internal/core/policy"
	"github.com/strongroom/strongroom/internal/request/call"
)

const (
	defaultSecrets = 20
	maxDecisions   = 50_000_000 // of one dry run
	maxNamed       = 200_000    // secrets in one response
)

var errTooManyDecisions = errors.New("the dry run has reached maxDecisions")

// dryRunner compares the access of each holder before and after a policy is written.
type dryRunner struct {
	*scope
	changed *policy.Policy // the old and new forms of the rules that differ
	indexes []secretIndex
	out     accessreport.DryRun

	limit, perChange int // of effects, and of secrets in a change
	decisions, named int
	tokens           tokenGroups
	known            map[string][]accessreport.Change // by policies, and by entity if they are templated
}

func dryRun(ctx context.Context, c *call.Call, req *engine.Request, text string) (_ *engine.Response, err error) {
	d := &dryRunner{scope: newScope(c, &c.Place), tokens: tokenGroups{}, known: map[string][]accessreport.Change{}}
	if d.limit, err = readLimit(req, "limit"); err != nil {
		return nil, err
	}
	if d.perChange, err = readLimit(req, "secrets"); err != nil {
		return nil, err
	}
	prefixes, err := d.prepare(ctx, req.Data.String("name"), text)
	if err != nil {
		return nil, err
	}
	mounts, err := mountsBelow(ctx, c, req)
	if err != nil {
		return nil, err
	}
	if d.indexes, err = loadSecrets(ctx, d.scope, mounts, prefixes); err != nil {
		return nil, err
	}
	if len(d.indexes) > 0 {
		err = d.visitHolders(ctx, d.check)
	}
	if d.out.Incomplete = errors.Is(err, errTooManyDecisions); d.out.Incomplete {
		d.warn("The report is incomplete, because the change affects too many holders and secrets. Preview fewer rules at a time.")
	} else if err != nil {
		return nil, err
	}
	return &engine.Response{Data: d.out, Warnings: appendTruncated(d.warnings, len(d.out.Effects), d.out.Total)}, nil
}

// prepare loads the policies before and after the write. It returns the prefixes of all paths whose access can change.
func (d *dryRunner) prepare(ctx context.Context, name, text string) (prefixSet, error) {
	draft := d.begin() // never committed
	old, err := d.ACLs.Policy(ctx, draft, name)
	if err != nil {
		return nil, err
	}
	if err := d.ACLs.Put(draft, name, text); err != nil {
		return nil, err
	}
	updated, err := d.ACLs.Policy(ctx, draft, name)
	if err != nil {
		return nil, err
	}
	d.warnings = updated.Warnings()
	d.out = accessreport.DryRun{Policy: name, Exists: old != nil, Effects: []accessreport.Effect{}}
	if d.out.Rules, d.changed = diffRules(cmp.Or(old, &policy.Policy{}), updated); d.changed.Templated() {
		d.warn("Templated rules were checked for existing entities. They also apply to anyone who logs in for the first time.")
	}
	prefixes := prefixesOf(d.changed.Rules)
	if err := d.loadPolicies(ctx, prefixes.overlaps); err != nil {
		return nil, err
	}
	d.before = maps.Clone(d.policies)
	d.policies[name] = cmp.Or(updated.Only(prefixes.overlaps), &policy.Policy{Name: name})
	return prefixes, nil
}

func prefixesOf(rules []policy.Rule) prefixSet {
	prefixes := make([]string, len(rules))
	for i, r := range rules {
		prefixes[i] = r.Prefix()
	}
	return newPrefixSet(prefixes)
}

// diffRules describes the rules that differ, and returns a policy with their old and new forms.
func diffRules(old, updated *policy.Policy) ([]accessreport.RuleChange, *policy.Policy) {
	changes, changed := []accessreport.RuleChange{}, &policy.Policy{}
	if old.DeniesAll {
		changed.Rules = append(changed.Rules, policy.Rule{Path: "*"})
	}
	removed := map[string]policy.Rule{}
	for _, r := range old.Rules {
		removed[r.Path] = r
	}
	for _, r := range updated.Rules {
		change := accessreport.RuleChange{Path: r.Path, Before: []string{}, After: r.Capabilities.Names()}
		if before, ok := removed[r.Path]; ok {
			if delete(removed, r.Path); before.Equal(r) {
				continue
			}
			change.Before, changed.Rules = before.Capabilities.Names(), append(changed.Rules, before)
		}
		changes, changed.Rules = append(changes, change), append(changed.Rules, r)
	}
	for _, path := range slices.Sorted(maps.Keys(removed)) {
		changes = append(changes, accessreport.RuleChange{Path: path, Before: removed[path].Capabilities.Names(), After: []string{}})
		changed.Rules = append(changed.Rules, removed[path])
	}
	return changes, changed
}

func (d *dryRunner) check(h *holder) error {
	if h.refusal != nil || !slices.Contains(acl.WithIdentity(h.policies, h.caller), d.out.Policy) {
		return nil
	}
	changes, err := d.changesOf(h)
	if err != nil || len(changes) == 0 {
		return err
	}
	described, ok := h.describe()
	if !ok {
		return nil
	}
	if row, seen := d.tokens.rowOf(h, d.out.Total); seen {
		if row < d.limit {
			d.out.Effects[row].Tokens++
		}
		return nil
	}
	if d.out.Total++; d.out.Total > d.limit {
		return nil
	}
	changes = slices.Clone(changes)
	for i, change := range changes {
		changes[i].Secrets = change.Secrets[:min(len(change.Secrets), maxNamed-d.named)]
		d.named += len(changes[i].Secrets)
	}
	d.out.Effects = append(d.out.Effects, accessreport.Effect{Holder: described, Changes: changes})
	return nil
}
