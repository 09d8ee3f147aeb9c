package partialwrites

import (
	"encoding/json"
	"maps"
	"reflect"
	"slices"
	"strings"
	"testing"
)

func encode(value any) string {
	raw, err := json.Marshal(value)
	if err != nil {
		panic(err)
	}
	return string(raw)
}

func decode[T any](t *testing.T, raw []byte) (value T) {
	t.Helper()
	if err := json.Unmarshal(raw, &value); err != nil {
		t.Fatalf("decode %s: %v", raw, err)
	}
	return value
}

// flatten turns {"a":{"b":1}} into {"a.b":1}. It drops nulls and empty collections, which all mean the same.
func flatten(nested fields) fields {
	flat := fields{}
	for name, value := range nested {
		if inner, ok := value.(fields); ok {
			for key, value := range flatten(inner) {
				flat[name+"."+key] = value
			}
		} else if value != nil && !reflect.DeepEqual(value, []any{}) {
			flat[name] = value
		}
	}
	return flat
}

// nest turns {"a.b":1} into {"a":{"b":1}}.
func nest(flat fields) fields {
	nested := fields{}
	for name, value := range flat {
		outer, inner, isNested := strings.Cut(name, ".")
		if isNested {
			siblings, _ := nested[outer].(fields)
			value = merge(siblings, fields{inner: value})
		}
		nested[outer] = value
	}
	return nested
}

// lookup returns the value at a key such as "a.b", or nil. It descends into the last element of a list.
func lookup(value any, key string) any {
	for name := range strings.SplitSeq(key, ".") {
		if list, _ := value.([]any); len(list) > 0 {
			value = list[len(list)-1]
		}
		parent, _ := value.(fields)
		value = parent[name]
	}
	return value
}

func merge(base, overrides fields) fields {
	merged := fields{}
	maps.Copy(merged, base)
	maps.Copy(merged, overrides)
	return merged
}

func changedKeys(before, after fields) []string {
	return slices.DeleteFunc(sortedKeys(merge(before, after)), func(key string) bool {
		return reflect.DeepEqual(before[key], after[key])
	})
}

func sortedKeys[T any](m map[string]T) []string { return slices.Sorted(maps.Keys(m)) }

// isListed reports whether a space-separated list has the key, or a field that contains it.
func isListed(list, key string) bool {
	return slices.ContainsFunc(strings.Fields(list), func(name string) bool {
		return key == name || strings.HasPrefix(key, name+".")
	})
}
