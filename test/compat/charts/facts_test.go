package charts

import (
	"crypto/sha256"
	"encoding/json"
	"fmt"
	"strings"
	"testing"
)

// facts is a set of lines: "OBJECT PATH = VALUE", or "OBJECT PATH has MEMBER". An addition to an object leaves its other facts as they are.
type facts map[string]bool

const defaultPrefix = "values.yaml ."

// inputFact ties a recording to the values that it was made with.
func inputFact(values map[string]any) string {
	return fmt.Sprintf("input hash = %.6x", sha256.Sum256([]byte(toJSON(values))))
}

// addDefaults adds each value whole, because an addition to a default changes it. A null takes its default from fallbacks.
func (f facts) addDefaults(prefix string, values, fallbacks map[string]any) {
	for name, value := range values {
		if value == nil {
			value = fallbacks[name]
		}

		if section := asMap(value); len(section) > 0 {
			f.addDefaults(prefix+name+".", section, asMap(fallbacks[name]))
		} else {
			f[prefix+name+" = "+toJSON(value)] = true
		}
	}
}

// defaultValues is the inverse of addDefaults.
func (f facts) defaultValues(t *testing.T) map[string]any {
	values := map[string]any{}
	for fact := range f {
		assignment, isDefault := strings.CutPrefix(fact, defaultPrefix)
		if !isDefault {
			continue
		}

		path, value, _ := strings.Cut(assignment, " = ")
		names := strings.Split(path, ".")
		section := values
		for _, name := range names[:len(names)-1] {
			if section[name] == nil {
				section[name] = map[string]any{}
			}
			section = asMap(section[name])
		}
		section[names[len(names)-1]] = json.RawMessage(value)
	}

	if len(values) == 0 {
		t.Fatal("the release has no recorded defaults; run the tests with -record")
	}
	return values
}

func (f facts) addObject(object map[string]any) {
	metadata := asMap(object["metadata"])
	id := fmt.Sprintf("%s/%s ", object["kind"], metadata["name"])
	delete(object, "kind")
	delete(metadata, "name")
	f.add(id, object)
}

func (f facts) add(path string, value any) {
	switch value := value.(type) {
	case nil:
	case map[string]any:
		f.addMap(path, value)
	case []any:
		f.addList(path, value)
	case string:
		f.addString(path, " = ", value)
	default:
		f[path+" = "+toJSON(value)] = true
	}
}

func (f facts) addMap(path string, fields map[string]any) {
	if len(fields) == 0 {
		f[path+" = {}"] = true
	}

	for name, value := range fields {
		switch name {
		case "description", "summary": // prose
		case "openAPIV3Schema":
			f.addSchema(path, asMap(value))
		case "selector", "podSelector", "matchLabels", "accessModes": // an addition changes their meaning
			f[path+"."+name+" = "+toJSON(value)] = true
		case "volumeClaimTemplates": // Kubernetes refuses another claim in an existing StatefulSet
			f[fmt.Sprintf("%s.%s.length = %d", path, name, len(asList(value)))] = true
			f.add(path+"."+name, value)
		default:
			f.add(path+"."+name, value)
		}
	}
}

func (f facts) addList(path string, items []any) {
	for i, item := range items {
		fields := asMap(item)
		switch {
		case fields == nil:
			f.addString(path, " has ", fmt.Sprint(item))
		case fields["verbs"] != nil:
			f.addRBACRule(path, fields)
		default:
			f.add(fmt.Sprintf("%s[%v]", path, itemKey(fields, i)), fields)
		}
	}
}

// itemKey returns the field that identifies a list's item. Without one, it returns the index.
func itemKey(item map[string]any, index int) any {
	for _, name := range []string{"mountPath", "name", "alert"} {
		if key, ok := item[name]; ok {
			return key
		}
	}
	return index
}

// addString adds an embedded file or script by its JSON fields or its lines, without comments.
func (f facts) addString(path, relation, value string) {
	if !strings.Contains(value, "\n") {
		f[path+relation+toJSON(value)] = true
		return
	}

	var fields map[string]any
	if err := json.Unmarshal([]byte(value), &fields); err == nil {
		delete(fields, "panels") // a dashboard's layout
		f.add(path, fields)
		return
	}

	for line := range strings.Lines(value) {
		line = strings.TrimSpace(line)
		if line != "" && !strings.HasPrefix(line, "#") {
			f[path+" has "+line] = true
		}
	}
}

// addRBACRule adds each permission, so that rules may be merged, split or reordered.
func (f facts) addRBACRule(path string, rule map[string]any) {
	names := asList(rule["resourceNames"])
	if len(names) == 0 {
		names = []any{"*"}
	}

	targets := asList(rule["nonResourceURLs"])
	for _, group := range asList(rule["apiGroups"]) {
		for _, resource := range asList(rule["resources"]) {
			for _, name := range names {
				targets = append(targets, fmt.Sprintf("%s/%s %s", group, resource, name))
			}
		}
	}

	for _, target := range targets {
		for _, verb := range asList(rule["verbs"]) {
			f[fmt.Sprintf("%s has %s %s", path, target, verb)] = true
		}
	}
}

// addSchema adds one fact with all constraints of a CRD's field, because a new constraint refuses resources that were valid.
func (f facts) addSchema(path string, schema map[string]any) {
	for name, field := range asMap(schema["properties"]) {
		f.addSchema(path+"."+name, asMap(field))
	}
	delete(schema, "properties")
	delete(schema, "description")

	for _, name := range []string{"items", "additionalProperties"} {
		if element := asMap(schema[name]); element != nil {
			f.addSchema(path+"[]", element)
			delete(schema, name)
		}
	}

	if choices := asList(schema["enum"]); choices != nil {
		f.addList(path, choices)
		schema["enum"] = true
	}
	for _, validation := range asList(schema["x-kubernetes-validations"]) {
		delete(asMap(validation), "message")
	}
	f[path+" = "+toJSON(schema)] = true
}

func asMap(value any) map[string]any {
	fields, _ := value.(map[string]any)
	return fields
}

func asList(value any) []any {
	items, _ := value.([]any)
	return items
}
