//go:build charts

package charts

import (
	"path/filepath"
	"reflect"
	"slices"
	"strconv"
	"strings"
	"testing"
)

func TestVaultEmptyValues(t *testing.T) {
	testEmptyValues(t, vault, "server.affinity", "injector.affinity", "server.networkPolicy.ingress",
		"injector.agentDefaults.cpuLimit", "injector.agentDefaults.cpuRequest", "injector.agentDefaults.memLimit", "injector.agentDefaults.memRequest")
}

func TestOperatorEmptyValues(t *testing.T) {
	testEmptyValues(t, operatorChart, "controller.podSecurityContext.*", "controller.securityContext.*",
		"controller.manager.resources.*", "hooks.resources.*", "telemetry.dashboard.labels.*")
}

// refusedNulls are those of TestUnsafeNullsRefused that have an effect with allFeatures.
var refusedNulls = map[chart][]string{
	vault: {
		"server.authDelegator.enabled", "server.serviceAccount.serviceDiscovery.enabled", "server.tls.source",
		"server.service.enabled", "server.service.active.enabled", "server.service.standby.enabled",
	},
	operatorChart: {"hooks.upgradeCRDs.enabled"},
}

// allFeatures returns values that switch the chart's features on.
func (c chart) allFeatures(t *testing.T) map[string]any {
	if c == vault {
		return withValue(parseValues(t, everything), []string{"server", "tls", "enabled"}, true)
	}

	return parseValues(t, `
crds: {install: false} # they are long, and no other value changes them
defaultVaultConnection: {enabled: true, address: "http://vault:8200"}
defaultAuthMethod: {enabled: true, kubernetes: {role: app}}
telemetry: {serviceMonitor: {enabled: true}, dashboard: {enabled: true}, alerts: {enabled: true}}
`)
}

// testEmptyValues empties every value and every section that values.yaml or the schema names, except the refused ones.
// The chart must render as if the value were left out. The paths in removable, where a final * stands for all keys below,
// are the documented exceptions: emptying them must change the result.
func testEmptyValues(t *testing.T, c chart, removable ...string) {
	t.Parallel()
	given := c.allFeatures(t)
	all := renderValues(t, c, given)
	if !strings.Contains(all, "\nkind: ServiceMonitor\n") {
		t.Fatalf("the given values render:\n%s", all)
	}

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
		if slices.Contains(refusedNulls[c], path) {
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
