package httpapi

import (
	"bytes"
	"strconv"
	"unicode/utf16"
	"unicode/utf8"
)

const (
	byteOrderMark = "\uFEFF"
	// maxSecret is the most JSON that KV and the cubbyhole store, in bytes.
	maxSecret = 1 << 20
)

// plainJSON returns body without a byte-order mark. In a body that is too large for a secret, it also replaces \u escapes of
// non-ASCII characters by UTF-8: Python writes these escapes, which triple the size. The JSON keeps its meaning, and body is overwritten.
func plainJSON(body []byte) []byte {
	body = bytes.TrimPrefix(body, []byte(byteOrderMark))
	if len(body) <= maxSecret {
		return body
	}
	return unescapeUnicode(body)
}

func unescapeUnicode(body []byte) []byte {
	out := body[:0]
	for {
		i := bytes.IndexByte(body, '\\')
		if i < 0 {
			return append(out, body...)
		}
		out, body = append(out, body[:i]...), body[i:]
		r, n := escapedRune(body), 6
		if utf16.IsSurrogate(r) {
			r, n = utf16.DecodeRune(r, escapedRune(body[n:])), 12
		}
		if r < utf8.RuneSelf || r == utf8.RuneError { // another escape, or half a character
			n = min(2, len(body))
			out = append(out, body[:n]...)
		} else {
			out = utf8.AppendRune(out, r)
		}
		body = body[n:]
	}
}

// escapedRune returns the code of the \u escape at the start of s, or 0 if there is none.
func escapedRune(s []byte) rune {
	if len(s) < 6 || s[0] != '\\' || s[1] != 'u' {
		return 0
	}
	code, _ := strconv.ParseUint(string(s[2:6]), 16, 16) // 0 if it is malformed
	return rune(code)
}
