package httpapi

import (
	"bytes"
	"strconv"
	"unicode/utf16"
	"unicode/utf8"
)

const (
	byteOrderMark = "\uFEFF"
	// maxSecret is the largest JSON value that KV and the cubbyhole store, in bytes.
	maxSecret = 1 << 20
)

// plainJSON strips a byte-order mark. If body is too large for a secret, it also rewrites non-ASCII \u escapes
// as UTF-8, in place. Python writes these escapes, and they triple the size. The JSON keeps its meaning.
func plainJSON(body []byte) []byte {
	body = bytes.TrimPrefix(body, []byte(byteOrderMark))
	if len(body) <= maxSecret {
		return body
	}
	return unescapeUnicode(body)
}

func unescapeUnicode(body []byte) []byte {
	out := body[:0] // safe in place, because UTF-8 is shorter than its escape
	for {
		i := bytes.IndexByte(body, '\\')
		if i < 0 {
			return append(out, body...)
		}
		out = append(out, body[:i]...)
		body = body[i:]

		r := escapedRune(body)
		n := len(`\u0000`)
		if utf16.IsSurrogate(r) {
			r = utf16.DecodeRune(r, escapedRune(body[n:]))
			n *= 2
		}

		if r < utf8.RuneSelf || r == utf8.RuneError { // another escape, or a lone surrogate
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
