package cli

import (
	"fmt"
	"slices"
	"strconv"
	"strings"
	"unicode"
)

const brailleBlank = '\u2800'

// isInvisible reports whether a terminal interprets r, or shows it as nothing or as a space. The plain space is not included.
func isInvisible(r rune) bool {
	return !strconv.IsPrint(r) || r == brailleBlank || unicode.In(r, unicode.Other_Default_Ignorable_Code_Point, unicode.Variation_Selector)
}

// hasOuterSpace reports whether a segment of a path begins or ends with a space.
func hasOuterSpace(path string) bool {
	return slices.ContainsFunc(strings.Split(path, "/"), func(segment string) bool { return segment != strings.Trim(segment, " ") })
}

// escapeInvisible replaces invisible characters with Go's escapes. It keeps the tabs and line breaks of a message.
func escapeInvisible(text string) string {
	var escaped strings.Builder
	for _, r := range strings.ReplaceAll(text, "\r\n", "\n") {
		if isInvisible(r) && r != '\n' && r != '\t' {
			escaped.WriteString(strings.Trim(strconv.QuoteRuneToASCII(r), "'"))
		} else {
			escaped.WriteRune(r)
		}
	}
	return escaped.String()
}

// A nameFormat returns a name as it is printed.
type nameFormat func(name string) string

func plainName(name string) string { return name }

// on returns f for a pipe. For a terminal, it returns a format that also quotes each name that could be mistaken for another.
func (f nameFormat) on(isTerminal bool) nameFormat {
	if !isTerminal {
		return f
	}

	return func(name string) string {
		looksQuoted := strings.HasPrefix(name, `"`)
		if looksQuoted || hasOuterSpace(name) || strings.ContainsFunc(name, isInvisible) {
			return escapeInvisible(strconv.Quote(name))
		}
		return f(name)
	}
}

// outName formats a name for stdout. Only a terminal gets quotes.
func (sys IO) outName(name string) string { return nameFormat(plainName).on(sys.OutIsTerminal)(name) }

// errName is outName for stderr.
func (sys IO) errName(name string) string { return nameFormat(plainName).on(sys.ErrIsTerminal)(name) }

// reportName is outName for the commands that work on folders, which quote some names on a pipe too.
func (sys IO) reportName(name string) string {
	return nameFormat(visibleName).on(sys.OutIsTerminal)(name)
}

// shellWord quotes an argument of a suggested command, so that it is both visible and safe to paste.
func shellWord(text string) string {
	if !strings.ContainsFunc(text, isInvisible) {
		return quote(text)
	}

	var word strings.Builder
	for _, b := range []byte(text) {
		// The word has no quote inside, so it is harmless in a shell that does not know this syntax.
		if b < ' ' || b > '~' || b == '\'' || b == '\\' {
			fmt.Fprintf(&word, `\x%02x`, b)
		} else {
			word.WriteByte(b)
		}
	}
	return "$'" + word.String() + "'"
}

// warnOfOuterSpace is for a path that is taken exactly. If the space is a mistake, a deletion would succeed but delete nothing.
func (sys IO) warnOfOuterSpace(arg string) {
	if hasTrimmableSpace(arg) {
		sys.complain(ansiYellow, "WARNING! The path "+strconv.Quote(arg)+" begins or ends with a space, which is part of the name.")
	}
}

// printable quotes untrusted text, such as an object name, if it has characters that a terminal would interpret.
func printable(text string) string {
	if strings.ContainsFunc(text, func(r rune) bool { return !strconv.IsPrint(r) }) {
		return strconv.Quote(text)
	}
	return text
}

// visibleName quotes a name that a terminal would interpret, or whose ends would be invisible.
func visibleName(name string) string {
	if name == "" || name != strings.TrimSpace(name) {
		return strconv.Quote(name)
	}
	return printable(name)
}

// quote is text as one word of a shell.
func quote(text string) string {
	if !strings.ContainsAny(text, " '\"\\$`&|;<>()*?[]#~!{}\t\n") {
		return text
	}
	return "'" + strings.ReplaceAll(text, "'", `'\''`) + "'"
}
