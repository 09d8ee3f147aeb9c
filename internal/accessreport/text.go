package accessreport

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"
)

// Phrases returns each condition as words that can follow "only".
func (c Conditions) Phrases() []string {
	var phrases []string
	for _, name := range slices.Sorted(maps.Keys(c.If)) {
		phrases = append(phrases, fmt.Sprintf("if %s is %q", name, c.If[name]))
	}

	words := map[string]string{
		"parameters":  "with certain parameters",
		"wrapping":    "with response wrapping",
		"list_filter": "for keys that pass the policy's list filter",
		"event_types": "for certain event types",
	}
	for _, name := range c.Restrictions {
		phrases = append(phrases, cmp.Or(words[name], name))
	}
	return phrases
}

// String returns the rule on one line.
func (r Rule) String() string {
	text := fmt.Sprintf("%q [%s]", r.Path, strings.Join(r.Capabilities, ", "))
	if r.Line == 0 {
		return text
	}
	return fmt.Sprintf("%s in %s, line %d", text, r.Policy, r.Line)
}
