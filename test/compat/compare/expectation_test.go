package compare

import (
	"encoding/json"
	"fmt"
	"reflect"
	"regexp"
	"slices"
	"strings"
	"time"
)

// An expectation is what several runs of Vault had in common for one step. It holds none of Vault's sentences.
type expectation struct {
	Step        string   `json:"step"`
	Status      []int    `json:"status"` // more than one if Vault's runs disagreed
	ContentType string   `json:"type,omitempty"`
	HasErrors   bool     `json:"errors,omitempty"`
	Warning     string   `json:"warning,omitempty"` // inEveryRun or inSomeRuns
	Phrases     []string `json:"phrases,omitempty"`
	Envelope    bool     `json:"envelope,omitempty"` // in a file only: see compact
	Body        any      `json:"body,omitempty"`

	warningText string // for the report of a live comparison; never recorded
}

// How often Vault's response had a warning.
const (
	inEveryRun = "always"
	inSomeRuns = "sometimes"
)

// Placeholders in an expected body, besides those of text and moment.
const (
	anyValue     = "<any>"
	anyNumber    = "<number>"
	anyString    = "<string>" // not empty
	anyOrder     = "<any order>"
	sizedStrings = "<string %d>"
)

// expect merges several runs of a scenario. A value that varies between them is random, so only its type and size count.
func expect(s *scenario, runs [][]result) []expectation {
	m := merger{words: map[string]bool{}}
	for _, step := range s.steps {
		for _, word := range splitProse(step.text) {
			m.words[word] = true
		}
	}
	var expected []expectation
	for i, step := range s.compared() {
		results := mapSlice(runs, func(run []result) result { return run[i] })
		first := results[0]
		e := expectation{Step: stepLabel(step.text), Body: anyValue, Warning: warningFrequency(results), warningText: first.warnings}
		e.Status = slices.Compact(slices.Sorted(slices.Values(mapSlice(results, func(r result) int { return r.status }))))
		if len(e.Status) == 1 {
			e.ContentType, e.HasErrors, e.Phrases = first.contentType, first.hasErrors, phrasesIn(first.messages)
			e.Body = m.merge("", mapSlice(results, func(r result) any { return r.body }))
		}
		expected = append(expected, e)
	}
	return expected
}

func warningFrequency(results []result) string {
	switch {
	case !sameBy(results, func(r result) bool { return r.warnings != "" }):
		return inSomeRuns
	case results[0].warnings != "":
		return inEveryRun
	}
	return ""
}

type merger struct {
	words map[string]bool // that the scenario itself sends
}

var proseWord = regexp.MustCompile(`[a-z]+`)

func splitProse(s string) []string {
	return proseWord.FindAllString(strings.ToLower(strings.NewReplacer(`\n`, " ", `\t`, " ").Replace(s)), -1)
}

// isProse reports whether a string is a sentence of Vault's own, such as a description.
func (m merger) isProse(t text) bool {
	return !t.decoded && len(strings.Fields(t.raw)) >= 3 && slices.ContainsFunc(splitProse(t.raw), func(word string) bool { return !m.words[word] })
}

// sameBy reports whether all values have the same key.
func sameBy[T any, K comparable](values []T, key func(T) K) bool {
	return !slices.ContainsFunc(values, func(v T) bool { return key(v) != key(values[0]) })
}

func all[T any](values []any) []T { return mapSlice(values, func(v any) T { return v.(T) }) }

func (m merger) merge(key string, values []any) any {
	if !sameBy(values, reflect.TypeOf) {
		return anyValue
	}
	switch values[0].(type) {
	case map[string]any:
		return m.mergeObjects(all[map[string]any](values))
	case []any:
		return m.mergeLists(all[[]any](values), true)
	case unordered:
		return m.mergeLists(mapSlice(all[unordered](values), func(u unordered) []any { return u }), false)
	case row:
		return m.mergeRows(all[row](values))
	case text:
		return m.mergeTexts(all[text](values))
	case moment:
		return mergeMoments(all[moment](values))
	case json.Number:
		return mergeNumbers(key, all[json.Number](values))
	}
	if !sameBy(values, func(v any) any { return v }) {
		return anyValue
	}
	return values[0]
}

func (m merger) mergeObjects(objects []map[string]any) map[string]any {
	merged := map[string]any{}
	for key := range objects[0] {
		if !slices.ContainsFunc(objects, func(o map[string]any) bool { _, ok := o[key]; return !ok }) {
			merged[key] = m.merge(key, mapSlice(objects, func(o map[string]any) any { return o[key] }))
		}
	}
	return merged
}

func (m merger) mergeRows(rows []row) any {
	if !sameBy(rows, func(r row) int { return len(r) }) {
		return anyValue
	}
	cells := make([]any, len(rows[0]))
	for i := range cells {
		cells[i] = m.merge("", mapSlice(rows, func(r row) any { return r[i] }))
	}
	return cells
}

var sortsAtRandom = regexp.MustCompile(`<(uuid|serial|accessor|hash|id|token)\b`)

// mergeLists pairs the items of each run with those of the first. Order counts if it never varied, and always in a chain.
func (m merger) mergeLists(lists [][]any, ordered bool) any {
	if !sameBy(lists, func(l []any) int { return len(l) }) {
		return anyValue
	}
	columns := mapSlice(lists[0], func(item any) []any { return []any{item} })
	for _, list := range lists[1:] {
		for i, j := range (matcher{slack: time.Minute}).pair(mapSlice(lists[0], maskedForm), list) {
			columns[i] = append(columns[i], list[j])
			ordered = ordered && i == j
		}
	}
	patterns := mapSlice(columns, func(column []any) any { return m.merge("", column) })
	encoded := encodeJSON(patterns)
	if len(patterns) < 2 || ordered && (strings.Contains(string(encoded), `"pem":`) || !sortsAtRandom.Match(encoded)) {
		return patterns
	}
	slices.SortFunc(patterns, func(a, b any) int { return strings.Compare(string(encodeJSON(a)), string(encodeJSON(b))) })
	return map[string]any{anyOrder: patterns}
}

// maskedForm turns a normalized value into a pattern that ignores its random parts.
func maskedForm(value any) any {
	pattern, _ := decodeJSON(encodeJSON(value)) // valid, since it was just encoded
	return pattern
}

func (m merger) mergeTexts(texts []text) string {
	first := texts[0]
	switch {
	case first.masked == thisHost && !m.words[first.raw]:
		return thisHost
	case m.isProse(first):
		return anyString
	case sameBy(texts, func(t text) string { return t.raw }):
		return first.raw
	case sameBy(texts, func(t text) string { return t.masked }):
		return first.masked
	case sameBy(texts, func(t text) string { return anonymous(t.masked) }):
		return anonymous(first.masked)
	case slices.ContainsFunc(texts, func(t text) bool { return t.raw == "" }):
		return anyValue
	case sameBy(texts, func(t text) int { return len(t.raw) }) && len(first.raw) > 16 && len(first.raw) < 90 && !strings.Contains(first.raw, " "):
		return fmt.Sprintf(sizedStrings, len(first.raw))
	}
	return anyString
}

// mergeMoments relies on runs being at least a second apart: a timestamp that is the same in all of them is fixed.
func mergeMoments(moments []moment) any {
	first := moments[0]
	if sameBy(moments, func(m moment) any { return m.original }) {
		return first.original
	}
	if slices.ContainsFunc(moments, func(m moment) bool { return max(m.offset-first.offset, first.offset-m.offset) > 600 }) {
		return anyValue
	}
	latest := slices.Max(mapSlice(moments, func(m moment) int64 { return m.offset }))
	return first.pattern(int64((time.Duration(latest) * time.Second).Round(time.Minute).Seconds()))
}

func mergeNumbers(key string, numbers []json.Number) any {
	if sameBy(numbers, json.Number.String) {
		return numbers[0]
	}
	// A lifetime that varies ends on a fixed date, so tomorrow's is much shorter.
	if countdown.MatchString(key) && key != "lifetime" {
		return json.Number(fmt.Sprint(slices.Max(mapSlice(numbers, func(n json.Number) int64 { i, _ := n.Int64(); return i }))))
	}
	return anyNumber
}
