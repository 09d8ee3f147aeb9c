package policy

import (
	"fmt"
	"strings"
)

// Warnings describes what is valid in p, but probably not what its author meant.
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
		if !strings.Contains(strings.TrimSuffix(pattern, "*"), "*") {
			continue
		}
		effect := "does not grant or restrict access to paths with any other text in that position"
		if r.Capabilities&Deny != 0 {
			effect = "does NOT deny paths with any other text in that position: other rules still decide access to them"
		}
		warnings = append(warnings, fmt.Sprintf(`line %d: path %q: a "*" before the end is not a wildcard, and matches only the character "*". This rule %s. Use "+" to match one whole segment`,
			r.Line, r.Path, effect))
	}
	return warnings
}
