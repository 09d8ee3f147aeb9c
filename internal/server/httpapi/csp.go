package httpapi

import (
	"slices"
	"strings"
)

const cspHeader = "Content-Security-Policy"

// A cspDirective is one part of a content security policy.
type cspDirective struct {
	name string // in lower case
	text string // with the name
}

// A cspPolicy is a content security policy. A browser enforces each policy of a response separately.
type cspPolicy []cspDirective

// parseCSP reads a header's values. Each value may have several policies, separated by commas.
func parseCSP(values []string) []cspPolicy {
	var policies []cspPolicy
	for list := range strings.SplitSeq(strings.Join(values, ","), ",") {
		var policy cspPolicy
		for text := range strings.SplitSeq(list, ";") {
			if words := strings.Fields(text); len(words) > 0 {
				policy = append(policy, cspDirective{strings.ToLower(words[0]), strings.TrimSpace(text)})
			}
		}

		if len(policy) > 0 {
			policies = append(policies, policy)
		}
	}
	return policies
}

func (p cspPolicy) has(name string) bool {
	return slices.ContainsFunc(p, func(d cspDirective) bool { return d.name == name })
}

// fill returns p, followed by the directives of other that p does not name.
func (p cspPolicy) fill(other cspPolicy) cspPolicy {
	filled := slices.Clone(p)
	for _, d := range other {
		if !filled.has(d.name) {
			filled = append(filled, d)
		}
	}
	return filled
}

func (p cspPolicy) String() string {
	var texts []string
	for _, d := range p {
		texts = append(texts, d.text)
	}
	return strings.Join(texts, "; ")
}

// mergeCSP returns header values that keep the current directives, unless a custom policy names them.
// They allow nothing that the custom policies forbid.
func mergeCSP(current, custom []string) []string {
	policies := parseCSP(custom)
	var named cspPolicy
	for _, policy := range policies {
		named = named.fill(policy)
	}

	var merged []string
	for _, policy := range parseCSP(current) {
		merged = append(merged, named.fill(policy).String())
	}

	// In a merged policy, our script-src would take precedence over a stricter default-src, and one custom policy over the next.
	isFullyMerged := len(merged) > 0 && len(policies) == 1 && !named.has("default-src")
	if isFullyMerged {
		return merged
	}

	for _, policy := range policies {
		if text := policy.String(); !slices.Contains(merged, text) {
			merged = append(merged, text)
		}
	}
	return merged
}
