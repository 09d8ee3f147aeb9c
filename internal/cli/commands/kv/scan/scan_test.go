package scan

import (
	"bytes"
	"context"
	"encoding/base64"
	"encoding/binary"
	"encoding/json"
	"errors"
	"fmt"
	"html"
	"io"
	"maps"
	"math/rand/v2"
	"net/url"
	"slices"
	"strconv"
	"strings"
	"testing"
	"testing/iotest"
	"unicode/utf16"
)

type match struct{ line, value int }

// choppedReader returns reads of random sizes.
type choppedReader struct {
	io.Reader
	random *rand.Rand
}

func (r choppedReader) Read(p []byte) (int, error) {
	return r.Reader.Read(p[:1+r.random.IntN(1<<r.random.IntN(12))])
}

func matchesIn(t *testing.T, s *Scanner, random *rand.Rand, text string) map[match]bool {
	t.Helper()
	found := map[match]bool{}
	err := s.Scan(t.Context(), choppedReader{strings.NewReader(text), random}, func(line, value int) { found[match{line, value}] = true })
	if err != nil {
		t.Fatal(err)
	}
	return found
}

func randomText(random *rand.Rand, alphabet string, n int) string {
	letters := []rune(alphabet)
	var text strings.Builder
	for range n {
		text.WriteRune(letters[random.IntN(len(letters))])
	}
	return text.String()
}

// The alphabet is tiny, so that values overlap and are prefixes of each other. It has no character of base64, and no escape.
func TestAgreesWithNaiveSearch(t *testing.T) {
	total := 0
	for seed := range uint64(12) {
		random := rand.New(rand.NewPCG(seed, 1))
		values := make([]string, 30)
		shortest := MinLength + random.IntN(8)
		for i := range values {
			values[i] = randomText(random, ".:", shortest+random.IntN(12))
		}
		scanner := NewScanner(NewIndex(values))

		for _, size := range []int{3 * chunkSize, 200, 9, 0} {
			text := randomText(random, "....:::: \n", size)
			got, want := matchesIn(t, scanner, random, text), searchNaively(text, values)
			if !maps.Equal(got, want) {
				t.Fatalf("seed %d, size %d: got %d matches, want %d", seed, size, len(got), len(want))
			}
			total += len(want)
		}
	}
	if total < 10000 {
		t.Errorf("only %d matches were compared", total)
	}
}

func searchNaively(text string, values []string) map[match]bool {
	var joined []byte
	var lines []int
	for i, line := range strings.Split(strings.ReplaceAll(text, " ", ""), "\n") {
		joined = append(joined, line...)
		lines = append(lines, slices.Repeat([]int{i + 1}, len(line))...)
	}

	found := map[match]bool{}
	for i, value := range values {
		for offset := range joined {
			if bytes.HasPrefix(joined[offset:], []byte(value)) {
				found[match{lines[offset], i}] = true
			}
		}
	}
	return found
}

func toBase64(text string) string { return base64.StdEncoding.EncodeToString([]byte(text)) }

func toJSON(text string) string {
	quoted, _ := json.Marshal(text)
	return string(quoted)
}

func toASCIIJSON(text string) (escaped string) {
	for _, unit := range utf16.Encode([]rune(text)) {
		escaped += fmt.Sprintf(`\u%04X`, unit)
	}
	return escaped
}

func wrap(text, lineBreak string) string {
	var lines []string
	for line := range slices.Chunk([]byte(text), 16) {
		lines = append(lines, string(line))
	}
	return strings.Join(lines, lineBreak)
}

func toJSONWithoutHTML(text string) string { return string(escapeJSON(text)) }

var encodings = map[string]func(string) string{
	"plain":                func(v string) string { return v },
	"indented, CRLF":       func(v string) string { return strings.ReplaceAll(v, "\n", "\r\n    ") },
	"commented out":        func(v string) string { return "# " + strings.ReplaceAll(v, "\n", "\n  # ") },
	"single quotes":        func(v string) string { return strings.ReplaceAll(v, "'", "''") },
	"Compose":              func(v string) string { return strings.ReplaceAll(v, "$", "$$") },
	"CSV":                  func(v string) string { return strings.ReplaceAll(v, `"`, `""`) },
	"HTML":                 html.EscapeString,
	"XML":                  strings.NewReplacer("&", "&amp;", "<", "&#x3C;", `"`, "&quot;", "'", "&apos;").Replace,
	"query":                url.QueryEscape,
	"path":                 url.PathEscape,
	"lower-case percent":   func(v string) string { return "%" + strings.ReplaceAll(fmt.Sprintf("% x", v), " ", "%") },
	"JSON":                 toJSON,
	"JSON, escaped slash":  func(v string) string { return strings.ReplaceAll(toJSON(v), "/", `\/`) },
	"JSON, ASCII":          toASCIIJSON,
	"JSON in JSON":         func(v string) string { return toJSON(toJSONWithoutHTML(v)) },
	"Go":                   strconv.QuoteToASCII,
	"base64":               toBase64,
	"base64, offset 1":     func(v string) string { return toBase64(":" + v + "@host") },
	"base64, offset 2":     func(v string) string { return toBase64("user:" + v + "\n") },
	"base64 of binary":     func(v string) string { return toBase64("\xff\x01" + v + "\xfe") },
	"base64, URL-safe":     func(v string) string { return base64.RawURLEncoding.EncodeToString([]byte(v)) },
	"base64, wrapped":      func(v string) string { return wrap(toBase64(v), "\r\n  ") },
	"base64, wrapped JSON": func(v string) string { return toJSON(wrap(toBase64(v), "\n")) },
	"base64 in a URL":      func(v string) string { return url.QueryEscape(toBase64(v)) },
	"base64 of JSON":       func(v string) string { return toBase64(toJSON(v)) },
	"base64 of base64":     func(v string) string { return toBase64(`{"auth":"` + toBase64("user:"+v) + `"}`) },
	"UTF-16LE":             func(v string) string { return string(encodeUTF16(v, binary.LittleEndian)) },
	"UTF-16BE":             func(v string) string { return string(encodeUTF16(v, binary.BigEndian)) },
	"base64 in UTF-16":     func(v string) string { return string(encodeUTF16(url.QueryEscape(toBase64(v)), binary.LittleEndian)) },
	"UTF-16 in base64":     func(v string) string { return toBase64(string(encodeUTF16(v, binary.LittleEndian))) },
}

func TestFindsEncodedValues(t *testing.T) {
	const letters = "abcdefxunXYZ0123456789"
	for seed := range uint64(300) {
		random := rand.New(rand.NewPCG(seed, 2))
		alphabet := []string{letters, letters + "%%\\\"'+/&<?~$ \n", letters + "äß€😀\x01"}[seed%3]
		stem := randomText(random, letters, 3) + randomText(random, alphabet, random.IntN(60)) + randomText(random, letters, 4)
		scanner := NewScanner(NewIndex([]string{stem + "1", stem + "2"})) // base64 shares most bits of the last byte

		for name, encode := range encodings {
			before := randomText(random, letters+" \n", random.IntN(200)) + ": "
			after := randomText(random, " \n", random.IntN(2))
			if after != "" {
				after += randomText(random, letters, random.IntN(9))
			}

			got := matchesIn(t, scanner, random, before+encode(stem+"1")+after)
			if want := (match{line: 1 + strings.Count(before, "\n")}); !got[want] || len(got) != 1 {
				t.Errorf("seed %d, %s of %q: got %v, want %v", seed, name, stem+"1", got, want)
			}
		}
	}
}

func TestFindsLongValueInLongLine(t *testing.T) {
	random := rand.New(rand.NewPCG(1, 3))
	value := randomText(random, "abcdefgh", 3*chunkSize)
	scanner := NewScanner(NewIndex([]string{value}))
	padding := strings.Repeat("x", 5*chunkSize+1)

	if got := matchesIn(t, scanner, random, "\n"+toBase64(padding+value+padding)); !got[match{2, 0}] {
		t.Errorf("got %v", got)
	}
	if scanner.Contains(value[:len(value)-1]) || scanner.Contains(value[len(value)-1:]) {
		t.Error("a part of the value matched, or two streams were joined")
	}
}

func TestReportsMatchesBeforeAnError(t *testing.T) {
	scanner := NewScanner(NewIndex([]string{"correct horse"}))
	found := false
	broken := io.MultiReader(strings.NewReader("correct horse"), iotest.ErrReader(io.ErrUnexpectedEOF))
	if err := scanner.Scan(t.Context(), broken, func(_, _ int) { found = true }); !found || !errors.Is(err, io.ErrUnexpectedEOF) {
		t.Errorf("found: %v, error: %v", found, err)
	}

	ctx, cancel := context.WithCancel(t.Context())
	cancel()
	if err := scanner.Scan(ctx, strings.NewReader("text"), nil); !errors.Is(err, context.Canceled) {
		t.Errorf("after an interrupt: %v", err)
	}
}
