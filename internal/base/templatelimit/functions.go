package templatelimit

import (
	"fmt"
	"maps"
	"reflect"
	"strconv"
	"strings"
	"text/template"
)

const (
	// argumentFactor is how many strings of the maximum length fit into the arguments of one call.
	argumentFactor = 4
	// printfFactor allows for the error of printf's estimate, which does not know which verb prints which argument.
	printfFactor = 8
)

// Funcs wraps functions, and the text/template built-ins that create strings, so that each fails if its arguments or result are too
// large. That bounds any function whose result is at most a constant multiple of its arguments. Other functions must also check before
// they allocate, as Replace does.
func (l Limit) Funcs(functions template.FuncMap) template.FuncMap {
	all := template.FuncMap{
		"print": fmt.Sprint, "println": fmt.Sprintln, "printf": l.Printf,
		"html": template.HTMLEscaper, "js": template.JSEscaper, "urlquery": template.URLQueryEscaper,
	}
	maps.Copy(all, functions)

	for name, function := range all {
		all[name] = Wrap(function, l.CheckArguments, func(_ []reflect.Value, result any) (any, error) {
			return result, l.CheckResult(result)
		})
	}
	return all
}

// CheckResult fails if a function's result is a string that exceeds the limit.
func (l Limit) CheckResult(result any) error {
	s, _ := result.(string)
	return l.Check(len(s))
}

// CheckArguments fails if the arguments of one call are too large in total.
func (l Limit) CheckArguments(arguments []reflect.Value) error {
	var total Size
	for _, argument := range arguments {
		total.add(argument, 0)
	}
	if total.Bytes > argumentFactor*int(l) || total.Nodes > min(int(l), maxNodes) {
		return fmt.Errorf("the strings, lists and maps in the arguments are larger than %d KiB, or nested too deeply", argumentFactor*l>>10)
	}
	return nil
}

// Wrap returns a template function that runs before, function and after, and stops at the first error. after may be nil, or may replace
// the result.
func Wrap(function any, before func(arguments []reflect.Value) error, after func(arguments []reflect.Value, result any) (any, error)) any {
	errorType := reflect.TypeFor[error]()
	value := reflect.ValueOf(function)
	signature := value.Type()
	call := value.Call
	if signature.IsVariadic() {
		call = value.CallSlice
	}

	in := make([]reflect.Type, signature.NumIn())
	for i := range in {
		in[i] = signature.In(i)
	}

	fail := func(err error) []reflect.Value {
		return []reflect.Value{reflect.Zero(signature.Out(0)), reflect.ValueOf(err)}
	}
	wrapped := reflect.FuncOf(in, []reflect.Type{signature.Out(0), errorType}, signature.IsVariadic())
	return reflect.MakeFunc(wrapped, func(arguments []reflect.Value) []reflect.Value {
		if err := before(arguments); err != nil {
			return fail(err)
		}

		results := call(arguments)
		if len(results) == 1 {
			results = append(results, reflect.Zero(errorType))
		}

		succeeded := results[1].IsNil()
		if succeeded && after != nil {
			result, err := after(arguments, results[0].Interface())
			if err != nil {
				return fail(err)
			}
			if result != nil {
				results[0] = reflect.ValueOf(result)
			}
		}
		return results
	}).Interface()
}

const maxWidth = 1 << 24 // fmt ignores larger ones

// Printf is fmt.Sprintf, but first estimates the length. A width applies to each element of a list, and an index such as
// %[1]s repeats an argument, so the size of the arguments does not bound the result.
func (l Limit) Printf(format string, arguments ...any) (string, error) {
	largest := Size{Nodes: 1}
	starWidth := 0 // the largest width that an argument could give to a *
	for _, argument := range arguments {
		size := SizeOf(argument)
		largest = Size{max(largest.Bytes, size.Bytes), max(largest.Nodes, size.Nodes)}
		starWidth = max(starWidth, asWidth(argument))
	}

	length := 0
	indexed := false
	for _, directive := range strings.Split(format, "%")[1:] {
		fromVerb := strings.TrimLeft(directive, "+-# .*[]0123456789")
		flags := strings.TrimSuffix(directive, fromVerb)
		length += widthBound(flags, starWidth) * largest.Nodes

		// From the first index on, each verb may repeat the largest argument.
		indexed = indexed || strings.Contains(flags, "[")
		if indexed {
			length += largest.Memory()
		}
		if length > printfFactor*int(l) {
			return "", l.exceeded()
		}
	}

	return fmt.Sprintf(format, arguments...), nil
}

// asWidth returns the width that argument would give to a * in a format, or 0.
func asWidth(argument any) int {
	v := reflect.ValueOf(argument)
	if v.CanInt() && -maxWidth < v.Int() && v.Int() < maxWidth {
		return max(int(v.Int()), int(-v.Int())) // a negative width pads on the right
	}
	if v.CanUint() && v.Uint() < maxWidth {
		return int(v.Uint())
	}
	return 0
}

// widthBound bounds a verb's width and precision by adding up all numbers in its flags, with starWidth for each *.
func widthBound(flags string, starWidth int) int {
	width := strings.Count(flags, "*") * starWidth
	for digits := range strings.FieldsFuncSeq(flags, func(r rune) bool { return r < '0' || r > '9' }) {
		n, _ := strconv.Atoi(digits) // the largest int, if it is out of range
		width += min(n, maxWidth)
	}
	return min(width, maxWidth)
}
