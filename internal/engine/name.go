package engine

import (
	"strings"
	"unicode"
)

// FoldCase lowercases a name for comparison. Unlike strings.ToLower and strings.EqualFold, it folds a letter only if the
// mapping round-trips. So the Kelvin sign does not match "k", "İ" does not match "i", and "ſ" does not match "s".
func FoldCase(name string) string {
	return strings.Map(func(r rune) rune {
		if lower := unicode.ToLower(r); unicode.ToUpper(lower) == r {
			return lower
		}
		return r
	}, name)
}
