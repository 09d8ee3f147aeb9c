package engine

import (
	"encoding/json"
	"slices"
	"strings"
)

// ResetNulls clears each field that is null in the body of a PATCH (RFC 7396). Call it after Decode has accepted the body.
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
		if err := d.set(f, f.Cleared()); err != nil {
			return err
		}
	}
	return nil
}

// IsNull reports whether a PATCH set the field to null.
func (d Data) IsNull(name string) bool { return slices.Contains(d.nulls, name) }

// Cleared returns the value that null sets in a PATCH: the zero value, as in Vault. The default could grant access,
// as those of allow_localhost and an issuer's usage do. Only a check that is on by default stays on.
func (f Field) Cleared() json.RawMessage {
	isCheck := strings.HasPrefix(f.Name, "enforce_") || strings.HasPrefix(f.Name, "require_")
	if f.Default == true && isCheck {
		return json.RawMessage("true")
	}

	zeroValues := [...]string{
		String:     `""`,
		Name:       `""`,
		Int:        "0",
		Bool:       "false",
		Duration:   "0",
		StringList: "[]",
		StringMap:  "{}",
		Object:     "null",
		Any:        "null",
	}
	return json.RawMessage(zeroValues[f.Type])
}
