package engine

import (
	"encoding/json"
	"slices"
	"time"
)

// ResetNulls gives each field that is null in the body of a PATCH its default value. In a JSON merge patch, null removes a member
// (RFC 7396), and a write without that member would store the default. Call ResetNulls after Decode has accepted the body.
//
// An Object field stays unset, because the handler merges it. Such a handler must check IsNull.
func (d *Data) ResetNulls(body []byte) error {
	var given map[string]json.RawMessage
	_ = json.Unmarshal(body, &given) // the body is an object, or empty
	for _, f := range d.fields {
		if string(given[f.Name]) != "null" || d.Has(f.Name) { // a path parameter takes precedence
			continue
		}
		d.nulls = append(d.nulls, f.Name)
		if f.Type == Object {
			continue
		}
		if err := d.set(f, f.DefaultJSON()); err != nil {
			return err
		}
	}
	return nil
}

// IsNull reports whether a PATCH set the field to null.
func (d Data) IsNull(name string) bool { return slices.Contains(d.nulls, name) }

// DefaultJSON returns the field's default, or else the zero value of its type, as a client would send it.
func (f Field) DefaultJSON() json.RawMessage {
	switch value := f.Default.(type) {
	case nil:
		return json.RawMessage([...]string{String: `""`, Name: `""`, Int: "0", Bool: "false", Duration: "0", StringList: "[]", StringMap: "{}", Object: "null", Any: "null"}[f.Type])
	case time.Duration:
		return quote(value.String())
	}
	raw, _ := json.Marshal(f.Default) // the Go form of every Type encodes
	return raw
}
