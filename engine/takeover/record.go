package takeover

import (
	"context"
	"encoding/base64"
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/strongroom/strongroom/engine"
)

// Record is a stored JSON object on its way to the words of the API.
type Record map[string]json.RawMessage

// Parse reads a stored JSON object.
func Parse(key string, value []byte) (Record, error) {
	r := Record{}
	if err := json.Unmarshal(value, &r); err != nil || r == nil {
		return nil, Malformed("the record at %s", key)
	}
	return r, nil
}

// Rename gives members the names that the API has for them: old and new in turns.
func (r Record) Rename(names ...string) Record {
	for pair := range slices.Chunk(names, 2) {
		if v, ok := r[pair[0]]; ok {
			delete(r, pair[0])
			r[pair[1]] = v
		}
	}
	return r
}

// Drop removes members that say nothing.
func (r Record) Drop(names ...string) Record {
	for _, name := range names {
		delete(r, name)
	}
	return r
}

// Set gives a member another value.
func (r Record) Set(name string, value any) Record {
	r[name], _ = json.Marshal(value) // a string, a number or a list always encodes
	return r
}

// Text is the value of a member that is text; "" for any other.
func (r Record) Text(name string) string {
	var s string
	if json.Unmarshal(r[name], &s) != nil {
		return ""
	}
	return s
}

// Bytes is the value of a member that holds bytes in base64.
func (r Record) Bytes(name string) []byte {
	b, _ := base64.StdEncoding.DecodeString(r.Text(name))
	return b
}

// Blank says whether a member is absent or has the zero value of its type.
func (r Record) Blank(name string) bool {
	switch strings.TrimSpace(string(r[name])) {
	case "", "null", "false", "0", `""`, "[]", "{}", `"0001-01-01T00:00:00Z"`:
		return true
	}
	return false
}

// Seconds turns members that are nanoseconds into whole seconds, where the API takes those or a sign.
func (r Record) Seconds(names ...string) Record {
	for _, name := range names {
		var d time.Duration
		if json.Unmarshal(r[name], &d) == nil {
			r.Set(name, int64(d/time.Second))
		}
	}
	return r
}

// Lift puts the members of a member that is an object in its place. Those that are there already stay.
func (r Record) Lift(name string) Record {
	var inner Record
	_ = json.Unmarshal(r[name], &inner) // null has none, and anything else is left out
	delete(r, name)
	for name, value := range inner {
		if r.Blank(name) {
			r[name] = value
		}
	}
	return r
}

// tokenTypes are the types of tokens by the numbers that they are stored as.
var tokenTypes = []string{"default", "service", "batch", "default-service", "default-batch"}

// Token brings what all auth methods store of their tokens into the words of the
// API. The older names of the same parameters, given in turns with the newer ones,
// count where the newer is blank.
func (r Record) Token(aliases ...string) Record {
	for pair := range slices.Chunk(aliases, 2) {
		if r.Blank(pair[1]) && !r.Blank(pair[0]) {
			r[pair[1]] = r[pair[0]]
		}
		delete(r, pair[0])
	}
	var tokenType int
	if json.Unmarshal(r["token_type"], &tokenType) == nil && tokenType >= 0 && tokenType < len(tokenTypes) {
		r.Set("token_type", tokenTypes[tokenType])
	}
	return r
}

// Fill makes the body of a request to a route with these fields, and names the members that it has no field for and that say something.
// Stored durations are nanoseconds.
func (r Record) Fill(fields []engine.Field) (body []byte, unknown []string) {
	out := map[string]json.RawMessage{}
	for name, value := range r {
		i := slices.IndexFunc(fields, func(f engine.Field) bool { return f.Name == name })
		if i < 0 {
			if !r.Blank(name) {
				unknown = append(unknown, name)
			}
			continue
		}
		var d time.Duration
		if fields[i].Type == engine.Duration && json.Unmarshal(value, &d) == nil {
			value, _ = json.Marshal(fmt.Sprintf("%.9fs", d.Seconds()))
		}
		out[name] = value
	}
	slices.Sort(unknown)
	body, _ = json.Marshal(out) // its values are JSON
	return body, unknown
}

// Write has into store the record at key of from, if there is one, at the path of the API. edit brings it into the words of that.
func Write(ctx context.Context, from Foreign, into Target, key, path string, edit func(Record) Record) error {
	value, err := from.Get(key)
	if err != nil || value == nil {
		return err
	}
	r, err := Parse(key, value)
	if err != nil {
		return err
	}
	return into.Write(ctx, path, edit(r))
}

// Each has store take over every record below prefix, by its name.
func Each(ctx context.Context, from Foreign, prefix string, store func(name string, r Record) error) error {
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
			if err := from.Return(key); err != nil {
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
