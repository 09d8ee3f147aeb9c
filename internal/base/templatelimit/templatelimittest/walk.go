// Package templatelimittest checks that every function of a template language is bounded.
package templatelimittest

import (
	"maps"
	"reflect"
	"runtime/metrics"
	"slices"
	"strings"
	"testing"
	"text/template"

	"github.com/strongroom/strongroom/internal/base/templatelimit"
)

// allocationFactor is how many times the limit one call may allocate, including garbage.
const allocationFactor = 256

// Allocated returns how many bytes the process allocates while run runs. The test must not be parallel.
func Allocated(run func()) int {
	sample := []metrics.Sample{{Name: "/gc/heap/allocs:bytes"}}
	metrics.Read(sample)
	before := sample[0].Value.Uint64()
	run()
	metrics.Read(sample)
	return int(sample[0].Value.Uint64() - before)
}

// Walk calls each function with every combination of arguments that could amplify its output. It fails if a call returns a string above
// the limit, or allocates far more. functions must return a new map, with a new budget.
func Walk(t *testing.T, limit templatelimit.Limit, functions func() template.FuncMap) {
	t.Helper()
	all := functions()
	for _, name := range []string{"print", "printf", "println", "html", "js", "urlquery"} {
		if all[name] == nil {
			t.Errorf("the built-in function %s is not bounded", name)
		}
	}

	// An unbounded function turns these into 1,000 times the limit: enough to notice, and little enough to survive.
	long := strings.Repeat("<", int(limit)/2)
	var deep any = slices.Repeat([]any{true}, int(limit)/8)
	for range 2000 {
		deep = []any{deep}
	}
	samples := []any{"<", long, strings.Repeat("%[1]s", 2000), 1000 * int(limit), deep, map[string]any{"<": long}}

	for _, name := range slices.Sorted(maps.Keys(all)) {
		for _, arguments := range combinations(reflect.TypeOf(all[name]), samples) {
			function := reflect.ValueOf(functions()[name])
			var results []reflect.Value
			allocated := Allocated(func() { results = function.Call(arguments) })

			result, _ := results[0].Interface().(string)
			failed := len(results) > 1 && !results[1].IsNil()
			isTooLong := !failed && len(result) > int(limit)
			if isTooLong || allocated > allocationFactor*int(limit) {
				t.Errorf("%s returns %d bytes and allocates %d, but the limit is %d", name, len(result), allocated, limit)
				break
			}
		}
	}
}

// combinations lists the argument lists that fit signature. A variadic parameter gets one sample, once or many times.
func combinations(signature reflect.Type, samples []any) [][]reflect.Value {
	lists := [][]reflect.Value{nil}
	for i := range signature.NumIn() {
		parameter, counts := signature.In(i), []int{1}
		if signature.IsVariadic() && i == signature.NumIn()-1 {
			parameter, counts = parameter.Elem(), []int{1, 2000}
		}

		var choices [][]reflect.Value
		for _, sample := range samples {
			for _, count := range counts {
				if value := reflect.ValueOf(sample); value.Type().AssignableTo(parameter) {
					choices = append(choices, slices.Repeat([]reflect.Value{value}, count))
				}
			}
		}
		if choices == nil {
			choices = [][]reflect.Value{{reflect.Zero(parameter)}}
		}

		var longer [][]reflect.Value
		for _, list := range lists {
			for _, choice := range choices {
				longer = append(longer, slices.Concat(list, choice))
			}
		}
		lists = longer
	}
	return lists
}
