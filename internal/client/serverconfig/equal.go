package serverconfig

import (
	"encoding/json"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"
)

// equal reports whether got is the server's normalized form of want. "24h" becomes 86400, "a,b" becomes a list, names are lowercased, and
// sets are sorted.
func equal(want, got any, ordered bool) bool {
	switch got := got.(type) {
	case nil:
		return isZero(want)
	case []any:
		return equalList(want, got, ordered)
	case map[string]any:
		return equalMap(want, got)
	case bool:
		if !got && isZero(want) {
			return true
		}
		parsed, err := strconv.ParseBool(formatScalar(want))
		return err == nil && parsed == got
	case string:
		switch want := want.(type) {
		case []any:
			return equalList(want, splitList(got), ordered)
		case map[string]any:
			parsed, err := DecodeValues([]byte(got))
			return err == nil && equalMap(want, parsed)
		}
	}

	_, isNumber := got.(json.Number)
	return equalScalar(formatScalar(want), formatScalar(got), isNumber)
}

func equalScalar(want, got string, isNumber bool) bool {
	want, got = strings.TrimSpace(want), strings.TrimSpace(got)
	isHostCIDR := want == got+"/32" || want == got+"/128"
	if want == got || strings.ToLower(want) == got || isHostCIDR {
		return true
	}

	hasUnit := strings.TrimRight(got, "smh") != got
	if !isNumber && !hasUnit {
		return false // the server returns a duration as seconds or with a unit, and "007" is not "7"
	}

	wantTime, wantOK := parseDuration(want)
	gotTime, gotOK := parseDuration(got)
	return wantOK && gotOK && wantTime == gotTime
}

func equalList(want any, got []any, ordered bool) bool {
	items, isList := want.([]any)
	if !isList { // want is a single item, a JSON array in a string, or a comma-separated list
		if len(got) == 1 && equal(want, got[0], ordered) {
			return true
		}
		text := formatScalar(want)
		if err := decode([]byte(text), &items); err != nil {
			items = splitList(text)
		}
	}

	same := func(want, got any) bool { return equal(want, got, ordered) }
	if ordered {
		return slices.EqualFunc(items, got, same)
	}

	// Compare as sets. The server may drop an empty item.
	for _, item := range items {
		if item != "" && !slices.ContainsFunc(got, func(other any) bool { return same(item, other) }) {
			return false
		}
	}
	for _, other := range got {
		if !slices.ContainsFunc(items, func(item any) bool { return same(item, other) }) {
			return false
		}
	}
	return true
}

func equalMap(want any, got map[string]any) bool {
	pairs, isMap := want.(map[string]any)
	if !isMap {
		pairs = parsePairs(want)
	}
	if len(pairs) != len(got) {
		return false
	}

	for key, value := range pairs {
		if other, ok := got[key]; !ok || !equal(value, other, false) {
			return false
		}
	}
	return true
}

// parsePairs reads the other forms of a map: JSON in a string, and "key=value" alone or in a list.
func parsePairs(value any) Values {
	items, isList := value.([]any)
	if !isList {
		if pairs, err := DecodeValues([]byte(formatScalar(value))); err == nil {
			return pairs
		}
		items = []any{value}
	}

	pairs := Values{}
	for _, item := range items {
		key, text, _ := strings.Cut(formatScalar(item), "=")
		pairs[key] = text
	}
	return pairs
}

func splitList(text string) []any {
	var items []any
	for item := range strings.SplitSeq(text, ",") {
		item = strings.TrimSpace(item)
		if item != "" {
			items = append(items, item)
		}
	}
	return items
}

// formatScalar formats a value. Lists and maps become JSON.
func formatScalar(value any) string {
	switch value.(type) {
	case nil:
		return ""
	case []any, map[string]any:
		encoded, _ := json.Marshal(value) // it came from JSON
		return string(encoded)
	}
	return fmt.Sprint(value)
}

// parseDuration accepts seconds, days ("7d") and Go durations. "" and "system" mean zero.
func parseDuration(text string) (time.Duration, bool) {
	if text == "" || text == "system" {
		return 0, true
	}
	if days, ok := strings.CutSuffix(text, "d"); ok {
		hours, err := time.ParseDuration(days + "h") // Go has no unit for days
		return 24 * hours, err == nil
	}

	duration, err := time.ParseDuration(text)
	isBareNumber := strings.Trim(text, "-.0123456789") == ""
	if err != nil && isBareNumber {
		duration, err = time.ParseDuration(text + "s")
	}
	return duration, err == nil
}

func isZero(value any) bool {
	switch value := value.(type) {
	case []any:
		return len(value) == 0
	case map[string]any:
		return len(value) == 0
	case bool:
		return !value
	}
	return slices.Contains([]string{"", "0", "0s"}, formatScalar(value))
}

// zeroLike returns the zero value of the same type.
func zeroLike(value any) any {
	switch value.(type) {
	case []any:
		return []any{}
	case map[string]any:
		return map[string]any{}
	case bool:
		return false
	case json.Number:
		return json.Number("0")
	}

	if _, isDuration := parseDuration(formatScalar(value)); isDuration && strings.HasSuffix(formatScalar(value), "s") {
		return "0s"
	}
	return ""
}
