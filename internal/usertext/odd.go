package usertext

import (
	"fmt"
	"strings"
)

// oddCharacters lists characters that web pages and word processors substitute for ordinary ones, with advice for each.
var oddCharacters = []struct{ characters, cause string }{
	{"\u00a0\u2002\u2003\u2007\u2009\u202f\u3000", "a special space character: use an ordinary space"},
	{"“”„‟«»", `a typographic quote: replace it with a straight double quote (")`},
	{"‘’‚", "a typographic quote: replace it with a straight quote"},
	{"‐‑‒–—−", "a typographic dash: replace it with a hyphen (-)"},
	{"\u200b\u200c\u200d\u2060\ufeff", "an invisible character: type the line again"},
	{"\x00\x1b", "a control character: type the line again"},
}

// Explain adds a hint to a syntax error if its line contains an unusual character. Lines count from 1.
func Explain(err error, text string, line int) error {
	lines := strings.Split(Lines(text), "\n")
	if line < 1 || line > len(lines) {
		return err
	}
	for _, o := range oddCharacters {
		if strings.ContainsAny(lines[line-1], o.characters) {
			return fmt.Errorf("%w: the line has %s", err, o.cause)
		}
	}
	return err
}
