package mountimport

import (
	"encoding/json"
	"reflect"
	"slices"
	"strings"
)

// Decode parses a stored JSON object into a struct whose fields all have JSON names. It returns the unknown non-zero
// fields, except those in harmless, because they might restrict access.
func Decode[T any](value []byte, into *T, harmless ...string) (unknown []string, err error) {
	var r Record
	if err := json.Unmarshal(value, &r); err != nil || r == nil {
		return nil, Malformed("the record")
	}
	if err := json.Unmarshal(value, into); err != nil {
		return nil, Malformed("the record")
	}

	for field := range reflect.TypeFor[T]().Fields() {
		name, _, _ := strings.Cut(field.Tag.Get("json"), ",")
		delete(r, name)
	}

	for name := range r.Drop(harmless...) {
		if !r.IsBlank(name) {
			unknown = append(unknown, name)
		}
	}
	slices.Sort(unknown)
	return unknown, nil
}
