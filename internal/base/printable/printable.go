// Package printable keeps untrusted text on one line, and from controlling a terminal. unicode.IsPrint decides what is printable.
package printable

import (
	"strings"
	"unicode"
	"unicode/utf8"
)

// Valid reports whether text is UTF-8, and has only printable characters.
func Valid(text string) bool {
	return utf8.ValidString(text) && !strings.ContainsFunc(text, func(r rune) bool { return !unicode.IsPrint(r) })
}

// Replace substitutes replacement for each character that is not printable, and U+FFFD for invalid UTF-8.
func Replace(text string, replacement rune) string {
	return strings.Map(func(r rune) rune {
		if unicode.IsPrint(r) {
			return r
		}
		return replacement
	}, text)
}

// Line returns the printable words of text, separated by single spaces.
func Line(text string) string { return strings.Join(strings.Fields(Replace(text, ' ')), " ") }
