package policy

import (
	"fmt"
	"strings"
)

// Warnings describes parts of p that are valid, but probably mistakes.
func (p *Policy) Warnings() []string {
	if len(p.Rules) == 0 {
		return []string{"the policy allows nothing: it has no path \"…\" { … } block"}
	}

	var warnings []string
	for _, r := range p.Rules {
		pattern := r.Path
		if r.template != nil {
			pattern = sample(r.template)
		}
		hasInnerStar := strings.Contains(strings.TrimSuffix(pattern, "*"), "*")
		if !hasInnerStar {
			continue
		}

		effect := "does not grant or restrict access to paths that would match only if that \"*\" were a wildcard"
		if r.Capabilities&Deny != 0 {
			effect = "does NOT deny paths that would match only if that \"*\" were a wildcard. " +
				"Other rules still decide access to those paths"
		}
		warnings = append(warnings, fmt.Sprintf(`line %d: path %q: "*" is a wildcard only at the end of a path. `+
			`Elsewhere it matches only the character "*". This rule %s. Use "+" to match one whole segment`,
			r.Line, r.Path, effect))
	}
	return warnings
}
