package engine

import (
	"strings"
	"unicode"
)

// FoldCase lowercases a name for comparison. Unlike strings.ToLower and strings.EqualFold, it maps a letter only to the
// lower-case letter whose upper case it is. So the Kelvin sign does not match "k", nor "İ" "i", nor "ſ" "s".
func FoldCase(name string) string {
	return strings.Map(func(r rune) rune {
		if lower := unicode.ToLower(r); unicode.ToUpper(lower) == r {
			return lower
		}
		return r
	}, name)
}
