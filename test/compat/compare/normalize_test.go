package compare

import (
	"encoding/json"
	"fmt"
	"maps"
	"os"
	"regexp"
	"slices"
	"strings"
	"time"
)

// A normalized body consists of maps, slices, json.Numbers, booleans, nil, and the types below.

// A text is a string. Its masked form names the kind of each random part, and the variable that kept it: <token $t>.
type text struct {
	raw, masked string
	decoded     bool // part of a certificate, so never prose
}

// A moment is a timestamp, and its distance from the time of the response.
type moment struct {
	original any // a string or a json.Number
	kind     string
	offset   int64 // seconds
}

// unordered holds the values of keys that are equal once they are masked.
type unordered []any

// A row holds the cells of a table, whose order always counts.
type row []any

func (t text) MarshalJSON() ([]byte, error)   { return encodeJSON(t.masked), nil }
func (m moment) MarshalJSON() ([]byte, error) { return encodeJSON(m.pattern(m.offset)), nil }
func (m moment) pattern(offset int64) string  { return fmt.Sprintf("<%s%+d>", m.kind, offset) }

func encodeJSON(value any) []byte {
	var buffer strings.Builder
	encoder := json.NewEncoder(&buffer)
	encoder.SetEscapeHTML(false)
	if err := encoder.Encode(value); err != nil {
		panic(err)
	}
	return []byte(strings.TrimSuffix(buffer.String(), "\n"))
}

var randomParts = []struct {
	kind    string
	pattern *regexp.Regexp
}{
	{"ciphertext", regexp.MustCompile(`vault:v\d+:[\w+/=-]{16,}`)},
	{"token", regexp.MustCompile(`\bhvs\.[\w-]{20,}`)},
	{"batch", regexp.MustCompile(`\bhvb\.[\w-]{20,}`)},
	{"uuid", regexp.MustCompile(`[0-9a-f]{8}(?:-[0-9a-f]{4}){3}-[0-9a-f]{12}`)},
	{"serial", regexp.MustCompile(`(?:[0-9a-f]{2}[:-]){15,}[0-9a-f]{2}`)},
	{"accessor", regexp.MustCompile(`\b[a-z][a-z_-]*_[0-9a-f]{8}\b`)},
	{"hash", regexp.MustCompile(`\bh?[0-9a-f]{64}\b`)},
	{"id", regexp.MustCompile(`\b[A-Z2-7]{26}\b|\b[A-Za-z0-9]{24}\b`)},
}

var variableName = regexp.MustCompile(` \$\w+>`)

// anonymous removes the names of variables from a masked string.
func anonymous(masked string) string { return variableName.ReplaceAllString(masked, ">") }

// thisHost masks the machine's name, which a recording must not contain.
const thisHost = "$HOSTNAME"

func isHostname(s string) bool {
	host, err := os.Hostname()
	return err == nil && s == host
}

func (v *variables) newText(raw string) text {
	for _, place := range v.places {
		raw = strings.ReplaceAll(raw, place[0], place[1])
	}
	if isHostname(raw) {
		return text{raw: raw, masked: thisHost}
	}
	masked := raw
	for _, part := range randomParts {
		masked = part.pattern.ReplaceAllStringFunc(masked, func(found string) string {
			if part.kind == "ciphertext" {
				return found[:strings.LastIndex(found, ":")+1] + "<ciphertext>"
			}
			if name := v.names[found]; name != "" {
				return "<" + part.kind + " $" + name + ">"
			}
			return "<" + part.kind + ">"
		})
	}
	return text{raw: raw, masked: masked}
}

// normalize decodes certificates and tokens, and marks what may vary from run to run.
func (v *variables) normalize(value any) any {
	switch x := value.(type) {
	case []any:
		return mapSlice(x, v.normalize)
	case row:
		return row(mapSlice(x, v.normalize))
	case map[string]any:
		return v.normalizeObject(x)
	case table:
		return v.normalizeObject(x)
	case int64:
		return v.normalize(json.Number(fmt.Sprint(x)))
	case json.Number:
		if unix, err := x.Int64(); err == nil && unix > 1.6e9 && unix < 1e10 {
			return moment{x, "unix", unix - time.Now().Unix()}
		}
	case decodedString:
		t := v.newText(string(x))
		t.decoded = true
		return t
	case string:
		if decoded := decodeDocument(x); decoded != nil {
			return v.normalize(decoded)
		}
		if at, err := time.Parse(time.RFC3339Nano, x); err == nil && at.Year() > 2000 {
			return moment{x, "time", at.Unix() - time.Now().Unix()}
		}
		return v.newText(x)
	}
	return value
}

func (v *variables) normalizeObject(object map[string]any) map[string]any {
	groups := map[string]unordered{}
	for _, key := range slices.Sorted(maps.Keys(object)) {
		masked := v.newText(key).masked
		groups[masked] = append(groups[masked], v.normalize(object[key]))
	}
	normalized := map[string]any{}
	for key, values := range groups {
		if normalized[key] = values; len(values) == 1 {
			normalized[key] = values[0]
		}
	}
	return normalized
}
