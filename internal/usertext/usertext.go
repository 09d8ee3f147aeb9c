// Package usertext reads text as people save it. Windows editors and PowerShell write a byte-order mark or UTF-16, and old editors end
// lines with CR. All code that reads a user's file, standard input or PEM goes through this package.
package usertext

import (
	"bytes"
	"encoding/binary"
	"errors"
	"fmt"
	"strings"
	"unicode/utf16"
	"unicode/utf8"
)

const byteOrderMark = "\ufeff" // the byte-order mark, in UTF-8

// Decode converts UTF-8 or UTF-16 to UTF-8 without a byte-order mark. Errors locate invalid input without quoting it.
func Decode(content []byte) (string, error) {
	if order := utf16Order(content); order != nil {
		return decodeUTF16(content, order)
	}
	if !utf8.Valid(content) {
		return "", notUTF8(content)
	}
	return strings.TrimPrefix(string(content), byteOrderMark), nil
}

// utf16Order returns the byte order of UTF-16 text, or nil for other content. Without a byte-order mark, it detects text that begins with
// two ASCII characters.
func utf16Order(content []byte) binary.ByteOrder {
	switch {
	case bytes.HasPrefix(content, []byte{0xff, 0xfe}) && !bytes.HasPrefix(content, []byte{0xff, 0xfe, 0, 0}): // the latter is UTF-32
		return binary.LittleEndian
	case bytes.HasPrefix(content, []byte{0xfe, 0xff}):
		return binary.BigEndian
	case len(content) < 4 || len(content)%2 != 0:
		return nil
	case content[0] != 0 && content[1] == 0 && content[2] != 0 && content[3] == 0:
		return binary.LittleEndian
	case content[0] == 0 && content[1] != 0 && content[2] == 0 && content[3] != 0:
		return binary.BigEndian
	}
	return nil
}

func decodeUTF16(content []byte, order binary.ByteOrder) (string, error) {
	if len(content)%2 != 0 {
		return "", errors.New("the UTF-16 text ends in the middle of a character: the file is cut off")
	}

	units := make([]uint16, len(content)/2)
	for i := range units {
		units[i] = order.Uint16(content[2*i:])
	}

	text := string(utf16.Decode(units))
	if i := strings.IndexRune(text, utf8.RuneError); i >= 0 {
		return "", fmt.Errorf("line %d is not valid UTF-16: save the file as UTF-8", lastLineNumber(text[:i]))
	}
	return strings.TrimPrefix(text, byteOrderMark), nil
}

// notUTF8 returns the error for content, which must contain invalid UTF-8.
func notUTF8(content []byte) error {
	at := 0
	for {
		r, size := utf8.DecodeRune(content[at:])
		if r == utf8.RuneError && size == 1 {
			break
		}
		at += size
	}

	if bytes.IndexByte(content, 0) >= 0 {
		return errors.New("the input is binary, not text")
	}
	return fmt.Errorf("line %d is not UTF-8: save the file as UTF-8 (its current encoding may be Windows-1252 or Latin-1)",
		lastLineNumber(string(content[:at])))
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
