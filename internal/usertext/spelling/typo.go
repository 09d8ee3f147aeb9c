package spelling

import (
	"strings"
	"unicode"
	"unicode/utf8"
)

// With one letter changed, anything shorter would match most names.
const minTypoLength = 4

// MatchesWithTypo reports whether typed occurs at the start of a word in text, with at most one wrong, missing, extra or swapped letter.
// Unlike Closest, it does not allocate, so a search can call it for every name.
func MatchesWithTypo(text, typed string) bool {
	if utf8.RuneCountInString(typed) < minTypoLength {
		return false
	}

	inWord := false
	for i, r := range text {
		if !inWord && hasPrefixWithTypo(text[i:], typed) {
			return true
		}
		inWord = unicode.IsLetter(r)
	}
	return false
}

func hasPrefixWithTypo(text, typed string) bool {
	for typed != "" {
		want, textRest := cutRune(text)
		got, typedRest := cutRune(typed)
		if got != want {
			swapped := strings.HasPrefix(textRest, got) && strings.HasPrefix(typedRest, want) &&
				strings.HasPrefix(textRest[len(got):], typedRest[len(want):])
			return swapped ||
				strings.HasPrefix(textRest, typedRest) || // a wrong letter
				strings.HasPrefix(textRest, typed) || // a missing letter
				strings.HasPrefix(text, typedRest) // an extra letter
		}
		text, typed = textRest, typedRest
	}
	return true
}

func cutRune(s string) (first, rest string) {
	_, size := utf8.DecodeRuneInString(s)
	return s[:size], s[size:]
}
