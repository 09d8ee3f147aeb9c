package httpapi

import (
	"bytes"
	"cmp"
	"unicode/utf16"
	"unicode/utf8"

	"github.com/strongroom/strongroom/internal/engine"
)

// JSONLimits bounds the cost of parsing a body, which is many times its size. 0 selects the default shown
// (https://developer.hashicorp.com/vault/docs/configuration/listener/tcp).
type JSONLimits struct {
	Depth    int // nesting levels; 300
	String   int // bytes of one string, after its escapes are decoded; 1 MiB
	Entries  int // members of one object; 10,000
	Elements int // of one array; 10,000
	Values   int // in the whole body; 500,000. Each adds a 78-byte hash to an audit record
}

// check enforces the limits in one pass, with one counter per nesting level. It leaves invalid JSON for the parser to reject.
func (l JSONLimits) check(body []byte) error {
	depth, text, entries, elements := cmp.Or(l.Depth, 300), cmp.Or(l.String, 1<<20), cmp.Or(l.Entries, 10_000), cmp.Or(l.Elements, 10_000)
	if values := cmp.Or(l.Values, 500_000); len(body) > values && engine.CountValues(body) > values {
		return engine.Invalidf("the JSON body has more than %d values (max_json_token)", values)
	}
	var levels []level
	for i := 0; i < len(body); i++ {
		switch c := body[i]; c {
		case '"':
			end := closingQuote(body, i+1)
			if end-i-1 > text && countedLength(body[i+1:min(end, len(body))]) > text {
				return engine.Invalidf("a string in the JSON body has more than %d bytes (max_json_string_value_length)", text)
			}
			i = end
		case '{', '[':
			if len(levels) == depth {
				return engine.Invalidf("the JSON body is nested more than %d levels deep (max_json_depth)", depth)
			}
			levels = append(levels, level{object: c == '{'})
		case '}', ']':
			levels = levels[:max(0, len(levels)-1)]
		case ',':
			if len(levels) == 0 {
				continue
			}
			top := &levels[len(levels)-1]
			top.commas++
			switch {
			case top.object && top.commas >= entries:
				return engine.Invalidf("an object in the JSON body has more than %d members (max_json_object_entry_count)", entries)
			case !top.object && top.commas >= elements:
				return engine.Invalidf("an array in the JSON body has more than %d elements (max_json_array_element_count)", elements)
			}
		}
	}
	return nil
}

// level is an open object or array.
type level struct {
	object bool
	commas int
}

// closingQuote returns the index of the closing quote of the string that starts at i, or the end of body.
func closingQuote(body []byte, i int) int {
	for ; i < len(body) && body[i] != '"'; i++ {
		if body[i] == '\\' {
			i++
		}
	}
	return i
}

// ciphertextOverhead exceeds what transit adds to a base64 plaintext: prefix, nonce, padding and tag.
const ciphertextOverhead = 256

// countedLength returns the decoded length of a JSON string, given without its quotes. It discounts the
// overhead of a transit ciphertext, so that whatever was encrypted can also be decrypted.
func countedLength(s []byte) int {
	n := 0
	if bytes.HasPrefix(s, []byte("vault:v")) {
		n = -ciphertextOverhead
	}
	for {
		i := bytes.IndexByte(s, '\\')
		if i < 0 {
			return n + len(s)
		}
		written, decoded := escapeLength(s[i:])
		n, s = n+i+decoded, s[i+written:]
	}
}

// escapeLength measures the escape at the start of s.
func escapeLength(s []byte) (written, decoded int) {
	if len(s) < 6 || s[1] != 'u' {
		return min(2, len(s)), 1
	}
	if r := escapedRune(s); !utf16.IsSurrogate(r) {
		return 6, utf8.RuneLen(r)
	}
	return 6, 2 // half of a surrogate pair
}
