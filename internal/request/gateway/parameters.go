package gateway

import (
	"encoding/json"
	"slices"
	"strings"

	"github.com/strongroom/strongroom/internal/core/policy"
	"github.com/strongroom/strongroom/internal/engine"
)

// parameters returns what a policy's parameter rules see: the body and the query, as decode reads them.
func (v *visit) parameters() map[string]policy.Param {
	var body map[string]json.RawMessage
	if len(v.req.Body) > 0 {
		if err := json.Unmarshal(v.req.Body, &body); err != nil {
			return nil
		}
	}

	var fields []engine.Field
	if v.route != nil {
		fields = v.route.Fields
	}

	out := make(map[string]policy.Param, len(body))
	add := func(name string, value json.RawMessage) {
		if !isCheckedParameter(v, fields, name) {
			return
		}

		p := typedParameter(fields, name, value)
		omitsNames := v.req.Operation.Lists() && narrowsList(v, name)
		selectsSnapshot := name == "read_snapshot_id" && v.req.Snapshot.ID != ""
		omitsMetadata := name == "exclude_custom_metadata" && v.req.Operation == engine.Read && pluginOf(v) == nil
		omitsKeys := name == "only_key" && v.req.Operation == engine.Read && pluginOf(v) == nil
		p.Narrows = omitsNames || omitsMetadata || omitsKeys || selectsSnapshot
		out[name] = p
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

// isCheckedParameter reports whether a policy's parameter rules apply to name.
// Clients add parameters without effect to lists and deletes, such as list=true. Vault checks none there.
func isCheckedParameter(v *visit, fields []engine.Field, name string) bool {
	if !v.req.Operation.Lists() && v.req.Operation != engine.Delete {
		return true
	}
	if pluginOf(v) != nil && name != "list" { // a plugin's fields are unknown
		return true
	}
	return slices.ContainsFunc(fields, func(f engine.Field) bool { return f.Name == name })
}

// narrowsList reports whether a parameter can only omit names from a list. A plugin might give a filter's name another meaning.
func narrowsList(v *visit, name string) bool {
	switch name {
	case "after", "limit":
		return true
	case "exclude_deleted", "allowed_client_id":
		return pluginOf(v) == nil
	}
	return false
}

// typedParameter looks up a parameter's type and aliases in the route's fields.
func typedParameter(fields []engine.Field, name string, value json.RawMessage) policy.Param {
	p := policy.Param{Value: value, Type: engine.Any}
	for _, f := range fields {
		switch {
		case f.Name == name:
			p.Type = f.Type
			p.Zero = f.IsZeroWord(value)
			if f.Of != "" {
				p.Same = append(p.Same, f.Of)
			}
		case f.Of == name:
			p.Same = append(p.Same, f.Name)
		}
	}
	return p
}
