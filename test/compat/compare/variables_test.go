package compare

import (
	"errors"
	"fmt"
	"regexp"

	"go.starlark.net/starlark"
	"go.starlark.net/syntax"
)

// variables holds the $names of one run of a scenario.
type variables struct {
	values map[string]string
	places [][2]string       // a string that belongs to this run, such as the server's address, and its $name
	names  map[string]string // from a kept value to the first name that it had
	err    error             // the first faulty expression
}

// missing is the value of a variable whose response had nothing to keep.
const missing = "missing"

func (v *variables) keep(name string, value any) {
	if value == nil {
		v.values[name] = missing
		return
	}
	text := fmt.Sprint(value)
	v.values[name] = text
	if v.names[text] == "" {
		v.names[text] = name
	}
}

var reference = regexp.MustCompile(`<<.*?>>|\$\w+`)

// fill replaces $names and <<expressions>>. An unknown $name stays as it is.
func (v *variables) fill(text string) string {
	return reference.ReplaceAllStringFunc(text, func(found string) string {
		if found[0] == '<' {
			return v.evaluate(found[2 : len(found)-2])
		}
		if value, ok := v.values[found[1:]]; ok {
			return value
		}
		return found
	})
}

func (v *variables) fillJSON(value any) any {
	switch x := value.(type) {
	case string:
		return v.fill(x)
	case []any:
		return mapSlice(x, v.fillJSON)
	case map[string]any:
		filled := map[string]any{}
		for key, item := range x {
			filled[v.fill(key)] = v.fillJSON(item)
		}
		return filled
	}
	return value
}

// evaluate runs a Starlark expression, which sees the helpers and all variables.
func (v *variables) evaluate(expression string) string {
	globals := helpers()
	for name, value := range v.values {
		globals[name] = starlark.String(value)
	}
	value, err := starlark.EvalOptions(&syntax.FileOptions{}, &starlark.Thread{}, "expression", expression, globals)
	if err != nil {
		// A server that failed an earlier request must show up as a difference, and not stop the run.
		if !errors.Is(err, errMissingInput) && v.err == nil {
			v.err = fmt.Errorf("<<%s>>: %w", expression, err)
		}
		return missing
	}
	if text, ok := starlark.AsString(value); ok {
		return text
	}
	return value.String()
}

func mapSlice[T, U any](items []T, convert func(T) U) []U {
	converted := make([]U, len(items))
	for i, item := range items {
		converted[i] = convert(item)
	}
	return converted
}
