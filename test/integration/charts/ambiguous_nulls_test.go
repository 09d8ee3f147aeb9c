//go:build integration

package charts

import (
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
)

// The releases disagree on these nulls, with the values of allFeatures.
var (
	refusedNulls = map[chart]string{
		vault: `server.authDelegator.enabled server.tls.source server.serviceAccount.serviceDiscovery.enabled
			server.service.enabled server.service.active.enabled server.service.standby.enabled server.service.instanceSelector.enabled
			server.service.publishNotReadyAddresses ui.publishNotReadyAddresses`,
		operatorChart: "controller.serviceAccount.create hooks.upgradeCRDs.enabled",
	}

	warnedNulls = map[chart]string{
		vault: `global.enabled server.enabled server.dataStorage.enabled server.ha.disruptionBudget.enabled
			server.podManagementPolicy server.peerUnseal.expirationSeconds server.readinessProbe.enabled server.livenessProbe.path
			serverTelemetry.serviceMonitor.interval serverTelemetry.serviceMonitor.scrapeTimeout
			injector.agentDefaults injector.webhook injector.webhook.matchPolicy injector.webhook.objectSelector injector.webhook.timeoutSeconds
			injector.readinessProbe.failureThreshold injector.readinessProbe.periodSeconds injector.readinessProbe.timeoutSeconds` +
			probeFields("server.readiness", "server.liveness", "injector.liveness", "injector.startup", "csi.readiness", "csi.liveness"),
		operatorChart: `controller.manager.resources controller.podSecurityContext controller.securityContext
			controller.terminationGracePeriodSeconds hooks.resources hooks.upgradeCRDs.backoffLimit tests.enabled
			telemetry.alerts.outageFor telemetry.alerts.problemFor telemetry.dashboard.labels
			telemetry.serviceMonitor.interval telemetry.serviceMonitor.scrapeTimeout`,
	}
)

func probeFields(probes ...string) (paths string) {
	for _, probe := range probes {
		for _, name := range []string{"failureThreshold", "initialDelaySeconds", "periodSeconds", "timeoutSeconds"} {
			paths += " " + probe + "Probe." + name
		}
	}
	return paths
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

// groupByDepth returns paths that can be emptied together, because they cannot contain each other.
func groupByDepth(paths string) map[int][]string {
	groups := map[int][]string{}
	for path := range strings.FieldsSeq(paths) {
		depth := strings.Count(path, ".")
		groups[depth] = append(groups[depth], path)
	}
	return groups
}

func withAll(values map[string]any, paths []string, value any) map[string]any {
	for _, path := range paths {
		values = withValue(values, strings.Split(path, "."), value)
	}
	return values
}

func expectNullsRefused(t *testing.T, c chart, given map[string]any, paths string) {
	for _, group := range groupByDepth(paths) {
		result := renderValues(t, c, withAll(given, group, nil))
		for _, path := range group {
			if !strings.Contains(result, "  - "+path+" (") {
				t.Errorf("an empty %s is not refused by name: %.500s", path, result)
			}
		}
	}
}

// expectNullsWarned expects what b1d21557 rendered: the defaults, but no tests.
func expectNullsWarned(t *testing.T, c chart, given map[string]any, paths string) {
	for _, group := range groupByDepth(paths) {
		meant := withAll(given, group, omitted{})
		if slices.Contains(group, "tests.enabled") {
			meant = withAll(meant, []string{"tests.enabled"}, false)
		}

		want, _ := splitWarnings(t, renderValues(t, c, meant))
		got, warnings := splitWarnings(t, renderValues(t, c, withAll(given, group, nil)))
		if line, got, want := firstDifference(got, want); line > 0 {
			t.Errorf("with empty %s, line %d is\n%s\nwant\n%s", group, line, got, want)
		}

		for _, path := range group {
			if !strings.Contains(warnings, path+": is empty") {
				t.Errorf("no warning names the empty %s:\n%s", path, warnings)
			}
		}
	}
}

func TestAmbiguousNulls(t *testing.T) {
	t.Parallel()
	for _, c := range []chart{vault, operatorChart} {
		expectNullsRefused(t, c, c.allFeatures(t), refusedNulls[c])
		expectNullsWarned(t, c, c.allFeatures(t), warnedNulls[c])
	}
}

// These nulls matter only with other switches. TestVaultEmptyValues and TestOperatorEmptyValues show that they are accepted otherwise.
func TestAmbiguousNullsInOtherModes(t *testing.T) {
	t.Parallel()
	for given, paths := range map[string]string{
		"server: {dev: {enabled: true}}":                                         "server.dev.devRootToken",
		"server: {extraArgs: -config=/own.hcl}":                                  "server.standalone.config",
		"{recommended: true, server: {extraArgs: -config=/own.hcl}}":             "server.ha.raft.config",
		"server: {tls: {enabled: true, source: certManager}}":                    "server.tls.duration server.tls.renewBefore",
		"{global: {openshift: true}, server: {route: {enabled: true}}}":          "server.route.host server.route.tls server.route.tls.termination",
		"{server: {service: {port: 80}}, ui: {enabled: true, externalPort: 80}}": "server.service.targetPort ui.targetPort global.tlsDisable",
	} {
		expectNullsRefused(t, vault, parseValues(t, given), paths)
	}

	expectNullsWarned(t, vault, parseValues(t, "server: {image: {repository: example.com/own}}"), "server.image.tag")
	expectNullsWarned(t, vault, parseValues(t, "server: {image: {tag: latest}}"), "server.standalone.enabled server.image.pullPolicy")

	given := parseValues(t, "{defaultAuthMethod: {enabled: true, method: jwt, jwt: {role: app}}, controller: {manager: {image: {tag: latest}}}}")
	expectNullsWarned(t, operatorChart, given, "defaultAuthMethod.mount controller.manager.image.pullPolicy")
}

// Other values leave these nulls without effect, so all releases agree on the result.
func TestNullsWithoutEffectAccepted(t *testing.T) {
	t.Parallel()
	for _, values := range []string{
		"{global: {tlsDisable: null}, server: {enabled: false}}",
		"server: {ha: {enabled: true, replicas: 1, raft: {enabled: true}, disruptionBudget: {enabled: null}}}",
		"server: {livenessProbe: {enabled: true, execCommand: [/check], path: null}}",
		"injector: {enabled: true, objectSelector: {matchLabels: {a: b}}, webhook: {objectSelector: null}}",
	} {
		if _, err := vault.template(t, valuesFlags(t, values)...); err != nil {
			t.Errorf("%s: %v", values, err)
		}
	}
}

// Empty sections must not make an upgrade look like one with another chart's reused values.
func TestNullsRefusedBesideEmptySections(t *testing.T) {
	t.Parallel()
	_, err := vault.template(t, "--is-upgrade", "--set=server.tls=null,server.peerUnseal=null,server.service.enabled=null")
	if err == nil || !strings.Contains(helmMessage(err), "- server.service.enabled (") {
		t.Errorf("the null is not refused by name: %v", err)
	}
}

func TestNullsRefusedInParentChart(t *testing.T) {
	t.Parallel()
	parent := t.TempDir()
	if err := os.WriteFile(filepath.Join(parent, "Chart.yaml"), []byte("{apiVersion: v2, name: parent, version: 1.0.0}"), 0o600); err != nil {
		t.Fatal(err)
	}
	if err := os.CopyFS(filepath.Join(parent, "charts", "vault"), os.DirFS(vault.dir())); err != nil {
		t.Fatal(err)
	}

	withEachHelm(t, func(t *testing.T, h helmBinary) {
		_, err := h.run(t, "template", parent, kubeVersion, "--is-upgrade", "--set=global.tlsDisable=null,vault.server.service.enabled=null")
		if err == nil {
			t.Fatal("the nulls are accepted")
		}
		for _, path := range []string{"global.tlsDisable", "server.service.enabled"} {
			if !strings.Contains(helmMessage(err), path) {
				t.Errorf("the error does not name %s: %v", path, err)
			}
		}
	})
}

// With --reuse-values, the defaults of HashiCorp's chart replace values.yaml. The keys that they lack are not nulls.
func TestNullsNotAssumedInReusedValues(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	if err := os.CopyFS(dir, os.DirFS(vault.dir())); err != nil {
		t.Fatal(err)
	}
	if err := os.WriteFile(filepath.Join(dir, "values.yaml"), []byte(read(t, "testdata/previous/values.yaml")), 0o600); err != nil {
		t.Fatal(err)
	}

	rendered, err := run(t, "template", dir, kubeVersion, "--is-upgrade", "--set=global.skipImageCheck=true")
	if err != nil {
		t.Fatal(err)
	}
	behaviour{file: "server-service.yaml"}.check(t, objects(t, rendered))
}

// A null used to generate the token, which must remain possible.
func TestDevRootTokenMayBeEmptyString(t *testing.T) {
	testBehaviours(t, vault, []behaviour{{
		name: "no token", set: []string{"server.dev.enabled=true", "server.dev.devRootToken="}, file: "server-statefulset.yaml",
		want: map[string]string{`.spec.template.spec.containers[0].env[?(@.name=="VAULT_DEV_ROOT_TOKEN_ID")].value`: ""},
	}})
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
