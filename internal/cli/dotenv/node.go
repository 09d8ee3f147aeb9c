package dotenv

import (
	"errors"
	"strings"
)

var (
	errNodeSpace  = errors.New("its parsers disagree about a tab, an extra space or an invisible character here. Remove it")
	errNodeEscape = errors.New(`its parsers disagree about a carriage return, or a backslash before a quote. Use other quotes, and no \r`)
)

// readNode refuses whatever Node.js 20, Node.js 24 and npm's dotenv do not all read alike.
func readNode(a assignment) (value, rest string, err error) {
	if !containsOnly(a.name, letters+digits+"_.-") {
		return "", "", errName
	}
	if a.looseExport {
		return "", "", errNodeSpace
	}

	text := strings.TrimLeft(a.text, " ")
	if startsWithAny(text, "'\"`") {
		return readNodeQuoted(text)
	}

	line, rest := cutLine(text)
	value, _, _ = strings.Cut(line, "#")
	value = strings.TrimRight(value, " ")

	takesNextLine := line == "" && text != a.text // in Node.js 24
	hasLineSeparator := strings.Contains(line, "\u2028") || strings.Contains(line, "\u2029")
	if takesNextLine || hasLineSeparator || hasInvisibleEdge(value) {
		return "", "", errNodeSpace
	}
	return value, rest, nil
}

func readNodeQuoted(text string) (value, rest string, err error) {
	value, rest, closed := cutQuoted(text)
	if !closed {
		return "", "", errQuotes
	}

	value = strings.ReplaceAll(value, "\r\n", "\n")
	if strings.HasSuffix(value, `\`) || strings.Contains(value, "\r") {
		return "", "", errNodeEscape
	}
	if text[0] != '"' {
		return value, rest, nil
	}

	if strings.Contains(value, `\r`) {
		return "", "", errNodeEscape
	}
	return strings.ReplaceAll(value, `\n`, "\n"), rest, nil
}
