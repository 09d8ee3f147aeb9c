// Package jsonshape compares the field names and types of JSON documents, and ignores their values.
package jsonshape

import (
	"encoding/json"
	"fmt"
	"slices"
	"strconv"
	"strings"
)

// Of returns the shape of a value that encoding/json decoded into an any, as sorted lines of "path: type".
//
// The root is "$". All elements of an array share a path, such as "$.nodes[]", which has a line for each type.
// Each of maps is the path of an object whose keys vary, such as IDs. Its members share the name "*".
func Of(value any, maps ...string) []string {
	lines := appendShape(nil, "$", value, maps)
	slices.Sort(lines)
	return slices.Compact(lines)
}

func appendShape(lines []string, path string, value any, maps []string) []string {
	switch value := value.(type) {
	case nil:
		return append(lines, path+": null")
	case bool:
		return append(lines, path+": boolean")
	case float64, json.Number:
		return append(lines, path+": number")
	case string:
		return append(lines, path+": string")

	case []any:
		for _, element := range value {
			lines = appendShape(lines, path+"[]", element, maps)
		}
		return append(lines, path+": array")

	case map[string]any:
		for name, member := range value {
			if slices.Contains(maps, path) {
				name = "*"
			} else if strings.ContainsAny(name, ".[:*\"\n") {
				name = strconv.Quote(name)
			}
			lines = appendShape(lines, path+"."+name, member, maps)
		}
		return append(lines, path+": object")
	}
	panic(fmt.Sprintf("jsonshape: %s is a %T, which is not decoded JSON", path, value))
}

// Lost returns the lines of released that current lacks. A field that was null must remain, but may have any type.
func Lost(released, current []string) (lost []string) {
	for _, line := range released {
		path, wasNull := strings.CutSuffix(line, ": null")
		matches := func(other string) bool {
			if wasNull {
				return strings.HasPrefix(other, path+": ")
			}
			return other == line
		}

		if !slices.ContainsFunc(current, matches) {
			lost = append(lost, line)
		}
	}
	return lost
}
