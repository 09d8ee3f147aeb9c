package volume

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"

	literal "go.yaml.in/yaml/v3"
	"sigs.k8s.io/yaml"
)

func objectFields() []string {
	return []string{"objectName", "secretPath", "secretKey", "method", "secretArgs", "encoding", "filePermission"}
}

// parseObjects parses the objects parameter. An unknown field causes only a warning, because Vault's provider ignores unknown
// fields. Existing manifests still contain fields that were meant for other providers, or for early releases of Vault's provider.
func parseObjects(text string) (list []Object, warnings []string, err error) {
	var fields []map[string]any // unlike list, it keeps unknown fields
	// Decode objectName and secretKey again as literal strings. yaml.Unmarshal would turn `on` into "true", and `1.10` into "1.1".
	var names []struct {
		Name string `yaml:"objectName"`
		Key  string `yaml:"secretKey"`
	}
	fieldsErr := yaml.UnmarshalStrict([]byte(text), &fields)
	listErr := yaml.Unmarshal([]byte(text), &list)
	namesErr := literal.Unmarshal([]byte(text), &names)
	if err := cmp.Or(fieldsErr, listErr, namesErr); err != nil {
		return nil, nil, fmt.Errorf("%s is not a list of objects with objectName, secretPath and secretKey: %w", objects, err)
	}

	for i := range min(len(list), len(fields)) {
		if len(names) == len(list) {
			list[i].Name = cmp.Or(names[i].Name, list[i].Name)
			list[i].Key = cmp.Or(names[i].Key, list[i].Key)
		}

		for _, field := range slices.Sorted(maps.Keys(fields[i])) {
			warning, err := checkField(field, fields[i][field])
			if err != nil {
				return nil, nil, fmt.Errorf("%s, item %d: %w", objects, i+1, err)
			}
			if warning != "" {
				warnings = append(warnings, fmt.Sprintf("%s, item %d: %s", objects, i+1, warning))
			}
		}
	}
	return list, warnings, nil
}

// checkField returns a warning for an ignored field. A misspelt field name is an error. Ignoring a misspelt secretKey or
// filePermission could expose the whole secret, or make its file readable by more users.
func checkField(field string, value any) (warning string, err error) {
	if slices.ContainsFunc(objectFields(), func(known string) bool { return strings.EqualFold(known, field) }) {
		return "", nil
	}

	if field == "objectVersion" {
		// Vault's provider ignores objectVersion, so existing pods get the latest version. Honouring the field would switch those pods
		// to an old version of the secret.
		version := fmt.Sprint(value)
		wantsLatest := value == nil || slices.Contains([]string{"", "0", "latest"}, version)
		if wantsLatest {
			return "", nil
		}
		return fmt.Sprintf("objectVersion is ignored: to read a specific version of the secret, add ?version=%s to secretPath",
			version), nil
	}

	for _, known := range objectFields() {
		if withinEdits(strings.ToLower(field), strings.ToLower(known), 2) {
			return "", fmt.Errorf("unknown field %q: use %s", field, known)
		}
	}
	return fmt.Sprintf("unknown field %q", field), nil
}

// withinEdits reports whether at most n insertions, deletions and replacements turn a into b.
func withinEdits(a, b string, n int) bool {
	for a != "" && b != "" && a[0] == b[0] {
		a, b = a[1:], b[1:]
	}
	if a == "" || b == "" {
		return len(a)+len(b) <= n
	}

	if n <= 0 {
		return false
	}
	return withinEdits(a[1:], b, n-1) || withinEdits(a, b[1:], n-1) || withinEdits(a[1:], b[1:], n-1)
}
