package dotenv

import (
	"errors"
	"slices"
	"strings"
	"unicode/utf8"
)

const shellWordEnd = " \t\r\n;&|<>()"

var (
	shellEscapes = strings.NewReplacer(`\\`, `\`, `\"`, `"`, `\$`, "$", "\\`", "`", "\\\n", "")

	// dropShellEscapes leaves the characters that are special in double quotes. A space keeps a "$" apart from what follows.
	dropShellEscapes = strings.NewReplacer(`\\`, " ", `\"`, " ", `\$`, " ", "\\`", " ")

	// In sh, an assignment before one of these commands lasts.
	specialBuiltins = strings.Fields("break continue eval exec exit export readonly return set shift times trap unset")

	errShellSyntax = errors.New("the value has a space or a special character outside single quotes. Put the value in single quotes")
)

func readShell(a assignment) (value, rest string, err error) {
	if a.spaceAfterName || !isVariableName(a.name) {
		return "", "", errNotAssignment
	}

	var word strings.Builder
	rest = a.text
	for rest != "" && !startsWithAny(rest, shellWordEnd) {
		startsPath := word.Len() == 0 || strings.HasSuffix(word.String(), ":")
		expandsBraces := a.exported && startsWithAny(rest, "{}")
		expandsPath := startsPath && expandsToPath(rest)
		if expandsBraces || expandsPath {
			return "", "", errShellSyntax
		}

		var part string
		part, rest, err = cutShellPart(rest)
		if err != nil {
			return "", "", err
		}
		word.WriteString(part)
	}

	rest = strings.TrimPrefix(trimIndent(rest), ";")
	if _, isBlank := skipComment(rest); isBlank {
		return word.String(), rest, nil
	}
	if !a.exported && startsWithCommand(rest) {
		return "", "", errNotAssignment
	}
	return "", "", errShellSyntax
}

// expandsToPath detects ~user, and zsh's =command.
func expandsToPath(text string) bool {
	if command, found := strings.CutPrefix(text, "="); found {
		return command != "" && !startsWithAny(command, shellWordEnd)
	}
	return strings.HasPrefix(text, "~")
}

// cutShellPart reads a quoted string, an escaped character, or plain text up to the next character that may be special.
func cutShellPart(text string) (part, rest string, err error) {
	switch text[0] {
	case '\'':
		part, rest, closed := cutQuoted(text)
		if !closed {
			return "", "", errQuotes
		}
		return part, rest, nil
	case '"':
		return cutShellDoubleQuoted(text)
	case '\\':
		continuesNowhere := text == `\` || text == "\\\n"
		if continuesNowhere || text[1] == '\r' {
			return "", "", errShellSyntax
		}
		return strings.TrimPrefix(text[1:2], "\n"), text[2:], nil
	case '`':
		return "", "", errExpansion
	case '$':
		if startsShellExpansion(text[1:]) {
			return "", "", errExpansion
		}
	}

	plain, rest := cutBeforeAny(text[1:], shellWordEnd+"'\"\\`$~={}")
	return text[:1+len(plain)], rest, nil
}

func cutShellDoubleQuoted(text string) (part, rest string, err error) {
	inner, rest, closed := cutEscaped(text)
	if !closed {
		return "", "", errQuotes
	}

	special := dropShellEscapes.Replace(inner)
	afterDollars := strings.Split(special, "$")[1:]
	if strings.Contains(special, "`") || strings.Contains(special, "$$") || slices.ContainsFunc(afterDollars, startsShellExpansion) {
		return "", "", errExpansion
	}
	if strings.Contains(inner, "\\\x01") || strings.Contains(inner, "\\\x7f") { // bash may drop these after a backslash
		return "", "", errShellSyntax
	}
	return shellEscapes.Replace(inner), rest, nil
}

// startsShellExpansion reports whether sh, bash or zsh expands a "$" before the text. A backslash may hide a line break before a name.
func startsShellExpansion(text string) bool {
	isBeyondASCII := text != "" && text[0] >= utf8.RuneSelf
	return isBeyondASCII || startsWithAny(text, letters+digits+`_{([$!#*?@-+=^~'"\`)
}

// startsWithCommand reports whether a shell would run the first word, as in GREETING=hello world. Such a file is not for a shell.
func startsWithCommand(text string) bool {
	word, rest := cutBeforeAny(trimIndent(text), shellWordEnd)
	if _, isLastWord := skipComment(rest); isLastWord && word == "-" { // in zsh, it only modifies a command
		return false
	}

	mayDoNothing := containsOnly(word, `:.'"`) || strings.ContainsAny(word, "$`\\")
	isRedirection := startsWithAny(rest, "<>")
	if mayDoNothing || isRedirection || slices.Contains(specialBuiltins, word) {
		return false
	}

	afterName := strings.TrimLeftFunc(word, func(r rune) bool { return r >= utf8.RuneSelf || isVariableName("_"+string(r)) })
	isAssignment := afterName != word && startsWithAny(afterName, "=+[") // zsh allows names beyond ASCII
	return !isAssignment
}
