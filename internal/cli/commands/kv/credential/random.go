package credential

import (
	"strings"
	"unicode"

	"github.com/strongroom/strongroom/internal/base/lazyregexp"
)

// separators split a text into ever smaller words. A password may contain any of them, so the likeliest ones come last.
var separators = [...]string{" \t\r\n", `"'=:,`, `/\@?&;#|<>()[]{}`}

var (
	longBase64 = lazyregexp.New(`^[A-Za-z0-9+/]{40,}=*$`)
	uuid       = lazyregexp.New(`[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}`)
)

// randomWords returns the secret parts among the smallest words of text that look random, whatever syntax surrounds them.
// isExplained is true if text has such a word, a host or public data. Those are no reason to search for a larger word.
func randomWords(text string, level int) (parts []Part, isExplained bool) {
	const shortest = 8
	if len(text) < shortest {
		return nil, false
	}
	if isHost(text) { // clouds generate random host names
		return nil, true
	}
	if decoded, ok := decodeBase64(text); ok {
		return secretParts(withContainer(text, splitText("", decoded))), true
	}

	if level < len(separators) && !longBase64().MatchString(text) {
		for word := range strings.FieldsFuncSeq(text, func(r rune) bool { return strings.ContainsRune(separators[level], r) }) {
			found, isWordExplained := randomWords(word, level+1)
			parts = append(parts, found...)
			isExplained = isExplained || isWordExplained
		}
	}

	isWord := !strings.ContainsAny(text, separators[0])
	if isExplained || !isWord || !looksRandom(text) {
		return parts, isExplained
	}
	return []Part{{Text: text}}, true
}

// looksRandom reports whether word has too many oddities for a name, in all or in one long run of letters and digits.
func looksRandom(word string) bool {
	if uuid().MatchString(word) {
		return true
	}

	const longRun, bytesPerOddity = 16, 5
	enough := 3
	if strings.ContainsAny(word, separators[1]+separators[2]) { // it may be several names, as in charset=utf8mb4
		enough = 5
	}

	total := 0
	for run := range strings.FieldsFuncSeq(word, func(r rune) bool { return !unicode.IsLetter(r) && !unicode.IsDigit(r) }) {
		oddities := countOddities(run)
		if len(run) >= longRun && oddities >= 3 {
			return true
		}
		total += oddities
	}
	return total >= enough && total*bytesPerOddity >= len(word)
}

// countOddities counts what is rare in names: a change between letters and digits, a change of case that starts no word,
// a long number next to a letter, and many consonants in a row.
func countOddities(run string) (n int) {
	if run == "k8s" || run == "k3s" {
		return 0
	}

	is := func(class func(rune) bool, i int) bool { return 0 <= i && i < len(run) && class(rune(run[i])) }
	digit, lower, upper := unicode.IsDigit, unicode.IsLower, unicode.IsUpper
	hasLetter := strings.ContainsFunc(run, unicode.IsLetter)

	var consonants, digits int // in a row
	for i := range len(run) {
		consonants++
		if !strings.Contains("bcdfghjklmnpqrstvwxz", run[i:i+1]) {
			consonants = 0
		}
		digits++
		if !is(digit, i) {
			digits = 0
		}

		startsWord := is(lower, i+1) && is(lower, i+2)
		switch {
		case i > 0 && is(digit, i-1) != is(digit, i),
			is(lower, i-1) && is(upper, i) && !startsWord,
			is(upper, i-2) && is(upper, i-1) && is(lower, i),
			hasLetter && digits > 4,
			consonants > 4:
			n++
		}
	}
	return n
}
