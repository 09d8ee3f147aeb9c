//go:build charts

package charts

import (
	"fmt"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
)

// TestOperatorEachValue sets each value of this chart, and each documented value of HashiCorp's.
func TestOperatorEachValue(t *testing.T) {
	const switches = `
crds: {install: false} # the definitions are long
controller:
  podDisruptionBudget: {enabled: true}
  rbac: {clusterRoleAggregation: {viewerRoles: ["*"], editorRoles: ["*"]}}
defaultVaultConnection: {enabled: true, address: "http://vault:8200"}
defaultAuthMethod: {enabled: true, kubernetes: {role: app}, vaultAuthGlobalRef: {enabled: true}}
telemetry: {serviceMonitor: {enabled: true}, dashboard: {enabled: true}, alerts: {enabled: true}}
`
	testEachValue(t, operatorChart, switches, map[string]string{
		"defaultAuthMethod.jwt.":     "{defaultAuthMethod: {method: jwt}}",
		"defaultAuthMethod.appRole.": "{defaultAuthMethod: {method: appRole}}",
	})
}

// testEachValue changes every value of values.yaml and of testdata/documented, one at a time. It must change the manifests,
// unless that list says that it causes a warning or an error. These must name it.
// The values in switches turn the chart's parts on. Those in extra are added for the values with the longest matching prefix.
func testEachValue(t *testing.T, c chart, switches string, extra map[string]string) {
	t.Parallel()
	defaults, outcomes := map[string]any{}, documentedValues(t, c)
	leaves(c.defaults(t), "", func(path string, value any) {
		defaults[path] = value
		isElsewhere := slices.Contains(testedElsewhere, path) || strings.HasPrefix(path, "server.expose.") // see TestVaultExpose
		if _, listed := outcomes[path]; !listed && !isElsewhere {
			outcomes[path] = "work"
		}
	})

	for path, outcome := range outcomes {
		t.Run(path, func(t *testing.T) {
			t.Parallel()
			longest := ""
			for prefix := range extra {
				if strings.HasPrefix(path, prefix) && len(prefix) > len(longest) {
					longest = prefix
				}
			}
			flags := valuesFlags(t, switches, extra[longest])

			// Most values share their baseline. A boolean needs its own if the switches have changed it already.
			baseline := flags
			if on, ok := defaults[path].(bool); ok && setsValue(t, path, switches, extra[longest]) {
				baseline = with(flags, "--set-json", fmt.Sprintf("%s=%t", path, on))
			}
			before, err := c.template(t, baseline...)
			if err != nil {
				t.Fatal(err)
			}

			after, err := c.template(t, with(flags, "--set-json", path+"="+changed(path, defaults[path]))...)
			checkOutcome(t, path, outcome, before, after, err)
		})
	}
}

// setsValue reports whether one of the values files sets path.
func setsValue(t *testing.T, path string, files ...string) (found bool) {
	for _, text := range files {
		leaves(parseValues(t, text), "", func(leaf string, _ any) { found = found || leaf == path })
	}
	return found
}

// testedElsewhere are the values that only switch checks on or off, and the sections whose keys are in testdata/documented.
var testedElsewhere = []string{
	"global.skipImageCheck", "server.takeover", "confirmRevision",
	"recommended",            // it refuses some of the switches; see TestVaultRecommended
	"server.trial",           // see TestVaultTrial
	"server.admissionPolicy", // see TestGuardPolicy
	"controller.kubeRbacProxy", "controller.manager.clientCache", "controller.manager.backoffOnSecretSourceError",
}

func checkOutcome(t *testing.T, path, outcome, before, after string, err error) {
	t.Helper()
	if outcome == "refuse" {
		if err == nil || !strings.Contains(helmMessage(err), path) {
			t.Errorf("want an error that names the value, got %v", err)
		}
		return
	}
	if err != nil {
		t.Fatal(err)
	}
	oldManifests, oldWarnings := splitWarnings(t, before)
	manifests, warnings := splitWarnings(t, after)
	if works := manifests != oldManifests; works != (outcome == "work") {
		t.Errorf("the value should %s, but changing the manifests is %t", outcome, works)
	}
	if warned := isIgnored(path, warnings) && !isIgnored(path, oldWarnings); warned != (outcome == "warn") {
		t.Errorf("the value should %s, but the warnings are %q", outcome, warnings)
	}
}

// documentedValues returns the expected outcome of each documented value: work, warn or refuse.
func documentedValues(t *testing.T, c chart) map[string]string {
	outcomes := map[string]string{}
	for outcome, lists := range parseValues(t, read(t, filepath.Join("testdata", "documented", string(c)+".yaml"))) {
		for sections, names := range lists.(map[string]any) {
			for section := range strings.SplitSeq(sections, " ") {
				for name := range strings.FieldsSeq(names.(string)) {
					outcomes[strings.TrimPrefix(section+"."+name, ".")] = outcome
				}
			}
		}
	}
	return outcomes
}

// leaves calls each for every value that is not a map with keys.
func leaves(values map[string]any, prefix string, each func(path string, value any)) {
	for name, value := range values {
		if inner, ok := value.(map[string]any); ok && len(inner) > 0 {
			leaves(inner, prefix+name+".", each)
			continue
		}
		each(prefix+name, value)
	}
}

// samples are valid values in JSON, for the paths whose default does not suggest one. The first pattern that matches the end of a path applies.
var samples = []struct{ pattern, value string }{
	{`^(server|server.standalone|injector).enabled`, `false`},
	{`(psp.enable|(agent|redundancyZones).enabled|allowDefault)`, `true`},
	{`serverTLSSecret`, `"x/y"`},
	{`pullPolicy`, `"Always"`},
	{`podManagementPolicy`, `"OrderedReady"`},
	{`updateStrategy(Type|.type)`, `"OnDelete"`},
	{`(logLevel|logging.level)`, `"debug"`},
	{`logFormat|agentDefaults.template`, `"json"`},
	{`logging.format`, `"text"`},
	{`pathType`, `"Exact"`},
	{`failurePolicy`, `"Ignore"`},
	{`matchPolicy`, `"Equivalent"`},
	{`nativeSidecars`, `true`},
	{`webhook.timeoutSeconds|maxConcurrentReconciles|qps|burst|[ug]id`, `9`},
	{`ingress.hosts`, `[{"host":"x.example"}]`},
	{`ingress.tls`, `[{"secretName":"x","hosts":["x.example"]}]`},
	{`extraSecretEnvironmentVars`, `[{"envName":"X","secretName":"x","secretKey":"x"}]`},
	{`extraVolumes`, `[{"type":"secret","name":"x"}]`},
	{`volumeMounts`, `[{"name":"x","mountPath":"/x"}]`},
	{`volumes|parentRefs|extra(Init)?Containers|extraPorts|extraEnv|alerts.rules|controller.topologySpreadConstraints`, `[{"name":"x"}]`},
	{`affinity|webhook.objectSelector`, `{"x":"y"}`},
	{`httproute.matches`, `[{"path":{"value":"/x"}}]`},
	{`tls.source`, `"certManager"`},
	{`issuerRef.kind`, `"ClusterIssuer"`},
	{`duration|renewBefore|[tT]imeout|interval|For`, `"99h"`},
	{`size`, `"11Gi"`},
	{`accessMode`, `"ReadWriteOncePod"`},
	{`[iI][pP]FamilyPolicy`, `"PreferDualStack"`},
	{`[iI][pP]Families`, `["IPv6"]`},
	{`externalTrafficPolicy`, `"Local"`},
	{`([sS]ervice.type|serviceType)`, `"NodePort"`},
	{`[nN]odePort`, `30123`},
	{`SourceRanges`, `["10.0.0.0/16"]`},
	{`raft.config`, `"storage \"raft\" {}"`},
	{`server.seals`, `[{"type":"shamir"}]`},
	{`tpm.resource`, `"example.com/tpm"`},
	{`restore.url`, `"s3://x"`},
	{`restore.at`, `"2026-01-02T03:04:05Z"`},
	{`initialize`, `"initialize \"x\" {}"`},
	{`Budget.(maxUnavailable|minAvailable)`, `2`},
	{`Dir|mountPath`, `"/x"`},
	{`Roles`, `["VaultAuth"]`},
	{`watchNamespaces`, `["vault-secrets-operator"]`},
	{`metricsService.ports`, `[{"name":"http","port":80,"targetPort":"http"}]`},
	{`Connection.address`, `"https://x"`},
	{`AuthMethod.method`, `"jwt"`},
	{`mergeStrategy.\w+`, `"replace"`},
}

// changed returns another valid value for a path, in JSON.
func changed(path string, value any) string {
	for _, sample := range samples {
		if regexp.MustCompile("(" + sample.pattern + ")$").MatchString(path) {
			return sample.value
		}
	}
	switch value := value.(type) {
	case bool:
		return fmt.Sprint(!value)
	case float64:
		return fmt.Sprint(value + 7)
	case map[string]any:
		return `{"x":"y"}`
	case []any:
		return `["x"]`
	}
	return `"x"`
}
