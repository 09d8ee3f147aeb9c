//go:build integration

package charts

import (
	"encoding/json"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"reflect"
	"slices"
	"strconv"
	"strings"
	"testing"

	"sigs.k8s.io/yaml"
)

func TestVaultEmptyValues(t *testing.T) {
	given := parseValues(t, everything)
	given["server"].(map[string]any)["tls"] = map[string]any{"enabled": true}
	testEmptyValues(t, vault, given, "server.affinity", "injector.affinity", "server.networkPolicy.ingress",
		"injector.agentDefaults.cpuLimit", "injector.agentDefaults.cpuRequest", "injector.agentDefaults.memLimit", "injector.agentDefaults.memRequest")
}

func TestNullKeepsTheRecommendedServices(t *testing.T) {
	t.Parallel()
	want := renderValues(t, vault, parseValues(t, "recommended: true"))
	got := renderValues(t, vault, parseValues(t, `
recommended: true
server: {service: {enabled: null, active: {enabled: null}}, serviceAccount: {serviceDiscovery: {enabled: null}}}`))
	if line, got, want := firstDifference(got, want); line > 0 {
		t.Errorf("line %d is\n%s\nwant\n%s", line, got, want)
	}
}

// renderValues returns the manifests, or the error: leaving out a value may be an error too.
func renderValues(t *testing.T, c chart, values map[string]any) string {
	file := filepath.Join(t.TempDir(), "values.yaml")
	text, err := json.Marshal(values)
	if err == nil {
		err = os.WriteFile(file, text, 0o600)
	}
	if err != nil {
		t.Fatal(err)
	}
	rendered, err := c.template(t, "--values", file)
	if err != nil {
		return strings.ReplaceAll(err.Error(), file, "FILE")
	}
	return rendered
}

func TestOperatorEmptyValues(t *testing.T) {
	given := parseValues(t, `
crds: {install: false} # they are long, and no other value changes them
defaultVaultConnection: {enabled: true, address: "http://vault:8200"}
defaultAuthMethod: {enabled: true, kubernetes: {role: app}}
telemetry: {serviceMonitor: {enabled: true}, dashboard: {enabled: true}, alerts: {enabled: true}}
`)
	testEmptyValues(t, operatorChart, given, "controller.podSecurityContext.*", "controller.securityContext.*",
		"controller.manager.resources.*", "hooks.resources.*", "telemetry.dashboard.labels.*")
}

// testEmptyValues empties every value and every section that values.yaml or the schema names, with given
// switching the chart's features on. The chart must render as if the value were left out. The paths in removable, where
// a final * stands for all keys below, are the documented exceptions: emptying them must change the result. Those in ambiguousNulls must be refused.
func testEmptyValues(t *testing.T, c chart, given map[string]any, removable ...string) {
	t.Parallel()
	all := renderValues(t, c, given)
	if !strings.Contains(all, "\nkind: ServiceMonitor\n") {
		t.Fatalf("the given values render:\n%s", all)
	}
	t.Run("ambiguous", func(t *testing.T) { expectNullsRefused(t, c, given, ambiguousNulls[c]) })

	expect := func(name string, emptied, without map[string]any, exception bool) {
		t.Run(name, func(t *testing.T) {
			switch line, got, want := firstDifference(renderValues(t, c, emptied), renderValues(t, c, without)); {
			case exception && line == 0:
				t.Error("an empty value removes nothing")
			case !exception && line > 0:
				t.Errorf("with an empty value, line %d is\n%s\nand with the default\n%s", line, got, want)
			}
		})
	}
	// Rendering is slow, so values that should change nothing are emptied together. Those of one depth cannot contain each other.
	byDepth := map[int]map[string]any{}
	for _, path := range valuePaths(t, c) {
		if slices.Contains(strings.Fields(ambiguousNulls[c]), path) {
			continue
		}
		names := strings.Split(path, ".")
		exception := slices.ContainsFunc(removable, func(pattern string) bool { return matches(path, pattern) })
		if without := withValue(given, names, omitted{}); exception || !reflect.DeepEqual(without, given) {
			expect(path, withValue(given, names, nil), without, exception)
			continue
		}
		if byDepth[len(names)] == nil {
			byDepth[len(names)] = given
		}
		byDepth[len(names)] = withValue(byDepth[len(names)], names, nil)
	}
	for depth, emptied := range byDepth {
		expect("depth "+strconv.Itoa(depth), emptied, given, false)
	}
}

type omitted struct{}

// withValue returns a copy of values that has value at path, or nothing if value is omitted{}.
func withValue(values map[string]any, path []string, value any) map[string]any {
	copied := map[string]any{}
	maps.Copy(copied, values)
	inner, exists := values[path[0]].(map[string]any)
	switch omit := value == (omitted{}); {
	case len(path) > 1 && (exists || !omit):
		copied[path[0]] = withValue(inner, path[1:], value)
	case !omit:
		copied[path[0]] = value
	case len(path) == 1:
		delete(copied, path[0])
	}
	return copied
}

// valuePaths lists the values and sections of a chart's values.yaml and schema, such as server.ha.replicas.
func valuePaths(t *testing.T, c chart) (paths []string) {
	var walk func(node map[string]any, prefix string, schema bool)
	walk = func(node map[string]any, prefix string, schema bool) {
		if schema {
			node, _ = node["properties"].(map[string]any)
		}
		for name, value := range node {
			paths = append(paths, prefix+name)
			inner, _ := value.(map[string]any)
			walk(inner, prefix+name+".", schema)
		}
	}
	walk(parseValues(t, read(t, filepath.Join(c.dir(), "values.yaml"))), "", false)
	walk(parseValues(t, read(t, filepath.Join(c.dir(), "values.schema.json"))), "", true)
	slices.Sort(paths)
	return slices.Compact(paths)
}

func parseValues(t *testing.T, text string) (values map[string]any) {
	t.Helper()
	if err := yaml.UnmarshalStrict([]byte(text), &values); err != nil {
		t.Fatal(err)
	}
	return values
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
