package gateway

import (
	"encoding/json"
	"slices"
	"strings"

	"github.com/strongroom/strongroom/engine"
	"github.com/strongroom/strongroom/internal/core/policy"
)

// parameters returns what a policy's parameter rules see: the body and the query, as decode reads them.
func (v *visit) parameters() map[string]policy.Param {
	var body map[string]json.RawMessage
	if len(v.req.Body) > 0 && json.Unmarshal(v.req.Body, &body) != nil {
		return nil
	}

	var fields []engine.Field
	if v.route != nil {
		fields = v.route.Fields
	}
	// Clients add parameters without effect to lists and deletes, such as list=true. Vault checks none there.
	declaredOnly := v.req.Operation.Lists() || v.req.Operation == engine.Delete
	out := make(map[string]policy.Param, len(body))
	add := func(name string, value json.RawMessage) {
		// A plugin's fields are unknown, so check all parameters except list.
		if !declaredOnly || pluginOf(v) != nil && name != "list" || slices.ContainsFunc(fields, func(f engine.Field) bool { return f.Name == name }) {
			p := typedParameter(fields, name, value)
			p.Narrows = v.req.Operation.Lists() && narrowsList(v, name) || name == "read_snapshot_id" && v.req.Snapshot.ID != ""
			out[name] = p
		}
	}

	for _, f := range fields {
		if v.req.Operation == engine.Patch && string(body[f.Name]) == "null" { // null must not set a value that the policy denies
			body[f.Name] = f.Cleared()
		}
	}

	for name, value := range body {
		add(name, value)
	}
	for name, values := range v.query() {
		value, _ := json.Marshal(strings.Join(values, ",")) // a string always encodes
		if len(values) > 1 && pluginOf(v) != nil {          // a plugin gets the list
			value, _ = json.Marshal(values)
		}
		add(name, value)
	}
	return out
}

// narrowsList reports whether a parameter can only omit names from a list. A plugin might give a filter's name another meaning.
func narrowsList(v *visit, name string) bool {
	return name == "after" || name == "limit" || pluginOf(v) == nil && (name == "exclude_deleted" || name == "allowed_client_id")
}

// typedParameter looks up a parameter's type and aliases in the route's fields.
func typedParameter(fields []engine.Field, name string, value json.RawMessage) policy.Param {
	p := policy.Param{Value: value, Type: engine.Any}
	for _, f := range fields {
		switch {
		case f.Name == name:
			p.Type, p.Zero = f.Type, f.IsZeroWord(value)
			if f.Of != "" {
				p.Same = append(p.Same, f.Of)
			}
		case f.Of == name:
			p.Same = append(p.Same, f.Name)
		}
	}
	return p
}
