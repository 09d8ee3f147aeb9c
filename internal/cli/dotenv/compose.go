package dotenv

import (
	"errors"
	"strings"
	"unicode"
)

// An escaped "$" becomes "$$", because Compose interpolates afterwards.
var composeEscapes = strings.NewReplacer(`\a`, "\a", `\b`, "\b", `\f`, "\f", `\n`, "\n", `\r`, "\r", `\t`, "\t", `\v`, "\v",
	`\\`, `\`, `\"`, `"`, `\$`, "$$")

var errOctalEscape = errors.New(`the escape \0 is not supported. Write the character itself, or use single quotes`)

func readCompose(a assignment) (value, rest string, err error) {
	switch {
	case strings.Contains(a.name, ":"), a.name == "export" && a.spaceAfterName: // a colon ends the name, as in YAML
		return "", "", errName
	case strings.Contains(a.name, "/"):
		return "", "", errNotAssignment
	}

	text := strings.TrimLeft(a.text, " \t\v\f\u0085\u00a0")
	if !startsWithAny(text, `'"`) {
		line, rest := cutLine(text)
		line, _, _ = strings.Cut(line, " #")
		value, err = interpolate(strings.TrimRightFunc(line, unicode.IsSpace))
		return value, rest, err
	}

	inner, rest, closed := cutEscaped(text)
	switch {
	case !closed:
		return "", "", errQuotes
	case text[0] == '\'':
		return strings.ReplaceAll(inner, `\'`, "'"), rest, nil
	case strings.Contains(strings.ReplaceAll(inner, `\\`, ""), `\0`):
		return "", "", errOctalEscape
	}

	value, err = interpolate(composeEscapes.Replace(inner))
	return value, rest, err
}

// interpolate reads "$$" as "$", and refuses a variable.
func interpolate(text string) (string, error) {
	if hasDollarBefore(strings.ReplaceAll(text, "$$", ""), letters+"_{") {
		return "", errExpansion
	}
	return strings.ReplaceAll(text, "$$", "$"), nil
}
