package mountimport

import (
	"context"
	"encoding/base64"
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/strongroom/strongroom/internal/engine"
)

// Record is a stored JSON object that is being converted to the parameters of an API request.
type Record map[string]json.RawMessage

// Parse reads a stored JSON object.
func Parse(key string, value []byte) (Record, error) {
	r := Record{}
	if err := json.Unmarshal(value, &r); err != nil || r == nil {
		return nil, Malformed("the record at %s", key)
	}
	return r, nil
}

// Rename renames fields to their API names. The arguments are pairs of an old name and a new name.
func (r Record) Rename(names ...string) Record {
	for pair := range slices.Chunk(names, 2) {
		if v, ok := r[pair[0]]; ok {
			delete(r, pair[0])
			r[pair[1]] = v
		}
	}
	return r
}

// Drop removes fields that the import does not need.
func (r Record) Drop(names ...string) Record {
	for _, name := range names {
		delete(r, name)
	}
	return r
}

// Set sets the value of a field.
func (r Record) Set(name string, value any) Record {
	r[name], _ = json.Marshal(value) // cannot fail for a string, a number or a list
	return r
}

// Text returns the value of a string field, or "" if the field is not a string.
func (r Record) Text(name string) string {
	var s string
	if json.Unmarshal(r[name], &s) != nil {
		return ""
	}
	return s
}

// Bytes returns the decoded value of a base64 field.
func (r Record) Bytes(name string) []byte {
	b, _ := base64.StdEncoding.DecodeString(r.Text(name))
	return b
}

// IsBlank reports whether a field is absent or has the zero value of its type.
func (r Record) IsBlank(name string) bool {
	switch strings.TrimSpace(string(r[name])) {
	case "", "null", "false", "0", `""`, "[]", "{}", `"0001-01-01T00:00:00Z"`:
		return true
	}
	return false
}

// ConvertToSeconds converts fields from nanoseconds to whole seconds. Use it for a field that the API takes as an integer, or for
// one that may be negative.
func (r Record) ConvertToSeconds(names ...string) Record {
	for _, name := range names {
		var d time.Duration
		if json.Unmarshal(r[name], &d) == nil {
			r.Set(name, int64(d/time.Second))
		}
	}
	return r
}

// Flatten moves the fields of a nested object to the top level of r. It overwrites only blank fields.
func (r Record) Flatten(name string) Record {
	var inner Record
	_ = json.Unmarshal(r[name], &inner) // if the value is null or not an object, inner stays empty
	delete(r, name)

	for name, value := range inner {
		if r.IsBlank(name) {
			r[name] = value
		}
	}
	return r
}

// tokenTypes lists the token types. The old server stores a token type as an index into this list.
var tokenTypes = []string{"default", "service", "batch", "default-service", "default-batch"}

// ConvertTokenFields converts an auth method's stored token settings to API parameters. The arguments are pairs of field names: a
// legacy name, then its current name. If the current field is blank, it gets the legacy field's value.
func (r Record) ConvertTokenFields(aliases ...string) Record {
	for pair := range slices.Chunk(aliases, 2) {
		legacy, current := pair[0], pair[1]
		if r.IsBlank(current) && !r.IsBlank(legacy) {
			r[current] = r[legacy]
		}
		delete(r, legacy)
	}

	var tokenType int
	err := json.Unmarshal(r["token_type"], &tokenType)
	if err == nil && tokenType >= 0 && tokenType < len(tokenTypes) {
		r.Set("token_type", tokenTypes[tokenType])
	}
	return r
}

// RequestBody builds the request body for a route that accepts the given fields. It also returns the names of r's non-blank
// fields that the route does not accept. If the route expects a duration and r has a number, the number is read as nanoseconds.
func (r Record) RequestBody(fields []engine.Field) (body []byte, unknown []string) {
	out := map[string]json.RawMessage{}
	for name, value := range r {
		i := slices.IndexFunc(fields, func(f engine.Field) bool { return f.Name == name })
		if i < 0 {
			if !r.IsBlank(name) {
				unknown = append(unknown, name)
			}
			continue
		}

		if fields[i].Type == engine.Duration {
			var d time.Duration
			if err := json.Unmarshal(value, &d); err == nil {
				value, _ = json.Marshal(fmt.Sprintf("%.9fs", d.Seconds()))
			}
		}
		out[name] = value
	}

	slices.Sort(unknown)
	body, _ = json.Marshal(out) // cannot fail: the values of out are already JSON
	return body, unknown
}

// Write converts the record at key with edit, and sends it to the engine's route at path. A missing record is ignored.
func Write(ctx context.Context, from Source, into Target, key, path string, edit func(Record) Record) error {
	value, err := from.Get(key)
	if err != nil {
		return err
	}
	if value == nil {
		return nil
	}

	r, err := Parse(key, value)
	if err != nil {
		return err
	}
	return into.Write(ctx, path, edit(r))
}

// EachRecord calls store for every record whose key starts with prefix. The name argument is the key without the prefix. A
// record that cannot be parsed is reported as not imported.
func EachRecord(ctx context.Context, from Source, prefix string, store func(name string, r Record) error) error {
	for key, err := range from.Keys(prefix) {
		if err != nil {
			return err
		}
		value, err := from.Get(key)
		if err != nil {
			return err
		}

		r, err := Parse(key, value)
		if err != nil {
			if err := from.MarkUnread(key); err != nil {
				return err
			}
			continue
		}
		if err := store(strings.TrimPrefix(key, prefix), r); err != nil {
			return err
		}
	}
	return ctx.Err()
}
