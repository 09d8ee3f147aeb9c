// Package scan finds known values in a stream, in one pass, and in memory that does not grow with the stream.
//
// It decodes the stream instead of encoding the values. A value has too many encoded forms to index, and they nest.
package scan

import (
	"encoding/binary"
	"encoding/json"
	"html"
	"math/bits"
	"slices"
	"sort"
	"strings"
	"unicode/utf16"
	"unicode/utf8"
)

// MinLength is the size in bytes of the shortest value that can be found.
const MinLength = 4

// anchorLength is how many of a pattern's first bytes the filter knows, unless the pattern is shorter.
const anchorLength = 8

// significant is 0 for the bytes that a comparison ignores, because formats add or replace them. Text is indented and wrapped,
// UTF-16 adds NULs, a query string has "+" for a space, and YAML and SQL double a single quote. It is 1 for all others.
var significant = func() (table [256]uint8) {
	for b := range table {
		if !strings.ContainsRune("\x00\t\n\r +'", rune(b)) {
			table[b] = 1
		}
	}
	return table
}()

func appendSignificant(dst, text []byte) []byte {
	n := len(dst)
	dst = slices.Grow(dst, len(text))[:n+len(text)]
	for _, b := range text {
		dst[n] = b
		n += int(significant[b]) // a branch would often be mispredicted
	}
	return dst[:n]
}

// CanFind reports whether value has enough significant bytes to be found.
func CanFind(value string) bool { return len(appendSignificant(nil, []byte(value))) >= MinLength }

// An Index holds the values to search for. Scanners may share it.
type Index struct {
	patterns          []pattern // sorted by text
	shortest, longest int       // shortest is at most anchorLength
	anchors           filter
	isText            [256]bool // the bytes that can occur in a value, encoded or not
}

// A pattern is the significant bytes of one form of a value.
type pattern struct {
	text   string
	value  int32
	prefix int32 // the last earlier pattern that is a prefix of this one, or -1
}

// NewIndex returns an Index of values. A match names a value by its position.
func NewIndex(values []string) *Index {
	x := &Index{shortest: anchorLength}
	for i, value := range values {
		for _, text := range patternsOf(value) {
			x.patterns = append(x.patterns, pattern{text: text, value: int32(i)})
		}
	}
	slices.SortFunc(x.patterns, func(a, b pattern) int { return strings.Compare(a.text, b.text) })

	for b := range x.isText {
		isPrintable := ' ' <= b && b <= '~'
		x.isText[b] = isPrintable || significant[b] == 0
	}

	x.anchors = newFilter(len(x.patterns))
	for i := range x.patterns {
		p := &x.patterns[i]
		p.prefix = int32(i - 1)
		for p.prefix >= 0 && !strings.HasPrefix(p.text, x.patterns[p.prefix].text) {
			p.prefix = x.patterns[p.prefix].prefix
		}

		x.anchors.add(anchorOf(p.text))
		x.shortest = min(x.shortest, len(p.text))
		x.longest = max(x.longest, len(p.text))
		for _, b := range []byte(p.text) {
			x.isText[b] = true
		}
	}
	return x
}

// patternsOf returns the patterns of value itself, and of the forms that a Scanner does not decode to value.
func patternsOf(value string) []string {
	value = strings.TrimSpace(value)
	escaped := escapeJSON(value)
	forms := [][]byte{
		[]byte(value),
		[]byte(strings.ReplaceAll(value, "\n", "\n#")), // commented out
		[]byte(strings.ReplaceAll(value, "$", "$$")),   // Compose and Make
		[]byte(strings.ReplaceAll(value, `"`, `""`)),   // CSV
		escaped, // what remains of JSON inside JSON, or inside a URL

		// These differ if the value has a sequence such as %41, which JSON and XML do not escape.
		unescape([]byte(html.EscapeString(value))),
		unescape(escaped),
		unescape(escapeJSON(string(escaped))),
	}
	if isASCII := utf8.RuneCountInString(value) == len(value); !isASCII {
		forms = append(forms, encodeUTF16(value, binary.LittleEndian), encodeUTF16(value, binary.BigEndian))
	}

	var patterns []string
	for _, form := range forms {
		text := string(appendSignificant(nil, form))
		if len(text) >= MinLength && !slices.Contains(patterns, text) {
			patterns = append(patterns, text)
		}
	}
	return patterns
}

func escapeJSON(value string) []byte {
	var quoted strings.Builder
	encoder := json.NewEncoder(&quoted)
	encoder.SetEscapeHTML(false)
	_ = encoder.Encode(value) // cannot fail for a string
	return []byte(quoted.String()[1 : quoted.Len()-len("\"\n")])
}

func encodeUTF16(value string, order binary.AppendByteOrder) []byte {
	var encoded []byte
	for _, unit := range utf16.Encode([]rune(value)) {
		encoded = order.AppendUint16(encoded, unit)
	}
	return encoded
}

func anchorOf(text string) uint64 {
	if len(text) < anchorLength {
		return uint64(binary.LittleEndian.Uint32([]byte(text[:MinLength])))
	}
	return binary.LittleEndian.Uint64([]byte(text[:anchorLength]))
}

// search reports the patterns that start in text[:n]. At least anchorLength bytes must follow those.
func (x *Index) search(text []byte, n int, report func(offset, value int)) {
	anchors, hasShort := x.anchors, x.shortest < anchorLength
	for offset := range n {
		anchor := binary.LittleEndian.Uint64(text[offset:])
		mayMatch := anchors.mayHave(anchor)
		if hasShort && !mayMatch {
			mayMatch = anchors.mayHave(uint64(uint32(anchor)))
		}
		if mayMatch {
			x.reportPrefixes(text[offset:], offset, report)
		}
	}
}

// reportPrefixes reports the patterns that text starts with. Each of them is a prefix of the last pattern that does not sort after text.
func (x *Index) reportPrefixes(text []byte, offset int, report func(offset, value int)) {
	after := sort.Search(len(x.patterns), func(i int) bool { return x.patterns[i].text > string(text) })
	for i := int32(after - 1); i >= 0; i = x.patterns[i].prefix {
		if p := x.patterns[i]; len(p.text) <= len(text) && p.text == string(text[:len(p.text)]) {
			report(offset, int(p.value))
		}
	}
}

// filter is a Bloom filter that keeps both bits of a key in one word, so a lookup is one memory access.
type filter struct {
	words []uint64
	shift uint
}

func newFilter(keys int) filter {
	size := max(bits.Len(uint(keys/2)), 10)
	return filter{make([]uint64, 1<<size), uint(64 - size)}
}

func (f filter) locate(key uint64) (word, mask uint64) {
	hash := key * 0x9e3779b97f4a7c15
	return hash >> (f.shift & 63), 1<<(hash>>28&63) | 1<<(hash>>34&63)
}

func (f filter) add(key uint64) {
	word, mask := f.locate(key)
	f.words[word] |= mask
}

func (f filter) mayHave(key uint64) bool {
	word, mask := f.locate(key)
	return f.words[word]&mask == mask
}
