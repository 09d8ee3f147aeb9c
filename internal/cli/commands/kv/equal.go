package kv

import (
	"encoding/json"
	"maps"
	"math/big"
	"slices"
)

// equalValues compares decoded JSON. Numbers are compared by their exact value, because Vault's KV version 2 returns 1.0 as 1.
func equalValues(a, b any) bool {
	switch a := a.(type) {
	case map[string]any:
		b, ok := b.(map[string]any)
		return ok && maps.EqualFunc(a, b, equalValues)
	case []any:
		b, ok := b.([]any)
		return ok && slices.EqualFunc(a, b, equalValues)
	case json.Number:
		b, ok := b.(json.Number)
		return ok && equalJSONNumbers(a, b)
	}
	return a == b
}

func equalJSONNumbers(a, b json.Number) bool {
	if a == b {
		return true
	}

	x, xValid := new(big.Rat).SetString(a.String())
	y, yValid := new(big.Rat).SetString(b.String())
	return xValid && yValid && x.Cmp(y) == 0
}
