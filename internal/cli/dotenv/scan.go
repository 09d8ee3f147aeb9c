package dotenv

import (
	"strings"
	"unicode"
	"unicode/utf8"
)

// These functions use no regular expressions, which need many seconds for a file of some megabytes.

// assignment is a line that is parsed up to its "=". The dialects differ mostly in what follows.
type assignment struct {
	name           string
	exported       bool
	looseExport    bool // "export" is not followed by exactly one space
	spaceAfterName bool
	text           string // everything after the "=", including later lines
}

func (a assignment) isQuoted() bool { return startsWithAny(trimIndent(a.text), `'"`) }

// printableName is empty if the name may be part of a secret: the start of a URL, or base64 before its padding.
func (a assignment) printableName() string {
	line, _ := cutLine(a.text)
	mayBePadding := trimIndent(line) == "" || line[0] == '='
	if mayBePadding || strings.ContainsAny(a.name, ":/") {
		return ""
	}
	return a.name
}

func cutAssignment(text string) (a assignment, found bool) {
	text = trimIndent(text)
	if after, hasExport := strings.CutPrefix(text, "export"); hasExport && after != trimIndent(after) {
		if a, found := cutName(trimIndent(after)); found {
			a.exported = true
			a.looseExport = !strings.HasPrefix(after, " "+a.name)
			return a, true
		}
	}
	return cutName(text)
}

func cutName(text string) (a assignment, found bool) {
	afterName := strings.TrimLeftFunc(text, isNameCharacter)
	a.name = text[:len(text)-len(afterName)]
	a.spaceAfterName = !strings.HasPrefix(afterName, "=")
	a.text, found = strings.CutPrefix(trimIndent(afterName), "=")
	return a, found && a.name != ""
}

func isNameCharacter(r rune) bool {
	return unicode.IsLetter(r) || unicode.IsNumber(r) || strings.ContainsRune("_.:/-", r)
}

func trimIndent(text string) string { return strings.TrimLeft(text, " \t") }

// cutLine cuts before the first CR or LF.
func cutLine(text string) (line, rest string) { return cutBeforeAny(text, "\r\n") }

func cutBeforeAny(text, characters string) (before, rest string) {
	if i := strings.IndexAny(text, characters); i >= 0 {
		return text[:i], text[i:]
	}
	return text, ""
}

// skipComment skips to the line end, and reports whether only spaces and a comment came before it.
func skipComment(text string) (rest string, isBlank bool) {
	text = trimIndent(text)
	if text != "" && !startsWithAny(text, "#\r\n") {
		return "", false
	}

	_, rest = cutLine(text)
	return rest, true
}

// cutQuoted cuts after the quote that matches text's first byte, and returns what is between the two.
func cutQuoted(text string) (inner, rest string, closed bool) {
	return strings.Cut(text[1:], text[:1])
}

// cutEscaped is like cutQuoted, but skips every character that follows a backslash.
func cutEscaped(text string) (inner, rest string, closed bool) {
	for i := 1; i < len(text); i++ {
		switch text[i] {
		case '\\':
			i++
		case text[0]:
			return text[1:i], text[i+1:], true
		}
	}
	return "", "", false
}

func startsWithAny(text, asciiCharacters string) bool {
	return text != "" && strings.IndexByte(asciiCharacters, text[0]) >= 0
}

const (
	capitals = "ABCDEFGHIJKLMNOPQRSTUVWXYZ"
	letters  = capitals + "abcdefghijklmnopqrstuvwxyz"
	digits   = "0123456789"
)

// cutUniversalLine reads the most common line, NAME=word, which every dialect reads alike. It saves most of the time for a large file.
func cutUniversalLine(text string) (name, value, rest string, found bool) {
	line, rest, _ := strings.Cut(text, "\n")
	name, value, found = strings.Cut(line, "=")
	if !found || name == "" || startsWithAny(name, digits) {
		return "", "", "", false
	}
	return name, value, rest, isWord(name, "_") && isWord(value, "_@%+:,./-")
}

// isWord reports whether the text has only ASCII letters, digits and the given punctuation.
func isWord(text, punctuation string) bool {
	for _, c := range []byte(text) {
		isLower := 'a' <= c && c <= 'z'
		isUpper := 'A' <= c && c <= 'Z'
		isDigit := '0' <= c && c <= '9'
		if !isLower && !isUpper && !isDigit && strings.IndexByte(punctuation, c) < 0 {
			return false
		}
	}
	return true
}

func containsOnly(text, characters string) bool { return strings.TrimLeft(text, characters) == "" }

func isVariableName(name string) bool {
	return startsWithAny(name, letters+"_") && isWord(name, "_")
}

func hasInvisibleEdge(value string) bool {
	first, _ := utf8.DecodeRuneInString(value)
	last, _ := utf8.DecodeLastRuneInString(value)
	return isInvisible(first) || isInvisible(last)
}

// isInvisible is true for what JavaScript trims.
func isInvisible(r rune) bool {
	return unicode.Is(unicode.Z, r) || strings.ContainsRune("\t\n\v\f\r\ufeff", r)
}

// hasDollarBefore reports whether one of the characters follows a "$".
func hasDollarBefore(text, asciiCharacters string) bool {
	for {
		_, after, found := strings.Cut(text, "$")
		if !found || startsWithAny(after, asciiCharacters) {
			return found
		}
		text = after
	}
}
