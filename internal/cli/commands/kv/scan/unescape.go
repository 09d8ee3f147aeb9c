package scan

import (
	"bytes"
	"html"
	"strings"
	"unicode"
	"unicode/utf16"
	"unicode/utf8"
)

// longestEntity allows for names, and for any code point.
const longestEntity = len("&#x0010ffff;")

// unescaper decodes the percent escapes of URLs, the entities of XML and HTML, and the backslash escapes of JSON, YAML and shells.
// It passes on an invalid one unchanged.
type unescaper struct {
	next      stage
	out       []byte
	escape    []byte // the start of an escape
	line      int    // of the last write
	surrogate rune   // the first half of a pair
}

func (u *unescaper) write(p []byte, line int) {
	u.line = line
	hasEscape := len(u.escape) > 0 || bytes.IndexByte(p, '\\') >= 0 || bytes.IndexByte(p, '%') >= 0 || bytes.IndexByte(p, '&') >= 0
	if !hasEscape {
		u.next.write(p, line)
		return
	}

	if len(u.escape) > 0 {
		p = u.continueEscape(p)
	}
	for len(p) > 0 {
		b := p[0]
		p = p[1:]
		if b == '\\' || b == '%' || b == '&' {
			u.escape = append(u.escape, b)
			p = u.continueEscape(p)
		} else {
			u.out = append(u.out, b)
		}
	}
	u.send()
}

func (u *unescaper) flush() {
	u.abandonEscape()
	u.send()
	u.surrogate = 0
	u.next.flush()
}

func (u *unescaper) send() {
	u.next.write(u.out, u.line)
	u.out = u.out[:0]
}

// continueEscape reads until the escape is complete or invalid, and returns the rest of p.
func (u *unescaper) continueEscape(p []byte) []byte {
	if u.escape[0] == '&' {
		return u.continueEntity(p)
	}

	for i, b := range p {
		followsBackslash := string(u.escape) == `\`
		switch {
		case followsBackslash && b == '&': // XML does not escape a backslash, so an entity may follow it
			u.escape[0] = b
			return u.continueEntity(p[i+1:])
		case followsBackslash && !strings.ContainsRune("xuU", rune(b)):
			u.out = appendEscaped(u.out, b)
			u.escape = u.escape[:0]
			return p[i+1:]
		case !followsBackslash && hexValue(b) < 0:
			u.abandonEscape()
			return p[i:]
		}

		u.escape = append(u.escape, b)
		if digits, want := u.digits(); len(digits) == want {
			u.appendCode(digits)
			u.escape = u.escape[:0]
			return p[i+1:]
		}
	}
	return nil
}

func (u *unescaper) continueEntity(p []byte) []byte {
	for i, b := range p {
		if b == ';' {
			u.out = append(u.out, html.UnescapeString(string(u.escape)+";")...)
			u.escape = u.escape[:0]
			return p[i+1:]
		}

		isInName := b == '#' || unicode.IsLetter(rune(b)) || unicode.IsDigit(rune(b))
		if !isInName || len(u.escape) == longestEntity {
			u.abandonEscape()
			return p[i:]
		}
		u.escape = append(u.escape, b)
	}
	return nil
}

func (u *unescaper) abandonEscape() {
	u.out = append(u.out, u.escape...)
	u.escape = u.escape[:0]
}

// digits returns the hexadecimal digits that the escape has, and how many it needs.
func (u *unescaper) digits() (digits []byte, want int) {
	switch {
	case u.escape[0] == '%':
		return u.escape[1:], 2
	case u.escape[1] == 'u':
		return u.escape[2:], 4
	case u.escape[1] == 'U':
		return u.escape[2:], 8
	}
	return u.escape[2:], 2
}

func (u *unescaper) appendCode(digits []byte) {
	var code rune
	for _, digit := range digits {
		code = code<<4 | rune(hexValue(digit))
	}

	switch {
	case len(digits) == 2:
		u.out = append(u.out, byte(code))
	case !utf16.IsSurrogate(code):
		u.out = utf8.AppendRune(u.out, code)
	case code < 0xdc00:
		u.surrogate = code
	default:
		u.out = utf8.AppendRune(u.out, utf16.DecodeRune(u.surrogate, code))
	}
}

// appendEscaped appends what a backslash followed by b stands for.
func appendEscaped(dst []byte, b byte) []byte {
	if i := strings.IndexByte("bfnrt", b); i >= 0 {
		return append(dst, "\b\f\n\r\t"[i])
	}
	return append(dst, b)
}

// hexValue returns -1 if b is not a hexadecimal digit.
func hexValue(b byte) int {
	switch {
	case '0' <= b && b <= '9':
		return int(b - '0')
	case 'a' <= b && b <= 'f':
		return int(b-'a') + 10
	case 'A' <= b && b <= 'F':
		return int(b-'A') + 10
	}
	return -1
}

// unescape returns what an unescaper passes on for text.
func unescape(text []byte) []byte {
	var out collector
	u := unescaper{next: &out}
	u.write(text, 0)
	u.flush()
	return out
}

type collector []byte

func (c *collector) write(p []byte, _ int) { *c = append(*c, p...) }

func (c *collector) flush() {}
