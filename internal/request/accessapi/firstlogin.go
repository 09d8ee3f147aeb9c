package accessapi

import (
	"context"
	"fmt"
	"maps"
	"slices"

	"github.com/strongroom/strongroom/internal/accessreport"
	"github.com/strongroom/strongroom/internal/core/policy"
)

// solveChanged finds the alias values with which a changed templated rule matches an existing secret.
func (d *dryRunner) solveChanged(ctx context.Context) error {
	found := map[string]policy.Bindings{}
	for _, r := range d.changed.Rules {
		if len(r.Accessors()) == 0 {
			continue
		}
		for _, index := range d.indexes {
			for _, a := range actionsOf(index.mounted) {
				for _, target := range index.targets(a, prefixSet{r.Prefix()}) {
					if err := ctx.Err(); err != nil {
						return err
					}
					solutions, complete := r.Solve(a.op, target.Path)
					if !complete || len(found) > maxLimit {
						d.out.Incomplete = true
						return nil
					}
					for _, bindings := range solutions {
						found[fmt.Sprintf("%q", bindings)] = bindings
					}
				}
			}
		}
	}
	for _, key := range slices.Sorted(maps.Keys(found)) {
		d.solutions = append(d.solutions, found[key])
	}
	return nil
}

// checkFirstLogins reports how the changed templated rules affect those who can log in by a role, even if they never have.
func (d *dryRunner) checkFirstLogins(ctx context.Context, role *holder) error {
	for _, bindings := range d.solutions {
		if !role.loginSets(bindings) {
			continue
		}
		alias, _ := role.aliasWith(bindings)
		subjects, possible := role.subjects(alias)
		if !possible {
			continue
		}
		before, after := d.compileBoth(role, func(ps []*policy.Policy) ruleSet { return compileAssuming(ps, role, bindings) })
		changes, err := d.compare(ctx, before, after, prefixesOf(d.changed.Fill(bindings.Value).Rules))
		if err != nil {
			return err
		}
		if effect := (accessreport.Effect{Holder: role.Holder, If: bindings, Changes: changes}); len(changes) > 0 {
			effect.Subjects = subjects
			d.add(effect)
		}
	}
	return nil
}
