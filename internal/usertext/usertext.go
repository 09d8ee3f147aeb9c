// Package usertext reads text as people save it. Windows editors and PowerShell write a byte-order mark or UTF-16, and old editors end
// lines with CR. All code that reads a user's file, standard input or PEM goes through this package.
package usertext

import (
	"errors"
	"fmt"
	"strings"
	"unicode/utf16"
	"unicode/utf8"

	"golang.org/x/text/encoding/unicode"
	"golang.org/x/text/transform"
)

const byteOrderMark = "\ufeff" // the byte-order mark, in UTF-8

// Decode converts UTF-8, or UTF-16 with a byte-order mark, to UTF-8 without the mark. It refuses anything else, and NUL bytes.
// Errors locate invalid input without quoting it.
func Decode(content []byte) (string, error) {
	decoded, _, err := transform.Bytes(unicode.BOMOverride(transform.Nop), content)
	if err != nil {
		return "", err
	}
	text := string(decoded)
	clear(decoded)

	if strings.Contains(text, "\x00") {
		return "", errors.New("the input has NUL bytes, so it is binary, or UTF-16 without a byte-order mark: save text as UTF-8")
	}
	if !utf8.ValidString(text) {
		return "", fmt.Errorf("line %d is not UTF-8: save the file as UTF-8 (its current encoding may be Windows-1252 or Latin-1)",
			lastLineNumber(validPrefix(text)))
	}
	if wasUTF16 := !utf8.Valid(content); wasUTF16 {
		if err := checkUnrepaired(text, content); err != nil {
			return "", err
		}
	}
	return text, nil
}

// checkUnrepaired refuses text with a U+FFFD that its UTF-16 source does not have. The decoder writes one, and no error, for half
// of a surrogate pair and for an odd last byte.
func checkUnrepaired(text string, source []byte) error {
	rest := source[2:] // after the byte-order mark
	for i, r := range text {
		if len(rest) < 2 {
			return errors.New("the UTF-16 text ends in the middle of a character: the file is cut off")
		}

		unit := string(rest[:2])
		if r == utf8.RuneError && unit != "\xff\xfd" && unit != "\xfd\xff" {
			return fmt.Errorf("line %d is not valid UTF-16: save the file as UTF-8", lastLineNumber(text[:i]))
		}
		rest = rest[2*utf16.RuneLen(r):]
	}
	return nil
}

// validPrefix returns text up to its first invalid UTF-8.
func validPrefix(text string) string {
	for i, r := range text {
		if r == utf8.RuneError && !strings.HasPrefix(text[i:], "\ufffd") {
			return text[:i]
		}
	}
	return text
}

// lastLineNumber returns the 1-based number of the line on which text ends.
func lastLineNumber(text string) int { return strings.Count(Lines(text), "\n") + 1 }

// Lines converts all line endings to \n, and drops a byte-order mark.
func Lines(text string) string {
	text = strings.TrimPrefix(text, byteOrderMark)
	if !strings.Contains(text, "\r") {
		return text
	}
	return strings.NewReplacer("\r\n", "\n", "\r", "\n").Replace(text)
}
