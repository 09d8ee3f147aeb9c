package compare

import (
	"cmp"
	"encoding/json"
	"fmt"
	"maps"
	"math"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"
)

// A difference is one place in which our result misses its expectation.
type difference struct {
	path        string
	got, want   any
	fromRelease bool // our previous release returned want, and not Vault
}

// absent stands for a key that an object lacks.
type absent struct{}

func (absent) MarshalJSON() ([]byte, error) { return []byte(`"(absent)"`), nil }

func (d difference) String() string {
	source := "Vault"
	if d.fromRelease {
		source = "the release"
	}
	return fmt.Sprintf("%s: ours %.200s, %s %.200s", d.path, encodeJSON(d.got), source, encodeJSON(d.want))
}

// differences compares a result with its expectation. Wording does not count, nor do most keys that only we have.
func (e expectation) differences(got result) []difference {
	found := e.warningDifferences(got)
	sameStatus, bothFailed := slices.Contains(e.Status, got.status), e.HasErrors && got.hasErrors
	for _, phrase := range e.Phrases {
		if (sameStatus || bothFailed) && !strings.Contains(got.messages, phrase) {
			found = append(found, difference{path: "phrase", got: got.messages, want: phrase})
		}
	}
	if !sameStatus {
		return append(found, difference{path: fmt.Sprint("status=", got.status), got: got.messages, want: e.Status})
	}
	if e.ContentType != "" && got.contentType != e.ContentType {
		found = append(found, difference{path: "Content-Type", got: got.contentType, want: e.ContentType})
	}
	if len(e.Status) == 1 && got.hasErrors != e.HasErrors {
		found = append(found, difference{path: "errors", got: got.hasErrors, want: e.HasErrors})
	}
	inBody := matcher{slack: got.elapsed}.match("", e.Body, got.body)
	for _, d := range inBody {
		// Many sys/ endpoints repeat their data at the top level.
		repeated := slices.ContainsFunc(inBody, func(other difference) bool { return other.path == "data."+d.path })
		filledIn := (d.path == "request_id" || d.path == "mount_type") && d.want == ""
		if !repeated && !filledIn {
			d.path = cmp.Or(d.path, "body")
			found = append(found, d)
		}
	}
	return found
}

// warningDifferences names each direction, so that a reason for an extra warning never excuses a missing one.
// Neither does a reason for another status, unless we refuse the request.
func (e expectation) warningDifferences(got result) []difference {
	sameStatus := slices.Contains(e.Status, got.status)
	refused := !sameStatus && !got.succeeded

	switch {
	case e.Warning == inEveryRun && got.warnings == "" && !refused:
		return []difference{{path: "missing-warning", got: absent{}, want: cmp.Or(e.warningText, anyString)}}
	case e.Warning == "" && got.warnings != "" && sameStatus:
		return []difference{{path: "extra-warning", got: got.warnings, want: absent{}}}
	}
	return nil
}

type matcher struct {
	slack time.Duration // how long the scenario has run, which bounds the age of anything that it created
}

var (
	countdown     = regexp.MustCompile(`(^|\.)(ttl|lease_duration|token_duration|lifetime|expires_in)$`)
	momentPattern = regexp.MustCompile(`^<(time|unix)([+-]\d+)>$`)
)

func join(path string, key any) string { return strings.TrimPrefix(fmt.Sprint(path, ".", key), ".") }

func (m matcher) match(path string, want, got any) []difference {
	switch list := got.(type) {
	case unordered:
		got = []any(list)
	case row:
		got = []any(list)
	}
	if isEmpty(want) && isEmpty(got) && (want == nil || got == nil) {
		return nil // clients treat null like an empty list or map
	}
	list, isList := got.([]any)
	switch w := want.(type) {
	case map[string]any:
		if items, ok := w[anyOrder].([]any); ok && isList && len(items) == len(list) {
			return m.matchItems(path, items, list, m.pair(items, list))
		} else if object, isObject := got.(map[string]any); isObject && !ok {
			return m.matchObject(path, w, object)
		}
	case []any:
		if isList && len(w) == len(list) {
			return m.matchItems(path, w, list, nil)
		}
	default:
		if m.matchValue(path, want, got) {
			return nil
		}
	}
	return []difference{{path: path, got: got, want: want}}
}

func isEmpty(value any) bool {
	list, isList := value.([]any)
	object, isObject := value.(map[string]any)
	return value == nil || isList && len(list) == 0 || isObject && len(object) == 0
}

var (
	// closedObjects hold users' data or a certificate's claims, so an extra key is a difference.
	closedObjects = regexp.MustCompile(`!$|^data\.(data|custom_metadata|versions|keys|key_info|subkeys)$`)
	// secretKeys must never be an extra key with a value.
	secretKeys = regexp.MustCompile(`^(password|password_hash|bindpass|private_key|secret_id|plaintext|token_reviewer_jwt|\w*client_secret|\w+_tls_key)$`)
)

func (m matcher) matchObject(path string, want, got map[string]any) []difference {
	var found []difference
	extra := maps.Clone(got)
	for _, key := range slices.Sorted(maps.Keys(want)) {
		ours := key
		for other := range got {
			if _, ok := got[key]; !ok && (anonymous(other) == key || other == thisHost && isHostname(key)) {
				ours = other
			}
		}
		value, ok := got[ours]
		if !ok {
			value = absent{}
		}
		delete(extra, ours)
		found = append(found, m.match(join(path, key), want[key], value)...)
	}
	for _, key := range slices.Sorted(maps.Keys(extra)) {
		value, _ := extra[key].(text)
		if closedObjects.MatchString(path) || secretKeys.MatchString(key) && value.raw != "" {
			found = append(found, difference{path: join(path, key), got: extra[key], want: absent{}})
		}
	}
	return found
}

// matchItems compares want[i] with got[pairs[i]], or with got[i] if pairs is nil.
func (m matcher) matchItems(path string, want, got []any, pairs []int) []difference {
	var found []difference
	for i := range want {
		j := i
		if pairs != nil {
			j = pairs[i]
		}
		found = append(found, m.match(join(path, i), want[i], got[j])...)
	}
	return found
}

// pair returns an index into got for each item of want. It takes the most similar pairs first.
func (m matcher) pair(want, got []any) []int {
	type candidate struct{ i, j, cost int }
	var candidates []candidate
	for i := range want {
		for j := range got {
			// Of equally good pairs, one that keeps the order and names its variables goes first.
			cost := 4*len(m.match("", want[i], got[j])) + min(1, max(i-j, j-i))
			if !variableName.Match(encodeJSON(want[i])) {
				cost += 2
			}
			candidates = append(candidates, candidate{i, j, cost})
		}
	}
	slices.SortStableFunc(candidates, func(a, b candidate) int { return a.cost - b.cost })
	pairs, taken := slices.Repeat([]int{-1}, len(want)), make([]bool, len(got))
	for _, c := range candidates {
		if pairs[c.i] < 0 && !taken[c.j] {
			pairs[c.i], taken[c.j] = c.j, true
		}
	}
	return pairs
}

func (m matcher) matchValue(path string, want, got any) bool {
	if want == anyValue {
		return true
	}
	switch g := got.(type) {
	case text:
		return want == g.raw || want == g.masked || want == anonymous(g.masked) ||
			want == anyString && g.raw != "" || want == fmt.Sprintf(sizedStrings, len(g.raw))
	case moment:
		parts := momentPattern.FindStringSubmatch(fmt.Sprint(want))
		if parts == nil {
			return want == g.original || want == anyNumber && g.kind == "unix"
		}
		offset, _ := strconv.ParseFloat(parts[2], 64) // the pattern allows only digits
		return parts[1] == g.kind && math.Abs(offset-float64(g.offset)) <= 100+m.slack.Seconds()
	case json.Number:
		number, ok := want.(json.Number)
		return want == anyNumber || ok && m.matchNumber(path, number, g)
	case nil, bool:
		return want == got
	}
	return false
}

func (m matcher) matchNumber(path string, want, got json.Number) bool {
	if want == got {
		return true
	}
	w, wantErr := want.Int64()
	g, gotErr := got.Int64()
	if wantErr != nil || gotErr != nil || !countdown.MatchString(path) || w <= 0 || g <= 0 {
		return false
	}
	// A slow machine can only have less time left. Vault's own runs may have been slow too.
	tolerance := int64(3)
	if w > 100 {
		tolerance = 15
	}
	return g <= w+tolerance && g >= w-tolerance-int64(m.slack.Seconds())
}
