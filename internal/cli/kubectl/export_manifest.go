package kubectl

import (
	"bytes"
	"crypto/sha256"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"reflect"
	"slices"
	"strings"

	"go.yaml.in/yaml/v3"
	"k8s.io/apimachinery/pkg/util/validation"
	kubeyaml "sigs.k8s.io/yaml"
)

const (
	maxSpecName = 512 // of spec.name and spec.mount
	maxSlug     = 54  // with a hash, a name still fits a label value
)

// resourceName returns NAME or MOUNT.NAME if that is a valid Kubernetes name, and otherwise a slug with a hash. The result does not depend
// on other roles or policies, so a later export renames nothing, unless one name imitates another's hash.
func (e *exporter) resourceName(kind, mount, name string) string {
	plain := name
	if mount != "" {
		plain = mount + "." + name
	}

	isValid := e.serverNamespace == "" && !strings.Contains(mount, ".") && len(validation.IsDNS1123Subdomain(plain)) == 0
	if isValid && !e.taken[kind+"/"+plain] {
		e.taken[kind+"/"+plain] = true
		return plain
	}

	slug := slugify(e.serverNamespace + " " + plain)
	for attempt := 0; ; attempt++ {
		sum := sha256.Sum256(fmt.Appendf(nil, "%q %q %q %d", e.serverNamespace, mount, name, attempt))
		hashed := strings.TrimPrefix(fmt.Sprintf("%s-%x", slug, sum[:4]), "-") // the slug may be empty
		if !e.taken[kind+"/"+hashed] {
			e.taken[kind+"/"+hashed] = true
			return hashed
		}
	}
}

// slugify joins the ASCII letters and digits of name with dashes, in lower case and in at most maxSlug bytes.
func slugify(name string) string {
	words := strings.FieldsFunc(strings.ToLower(name), func(r rune) bool {
		isLetter := 'a' <= r && r <= 'z'
		isDigit := '0' <= r && r <= '9'
		return !isLetter && !isDigit
	})

	slug := strings.Join(words, "-")
	return strings.TrimSuffix(slug[:min(len(slug), maxSlug)], "-")
}

func (e *exporter) add(kind, name, path string, spec object) {
	if len([]rune(text(spec, "name"))) > maxSpecName || len([]rune(text(spec, "mount"))) > maxSpecName {
		e.recordOmission(path, "its name is longer than %d characters", maxSpecName)
		return
	}

	// The path predates the manifest, so deleting or renaming the manifest must not delete it.
	spec["adopt"] = true
	spec["deletionPolicy"] = "Retain"
	if e.authRef != "" {
		spec["vaultAuthRef"] = e.authRef
	}
	if e.serverNamespace != "" {
		spec["namespace"] = e.serverNamespace
	}

	encoded, err := encodeExactly(made(kind, e.namespace, name, spec))
	if err != nil {
		e.recordOmission(path, "%v", err)
		return
	}
	e.out.WriteString("---\n")
	e.out.Write(encoded)
}

// encodeExactly returns YAML that round-trips through kubectl. It prefers block scalars for multi-line strings, and quotes all strings if
// a block would alter one.
func encodeExactly(manifest object) ([]byte, error) {
	for _, style := range []yaml.Style{0, yaml.DoubleQuotedStyle} {
		var out bytes.Buffer
		encoder := yaml.NewEncoder(&out)
		encoder.SetIndent(2)
		if err := encoder.Encode(yamlNode(manifest, style)); err != nil {
			continue
		}
		if err := encoder.Close(); err != nil {
			continue
		}

		exactNumbers := func(d *json.Decoder) *json.Decoder {
			d.UseNumber()
			return d
		}
		var decoded object
		if err := kubeyaml.Unmarshal(out.Bytes(), &decoded, exactNumbers); err != nil {
			continue
		}
		if reflect.DeepEqual(decoded, manifest) {
			return out.Bytes(), nil
		}
	}
	return nil, errors.New("it contains a value that Kubernetes would alter, such as a very large number")
}

// yamlNode converts decoded JSON, with sorted keys.
func yamlNode(value any, style yaml.Style) *yaml.Node {
	node := &yaml.Node{Kind: yaml.ScalarNode}
	switch value := value.(type) {
	case object:
		node.Kind = yaml.MappingNode
		for _, key := range slices.Sorted(maps.Keys(value)) {
			node.Content = append(node.Content, yamlNode(key, style), yamlNode(value[key], style))
		}
	case []any:
		node.Kind = yaml.SequenceNode
		for _, item := range value {
			node.Content = append(node.Content, yamlNode(item, style))
		}
	case string:
		node.Tag = "!!str"
		node.Value = value
		node.Style = style

		// kubectl reads YAML 1.1, which has more booleans, and its document splitter recognizes only \n as a line break.
		looksBoolean := slices.Contains([]string{"y", "n", "yes", "no", "on", "off"}, strings.ToLower(value))
		if looksBoolean || strings.ContainsAny(value, "\u0085\u2028\u2029") {
			node.Style = yaml.DoubleQuotedStyle
		}
	case nil:
		node.Value = "null"
	default:
		node.Value = fmt.Sprint(value)
	}
	return node
}
