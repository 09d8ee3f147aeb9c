//go:build integration

package charts

import (
	"io/fs"
	"os"
	"path/filepath"
	"reflect"
	"slices"
	"strings"
	"testing"

	"sigs.k8s.io/yaml"
)

// testGolden renders and lints every set of a chart, and compares with the golden files.
func testGolden(t *testing.T, c chart) {
	t.Parallel()
	for _, set := range c.sets(t) {
		t.Run(set, func(t *testing.T) {
			t.Parallel()
			values := c.path(set, "values.yaml")
			if _, err := run(t, "lint", "--strict", "--namespace", string(c), kubeVersion, "--values", values, c.dir()); err != nil {
				t.Error(err)
			}
			got, err := c.template(t, "--values", values)
			if err != nil {
				t.Fatal(err)
			}
			got = withoutDefinitions(got)
			golden := c.path(set, "golden.yaml")
			if *update {
				if err := os.WriteFile(golden, []byte(got), 0o644); err != nil {
					t.Fatal(err)
				}
				return
			}
			want, err := os.ReadFile(golden)
			if err != nil {
				t.Fatalf("%v; go test -tags integration ./test/integration/charts -update writes it", err)
			}
			if line, gotLine, wantLine := firstDifference(got, string(want)); line > 0 {
				t.Errorf("%s line %d is\n%s\nand should be\n%s\nIf the change is meant: go test -tags integration ./test/integration/charts -update", golden, line, gotLine, wantLine)
			}
		})
	}
}

// withoutDefinitions leaves out the operator's definitions, which are long and have tests of their own.
func withoutDefinitions(rendered string) string {
	documents := slices.DeleteFunc(strings.Split(rendered, "---\n# Source: "), func(document string) bool {
		return strings.HasPrefix(document, string(operatorChart)+"/templates/crds.yaml\n")
	})
	return strings.Join(documents, "---\n# Source: ")
}

// firstDifference is the number of the first line that differs, from 1, and both lines; 0 when none does.
func firstDifference(a, b string) (int, string, string) {
	as, bs := strings.Split(a, "\n"), strings.Split(b, "\n")
	for i := range max(len(as), len(bs)) {
		var al, bl string
		if i < len(as) {
			al = as[i]
		}
		if i < len(bs) {
			bl = bs[i]
		}
		if al != bl || i >= len(as) || i >= len(bs) {
			return i + 1, al, bl
		}
	}
	return 0, "", ""
}

// testSchema fails for every value of the chart's values.yaml that its schema says nothing about.
func testSchema(t *testing.T, c chart) {
	type node struct {
		Properties map[string]node
	}
	var schema node
	var values map[string]any
	for name, into := range map[string]any{"values.schema.json": &schema, "values.yaml": &values} {
		if err := yaml.Unmarshal([]byte(read(t, filepath.Join(c.dir(), name))), into); err != nil {
			t.Fatalf("%s: %v", name, err)
		}
	}
	var walk func(path string, values map[string]any, schema node)
	walk = func(path string, values map[string]any, schema node) {
		for name, value := range values {
			described, ok := schema.Properties[name]
			if !ok {
				t.Errorf("values.schema.json of %s does not describe %s%s", c, path, name)
				continue
			}
			if inner, ok := value.(map[string]any); ok && described.Properties != nil {
				walk(path+name+".", inner, described)
			}
		}
	}
	walk("", values, schema)
}

// guardedDefaults are null in values.yaml, so that an upgrade can tell a dropped value from an explicit one.
var guardedDefaults = map[chart]map[string]any{
	vault: {
		"recommended":               false,
		"server.ha.replicas":        3.0,
		"server.peerUnseal.enabled": false,
		"server.seals":              []any{},
		"server.tls.enabled":        false,
	},
	operatorChart: {"recommended": false, "serverTLSSecret": ""},
}

// defaults returns the values that apply if the user sets none.
func (c chart) defaults(t *testing.T) map[string]any {
	values := parseValues(t, read(t, filepath.Join(c.dir(), "values.yaml")))
	for path, value := range guardedDefaults[c] {
		values = withValue(values, strings.Split(path, "."), value)
	}
	return values
}

// Templates restore defaults from a copy of values.yaml. Each must do so first, because Helm promises no order among them.
func TestTemplatesRestoreDefaults(t *testing.T) {
	for c, prefix := range map[chart]string{vault: "vault", operatorChart: "vso"} {
		values, copied := c.defaults(t), filepath.Join(c.dir(), "files", "defaults.yaml")
		if *update {
			text, err := yaml.Marshal(values)
			if err == nil {
				err = os.WriteFile(copied, append([]byte("# Generated from values.yaml by go test -tags integration ./test/integration/charts -update. Do not edit.\n"), text...), 0o644)
			}
			if err != nil {
				t.Fatal(err)
			}
		}
		if !reflect.DeepEqual(parseValues(t, read(t, copied)), values) {
			t.Errorf("%s differs from values.yaml: go test -tags integration ./test/integration/charts -update", copied)
		}
		first := `{{- include "` + prefix + `.defaults" . -}}`
		err := filepath.WalkDir(filepath.Join(c.dir(), "templates"), func(file string, entry fs.DirEntry, err error) error {
			if err == nil && !entry.IsDir() && filepath.Ext(file) != ".tpl" && !strings.HasPrefix(read(t, file), first) {
				t.Errorf("%s must begin with %s", file, first)
			}
			return err
		})
		if err != nil {
			t.Fatal(err)
		}
	}
}

// Each chart must be complete without the other, so the operator's has a copy of the shared templates.
func TestSharedTemplates(t *testing.T) {
	shared, copied := read(t, filepath.Join(vault.dir(), "templates", "_shared.tpl")), filepath.Join(operatorChart.dir(), "templates", "_shared.tpl")
	if *update {
		if err := os.WriteFile(copied, []byte(shared), 0o644); err != nil {
			t.Fatal(err)
		}
	}
	if read(t, copied) != shared {
		t.Errorf("%s differs from that of the chart vault: go test -tags integration ./test/integration/charts -update", copied)
	}
}
