// Package minjson removes the bytes that a JSON encoder added to a value, so that a size limit does not depend on the client.
// Go's encoder writes six bytes for each "<", ">" and "&", and Python's writes six for every character outside ASCII.
// jsontext.AppendFormat would store other bytes: it also rewrites required escapes, such as \u0022 to \".
package minjson

import (
	"bytes"
	"encoding/json"
	"strconv"
	"unicode/utf16"
	"unicode/utf8"
)

const escapeLen = len(`\u003c`)

// Fit returns data unchanged if it has at most limit bytes, or is not JSON. Otherwise it returns the same value without white space and
// optional escapes, which may still exceed limit.
func Fit(data []byte, limit int) []byte {
	if len(data) <= limit {
		return data
	}
	var compact bytes.Buffer
	if err := json.Compact(&compact, data); err != nil {
		return data
	}

	rest := compact.Bytes()
	out := rest[:0] // never overtakes rest
	for {
		i := bytes.IndexByte(rest, '\\')
		if i < 0 {
			return append(out, rest...)
		}
		out = append(out, rest[:i]...)
		rest = rest[i:]

		r, n := decodeEscape(rest)
		keepEscape := r < ' ' || r == '"' || r == '\\'
		if keepEscape {
			out = append(out, rest[:n]...)
		} else {
			out = utf8.AppendRune(out, r)
		}
		rest = rest[n:]
	}
}

// decodeEscape decodes the valid escape that starts text, and returns its length. r is 0 for one such as \n, and for a lone surrogate.
func decodeEscape(text []byte) (r rune, n int) {
	if text[1] == '/' {
		return '/', 2
	}
	if text[1] != 'u' {
		return 0, 2
	}

	r = codeUnit(text)
	if !utf16.IsSurrogate(r) {
		return r, escapeLen
	}

	r = utf16.DecodeRune(r, codeUnit(text[escapeLen:]))
	if r == utf8.RuneError {
		return 0, escapeLen
	}
	return r, 2 * escapeLen
}

// codeUnit returns 0 unless text starts with \uXXXX.
func codeUnit(text []byte) rune {
	if !bytes.HasPrefix(text, []byte(`\u`)) {
		return 0
	}
	n, _ := strconv.ParseUint(string(text[2:escapeLen]), 16, 16) // json.Compact has checked the digits
	return rune(n)
}
