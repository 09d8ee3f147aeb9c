package cli

import (
	"fmt"
	"slices"
	"strconv"
	"strings"
	"unicode"

	"github.com/strongroom/strongroom/internal/base/shell"
)

const brailleBlank = '\u2800'

// IsInvisible reports whether a terminal interprets r, or shows it as nothing or as a space. The plain space is not included.
func IsInvisible(r rune) bool {
	return !strconv.IsPrint(r) || r == brailleBlank || unicode.In(r, unicode.Other_Default_Ignorable_Code_Point, unicode.Variation_Selector)
}

// hasOuterSpace reports whether a segment of a path begins or ends with a space.
func hasOuterSpace(path string) bool {
	return slices.ContainsFunc(strings.Split(path, "/"), func(segment string) bool { return segment != strings.Trim(segment, " ") })
}

// EscapeInvisible replaces invisible characters with Go's escapes. It keeps the tabs and line breaks of a message.
func EscapeInvisible(text string) string {
	var escaped strings.Builder
	for _, r := range strings.ReplaceAll(text, "\r\n", "\n") {
		if IsInvisible(r) && r != '\n' && r != '\t' {
			escaped.WriteString(strings.Trim(strconv.QuoteRuneToASCII(r), "'"))
		} else {
			escaped.WriteRune(r)
		}
	}
	return escaped.String()
}

// A NameFormat returns a name as it is printed.
type NameFormat func(name string) string

func PlainName(name string) string { return name }

// On returns f for a pipe. For a terminal, it returns a format that also quotes each name that could be mistaken for another.
func (f NameFormat) On(isTerminal bool) NameFormat {
	if !isTerminal {
		return f
	}

	return func(name string) string {
		looksQuoted := strings.HasPrefix(name, `"`)
		if looksQuoted || hasOuterSpace(name) || strings.ContainsFunc(name, IsInvisible) {
			return EscapeInvisible(strconv.Quote(name))
		}
		return f(name)
	}
}

// OutName formats a name for stdout. Only a terminal gets quotes.
func (sys IO) OutName(name string) string { return NameFormat(PlainName).On(sys.OutIsTerminal)(name) }

// ErrName is OutName for stderr.
func (sys IO) ErrName(name string) string { return NameFormat(PlainName).On(sys.ErrIsTerminal)(name) }

// ReportName is OutName for the commands that work on folders, which quote some names on a pipe too.
func (sys IO) ReportName(name string) string {
	return NameFormat(VisibleName).On(sys.OutIsTerminal)(name)
}

// ShellWord quotes an argument of a suggested command, so that it is both visible and safe to paste.
// It leaves "" empty, as in -namespace=.
func ShellWord(text string) string {
	if text == "" {
		return ""
	}
	if !strings.ContainsFunc(text, IsInvisible) {
		return shell.Quote(text)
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

// WarnOfOuterSpace is for a path that is taken exactly. If the space is a mistake, a deletion would succeed but delete nothing.
func (sys IO) WarnOfOuterSpace(arg string) {
	if hasTrimmableSpace(arg) {
		sys.Warn("WARNING! The path " + strconv.Quote(arg) + " begins or ends with a space, which is part of the name.")
	}
}

// Printable quotes untrusted text, such as an object name, if it has characters that a terminal would interpret.
func Printable(text string) string {
	if strings.ContainsFunc(text, func(r rune) bool { return !strconv.IsPrint(r) }) {
		return strconv.Quote(text)
	}
	return text
}

// VisibleName quotes a name that a terminal would interpret, or whose ends would be invisible.
func VisibleName(name string) string {
	if name == "" || name != strings.TrimSpace(name) {
		return strconv.Quote(name)
	}
	return Printable(name)
}
