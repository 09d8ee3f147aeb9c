package usertext

import (
	"bytes"
	"errors"
	"fmt"
	"strconv"
	"unicode/utf16"
	"unicode/utf8"
)

// Exact returns content as a string with the same bytes, a byte-order mark included. It refuses content that a JSON
// string cannot carry unchanged, which is anything but UTF-8.
func Exact(content []byte) (string, error) {
	if utf8.Valid(content) {
		return string(content), nil
	}
	if _, err := Decode(content); err != nil {
		return "", err
	}
	return "", errors.New("the input is UTF-16: save the file as UTF-8")
}

// CheckUnicode refuses JSON that encoding/json would change without an error. That package decodes invalid UTF-8, and an
// escaped surrogate without its partner, as U+FFFD. The error names the line and never the content.
// Every request body passes through here, and validating with jsontext is many times slower.
func CheckUnicode(json []byte) error {
	if !utf8.Valid(json) {
		_, err := Exact(json)
		return err
	}

	for rest := json; ; {
		at := bytes.IndexByte(rest, '\\')
		if at < 0 {
			return nil
		}
		rest = rest[at:]

		first := escapedUnit(rest)
		if !utf16.IsSurrogate(first) {
			rest = rest[min(2, len(rest)):] // also skips the escaped character, which may be a backslash
			continue
		}

		second := escapedUnit(rest[escapeLength:])
		if utf16.DecodeRune(first, second) == utf8.RuneError {
			return fmt.Errorf(`line %d has a \u escape that is half of a surrogate pair: `+
				"write the whole character, or encode binary data as base64",
				lastLineNumber(string(json[:len(json)-len(rest)])))
		}
		rest = rest[2*escapeLength:]
	}
}

const escapeLength = len(`\ud800`)

// escapedUnit returns the UTF-16 code unit of the \u escape that starts text, or 0 if there is none.
func escapedUnit(text []byte) rune {
	if len(text) < escapeLength || text[0] != '\\' || text[1] != 'u' {
		return 0
	}
	unit, _ := strconv.ParseUint(string(text[2:escapeLength]), 16, 16) // the JSON parser reports bad digits
	return rune(unit)
}
