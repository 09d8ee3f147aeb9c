package policy

import (
	"bytes"
	"encoding/json"
	"slices"
	"strings"

	"github.com/strongroom/strongroom/internal/engine"
)

// Param is a request parameter.
type Param struct {
	Value json.RawMessage
	Type  engine.Type // the type that the handler decodes it as; Any: unconverted
	Same  []string    // other names of the same parameter
	// Narrows marks a parameter that grants nothing, such as a list's "limit", or "read_snapshot_id". Only a rule that names it applies.
	Narrows bool
	Zero    bool // Value is a keyword that means 0; see engine.Field.Zero
}

func (r *Rule) hasRequired(params map[string]Param) bool {
	return !slices.ContainsFunc(r.Required, func(name string) bool { return !hasName(params, name) })
}

// permits reports whether params pass the rule's allowed and denied parameters. Names are compared
// without regard to case, so that "Foo" does not bypass "foo". A rule also applies to a parameter's other names.
func (r *Rule) permits(params map[string]Param) bool {
	_, denyAll := r.Denied["*"]
	_, allowAll := r.Allowed["*"]
	for name, p := range params {
		name = strings.ToLower(name)
		// encoding/json matches "ſ" to "s" when a handler decodes into a struct.
		if folded := strings.ReplaceAll(name, "ſ", "s"); folded != name && !r.permitsValue(folded, p) {
			return false
		}
		if _, listed := r.Allowed[name]; !p.Narrows && (denyAll || len(r.Allowed) > 0 && !listed && !allowAll) {
			return false
		}
		if !r.permitsValue(name, p) || slices.ContainsFunc(p.Same, func(name string) bool { return !r.permitsValue(name, p) }) {
			return false
		}
	}
	return true
}

// permitsValue reports whether p passes the rule's constraints on name.
func (r *Rule) permitsValue(name string, p Param) bool {
	if denied, ok := r.Denied[name]; ok && (len(denied) == 0 || denies(denied, p)) {
		return false
	}
	allowed := r.Allowed[name]
	return len(allowed) == 0 || allows(allowed, p)
}

func hasName(params map[string]Param, name string) bool {
	if _, ok := params[name]; ok {
		return true
	}
	for have := range params {
		if strings.ToLower(have) == name {
			return true
		}
	}
	return false
}

// allows reports whether p, or every element of a non-empty list, is in values. If the handler splits a string, every part must match, so
// that "dev-*" does not allow "dev-a,admin".
func allows(values []any, p Param) bool {
	given, ok := decode(p.Value)
	if !ok {
		return false
	}
	if text, ok := given.(string); ok {
		if parts := p.Type.Texts(p.Value); len(parts) > 1 {
			return slices.Contains(values, any(text)) || !slices.ContainsFunc(parts, func(part string) bool { return !containsValue(values, part) })
		}
	}
	if containsValue(values, given) {
		return true
	}
	list, _ := given.([]any)
	for _, e := range list {
		if !containsValue(values, e) {
			return false
		}
	}
	return len(list) > 0
}

// denies reports whether p, or any element of a list, is in values or cannot be decoded. It also checks the value as the handler would
// parse it, so that another spelling cannot bypass the rule.
func denies(values []any, p Param) bool {
	given, ok := decode(p.Value)
	if !ok || containsValue(values, given) {
		return true
	}
	list, _ := given.([]any)
	for _, e := range list {
		if containsValue(values, e) {
			return true
		}
	}
	if text, ok := given.(string); ok { // as in Vault, for every type: the handler or a later reader may split the string
		for part := range strings.SplitSeq(text, ",") {
			if containsValue(values, strings.TrimSpace(part)) {
				return true
			}
		}
	}
	if p.Zero {
		p.Value = json.RawMessage("0")
	}
	for _, text := range p.Type.Texts(p.Value) {
		for _, v := range values {
			if matchesAsType(p.Type, v, text) {
				return true
			}
		}
	}
	return false
}

// matchesAsType reports whether a rule's value matches text, as a handler of type t would parse it.
func matchesAsType(t engine.Type, value any, text string) bool {
	text = strings.ToLower(strings.TrimSpace(text))
	if pattern, ok := value.(string); ok && matchesGlob(strings.ToLower(pattern), text) {
		return true
	}
	raw, err := json.Marshal(value)
	return err == nil && slices.ContainsFunc(t.Texts(raw), func(s string) bool { return strings.ToLower(s) == text })
}

func decode(raw json.RawMessage) (any, bool) {
	d := json.NewDecoder(bytes.NewReader(raw))
	d.UseNumber()
	var v any
	return v, d.Decode(&v) == nil
}

func containsValue(values []any, given any) bool {
	for _, v := range values {
		if pattern, ok := v.(string); ok {
			if text, ok := given.(string); ok && matchesGlob(pattern, text) {
				return true
			}
		} else if equal(v, given) {
			return true
		}
	}
	return false
}

// matchesGlob matches text against a pattern that may begin or end with "*".
func matchesGlob(pattern, text string) bool {
	inner, head := strings.CutPrefix(pattern, "*")
	if pattern == "*" {
		return true
	}
	inner, tail := strings.CutSuffix(inner, "*")
	switch {
	case head && tail:
		return strings.Contains(text, inner)
	case head:
		return strings.HasSuffix(text, inner)
	case tail:
		return strings.HasPrefix(text, inner)
	}
	return pattern == text
}

func equal(a, b any) bool {
	switch a := a.(type) {
	case json.Number:
		b, ok := b.(json.Number)
		return ok && equalNumbers(a, b)
	case []any:
		b, ok := b.([]any)
		if !ok || len(a) != len(b) {
			return false
		}
		for i := range a {
			if !equal(a[i], b[i]) {
				return false
			}
		}
		return true
	case map[string]any:
		b, ok := b.(map[string]any)
		if !ok || len(a) != len(b) {
			return false
		}
		for k, v := range a {
			if w, ok := b[k]; !ok || !equal(v, w) {
				return false
			}
		}
		return true
	case string:
		b, ok := b.(string)
		return ok && a == b
	case bool:
		b, ok := b.(bool)
		return ok && a == b
	}
	return a == nil && b == nil
}

// equalNumbers compares integers exactly, and other numbers as float64.
func equalNumbers(a, b json.Number) bool {
	if a == b {
		return true
	}
	if isInteger(a) && isInteger(b) {
		return strings.TrimPrefix(a.String(), "-") == "0" && strings.TrimPrefix(b.String(), "-") == "0"
	}
	x, errX := a.Float64()
	y, errY := b.Float64()
	return errX == nil && errY == nil && x == y
}

func isInteger(n json.Number) bool { return !strings.ContainsAny(n.String(), ".eE") }
