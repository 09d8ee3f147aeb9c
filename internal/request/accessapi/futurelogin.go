package accessapi

import (
	"context"
	"fmt"
	"maps"
	"reflect"
	"slices"

	"github.com/strongroom/strongroom/internal/accessreport"
	"github.com/strongroom/strongroom/internal/core/policy"
)

// checkFutureLogins reports how the change affects a role's logins through templated rules, even if nobody has
// logged in yet. It checks unchanged templated rules too, because a changed rule can hide or uncover them.
func (d *dryRunner) checkFutureLogins(ctx context.Context, role *holder, names []string) error {
	templated := &policy.Policy{}
	candidates := map[string]policy.Bindings{}
	for _, p := range append(d.policies.pick(names), d.changed) {
		for _, r := range p.Rules {
			if !slices.Contains(r.Accessors(), role.mountAccessor) {
				continue
			}
			solutions, err := d.solve(ctx, r)
			if err != nil {
				return err
			}

			templated.Rules = append(templated.Rules, r)
			for key, bindings := range solutions {
				_, someoneCanLogIn := role.subjectsWith(bindings)
				isNewAtLogin := someoneCanLogIn && role.loginCanSet(bindings) && !role.hasValues(bindings)
				if isNewAtLogin {
					candidates[key] = bindings
				}
			}
		}
	}
	if len(templated.Rules) == 0 {
		return nil
	}

	candidates[""] = nil // for the role's likely values alone
	return d.addLoginEffects(ctx, role, templated, candidates)
}

// addLoginEffects reports what role gains and loses through the templated rules, for each candidate set of template values.
// It tries each set alone and with the role's likely values, and reports the second result only if it differs.
func (d *dryRunner) addLoginEffects(
	ctx context.Context, role *holder, templated *policy.Policy, candidates map[string]policy.Bindings,
) error {
	reported := map[string]bool{}
	for _, key := range slices.Sorted(maps.Keys(candidates)) {
		var previous []accessreport.Change
		withLikely := mergeBindings(role.likelyValues, candidates[key])
		for _, bindings := range []policy.Bindings{candidates[key], withLikely} {
			id := fmt.Sprintf("%q", bindings)
			if len(bindings) == 0 || reported[id] {
				continue
			}

			before, after := d.compileBoth(role, func(ps []*policy.Policy) ruleSet { return role.compileWith(ps, bindings) })
			expanded := templated.Fill(role.valuesWith(bindings))
			changes, err := d.compare(ctx, before, after, prefixesOf(expanded.Rules))
			if err != nil {
				return err
			}

			if len(changes) > 0 && !reflect.DeepEqual(changes, previous) {
				effect := accessreport.Effect{Holder: role.Holder, If: bindings, Changes: slices.Clone(changes)}
				effect.Subjects, _ = role.subjectsWith(bindings)
				d.add(effect)
			}
			reported[id] = true
			previous = changes
		}
	}
	return nil
}

// mergeBindings gives b precedence.
func mergeBindings(a, b policy.Bindings) policy.Bindings {
	merged := policy.Bindings{}
	maps.Copy(merged, a)
	maps.Copy(merged, b)
	return merged
}

// solve returns the distinct values with which a templated rule matches a secret that the change can affect.
func (d *dryRunner) solve(ctx context.Context, r policy.Rule) (map[string]policy.Bindings, error) {
	cacheKey := fmt.Sprint(r.Path, r.Options())
	if cached, ok := d.solutions[cacheKey]; ok {
		return cached, nil
	}

	found := map[string]policy.Bindings{}
	d.solutions[cacheKey] = found // before it is filled, so that an incomplete result is cached too
	for _, index := range d.indexes {
		for _, a := range index.actions {
			for _, target := range index.targets(a, prefixSet{r.Prefix()}) {
				if err := ctx.Err(); err != nil {
					return nil, err
				}
				if !d.prefixes.overlaps(target.Path) {
					continue
				}

				solutions, complete := r.Solve(a.op, target.Path)
				if !complete || d.solutionCount > maxLimit {
					d.out.Incomplete = true
					return found, nil
				}
				for _, bindings := range solutions {
					if key := fmt.Sprintf("%q", bindings); found[key] == nil {
						found[key] = bindings
						d.solutionCount++
					}
				}
			}
		}
	}
	return found, nil
}
