package compare

import (
	"cmp"
	"encoding/json"
	"fmt"
	"maps"
	"reflect"
	"regexp"
	"slices"
)

// A promise is what the previous release returned for one step. A step that failed promises nothing.
type promise struct {
	Step      string `json:"step"`
	Succeeded bool   `json:"ok,omitempty"`
	Shape     any    `json:"shape,omitempty"`
}

// lastRead appears in KV metadata only after a background job has run, so no response promises it.
const lastRead = "last_read"

// shapeOf replaces the values in decoded JSON with the names of their types. A list keeps one item of each shape,
// and so do the values of keys that differ only in a random part.
func (v *variables) shapeOf(value any) any {
	switch x := value.(type) {
	case map[string]any:
		shape, random := map[string]any{}, map[string][]any{}
		for key, item := range x {
			if masked := v.maskKey(key); masked == key {
				shape[key] = v.shapeOf(item)
			} else {
				random[masked] = append(random[masked], item)
			}
		}
		delete(shape, lastRead)
		for key, items := range random {
			shape[key] = v.shapeOf(items)
		}
		return shape
	case []any:
		shapes := mapSlice(x, v.shapeOf)
		slices.SortFunc(shapes, func(a, b any) int { return slices.Compare(encodeJSON(a), encodeJSON(b)) })
		return slices.CompactFunc(shapes, reflect.DeepEqual)
	case string:
		return "string"
	case json.Number:
		return "number"
	case bool:
		return "bool"
	}
	return nil
}

// varyingKey matches a version of ours and a decimal serial number.
var varyingKey = regexp.MustCompile(`^(\d+\.\d+\.\d+.*|\d{30,})$`)

func (v *variables) maskKey(key string) string {
	return varyingKey.ReplaceAllString(anonymous(v.newText(key).masked), "<varies>")
}

// responseShape leaves out warnings, which may come and go. A response that has nothing else is like an empty one.
func (v *variables) responseShape(body any) any {
	shape := v.shapeOf(body)
	object, _ := shape.(map[string]any)
	if object["warnings"] != nil && object["data"] == nil && object["auth"] == nil && object["wrap_info"] == nil {
		return nil
	}
	delete(object, "warnings")
	return shape
}

// missingFrom lists the fields of the shape want that got lacks, or has with another type. Null has no type.
func missingFrom(path string, want, got any) []difference {
	var found []difference
	wantObject, wantsObject := want.(map[string]any)
	gotObject, isObject := got.(map[string]any)
	wantList, wantsList := want.([]any)
	gotList, isList := got.([]any)
	switch {
	case wantsObject && isObject:
		for _, key := range slices.Sorted(maps.Keys(wantObject)) {
			value, ok := gotObject[key]
			if !ok {
				value = absent{}
			}
			found = append(found, missingFrom(join(path, key), wantObject[key], value)...)
		}
	case wantsList && isList && (len(gotList) > 0 || len(wantList) == 0):
		for _, item := range wantList {
			candidates := mapSlice(gotList, func(other any) []difference { return missingFrom(path, item, other) })
			found = append(found, slices.MinFunc(candidates, func(a, b []difference) int { return len(a) - len(b) })...)
		}
	case want == nil && got != absent{}, reflect.DeepEqual(want, got):
	default:
		found = append(found, difference{path: path, got: got, want: want})
	}
	return found
}

func newPromise(s step, r result) promise {
	p := promise{Step: stepLabel(s.text), Succeeded: r.succeeded}
	if r.succeeded {
		p.Shape = r.shape
	}
	return p
}

// differences lists where a result breaks the promise.
func (p promise) differences(got result) []difference {
	if !p.Succeeded {
		return nil
	}
	if !got.succeeded {
		return []difference{{path: fmt.Sprint("status=", got.status), got: got.messages, want: "success", fromRelease: true}}
	}

	found := missingFrom("", p.Shape, got.shape)
	for i := range found {
		found[i].path = cmp.Or(found[i].path, "body")
		found[i].fromRelease = true
	}
	return found
}
