//go:build integration

package charts

import (
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
)

const warningsFile = "warnings-configmap.yaml"

// warns expects a warning that contains text, for the values of a --set argument.
func warns(set, text string) behaviour {
	return behaviour{name: set, set: []string{set}, file: warningsFile, want: map[string]string{".data.warnings": "*" + text + "*"}}
}

func noWarnings(set string) behaviour {
	return behaviour{name: set, set: []string{set}, file: warningsFile, none: true}
}

func TestVaultWarnings(t *testing.T) {
	const injector = "injector.enabled=true,"
	testBehaviours(t, vault, []behaviour{
		warns("injector.replicas=2,injector.authPath=auth/k8s", "injector.authPath, injector.replicas: ignored, because the injector is off by default"),
		warns("global.externalVaultAddr=https://vault.example", "injector.enabled: is not set"),
		warns("injector.externalVaultAddr=https://vault.example", "injector.enabled: is not set"),
		noWarnings("injector.enabled=false,injector.replicas=2"),
		noWarnings("injector.replicas=1,server.ha.replicas=3,server.dataStorage.storageClass=longhorn"),
		noWarnings("global.psp.enable=false,server.ha.raft.redundancyZones.enabled=false,csi.agent.enabled=false,server.enterpriseLicense.secretName="),
		warns("server.networkpolicy.enabled=true,global.tlsDisabled=false", "global.tlsDisabled, server.networkpolicy: ignored, because this chart has no such value"),
		warns("server.ha.raft.enabled=true", "server.ha.raft.enabled: ignored, because server.ha.enabled is false"),
		warns(raftValues+",server.ha.config=x", "server.ha.config: ignored, because servers with Raft use server.ha.raft.config"),
		warns("server.dev.enabled=true,server.initialize=x", "server.initialize: ignored, because server.dev.enabled is true"),
		warns("global.externalVaultAddr=x,server.ingress.enabled=true", "server.ingress.enabled: ignored"),
		warns("server.serviceCA.enabled=true,server.route.enabled=true", "server.route.enabled, server.serviceCA.enabled: ignored, because global.openshift is false"),
		warns("global.openshift=true,server.ingress.enabled=true", "Use server.route"),
		warns("server.networkPolicy.egress[0].to[0].ipBlock.cidr=10.0.0.0/8", "server.networkPolicy.egress: ignored, because server.networkPolicy.enabled is false"),
		warns(raftValues+",server.service.type=LoadBalancer,server.service.activeNodePort=30001", "server.service.activeNodePort: ignored"),
		noWarnings(raftValues + ",server.service.active.type=NodePort,server.service.activeNodePort=30001"),
		warns(injector+"injector.objectSelector.matchLabels.a=b,injector.webhook.objectSelector.matchLabels.c=d", "injector.objectSelector: ignored"),
		{name: "a name stays text", values: `{"a: b\n---\n{{ c }}": "s3cret"}`, file: warningsFile, want: map[string]string{
			".data.warnings": "a: b --- {{ c }}: ignored, because this chart has no such value. Check the spelling and the indentation against values.yaml*",
		}},
	})
}

func TestVaultAdoptedValues(t *testing.T) {
	const openshift, monitor = "global.openshift=true,server.serviceCA.enabled=true", "serverTelemetry.serviceMonitor."
	const certificate = `.metadata.annotations.service\.beta\.openshift\.io/serving-cert-secret-name`
	testBehaviours(t, vault, []behaviour{
		{name: "service CA", set: []string{openshift}, file: "server-service.yaml", want: map[string]string{certificate: "vault-tls"}},
		{name: "one certificate only", set: []string{openshift}, file: "server-headless-service.yaml", want: map[string]string{certificate: ""}},
		{name: "service CA", set: []string{openshift}, file: "server-serviceca-configmap.yaml", want: map[string]string{
			".metadata.name": "service-ca-bundle", `.metadata.annotations.service\.beta\.openshift\.io/inject-cabundle`: "true",
		}},
		{name: "two issuers", set: []string{openshift, "server.tls.enabled=true"}, fails: "server.serviceCA and server.tls name the same Secret"},
		{name: "no Service", set: []string{openshift, "server.service.enabled=false"}, fails: "server.serviceCA.enabled needs server.service.enabled=true"},
		{
			name: "all servers", set: []string{raftValues, monitor + "enabled=true", monitor + "matchLabels.vault-internal=true"}, file: "prometheus-servicemonitor.yaml",
			want: map[string]string{".spec.selector.matchLabels": `{"app.kubernetes.io/instance":"vault","app.kubernetes.io/name":"vault","vault-internal":"true"}`},
		},
		{
			name: "the newer selector wins", set: []string{"injector.enabled=true,injector.objectSelector.matchLabels.by=older,injector.webhook.objectSelector.matchLabels.by=newer"},
			file: "injector-mutating-webhook.yaml", want: map[string]string{".webhooks[0].objectSelector.matchLabels.by": "newer"},
		},
		{
			name: "a copy of the newer selector's default", file: "injector-mutating-webhook.yaml", want: map[string]string{".webhooks[0].objectSelector.matchLabels.by": "older"},
			values: `injector: {enabled: true, objectSelector: {matchLabels: {by: older}},
  webhook: {objectSelector: 'matchExpressions: [{key: app.kubernetes.io/name, operator: NotIn, values: [{{ template "vault.name" . }}-agent-injector]}]'}}`,
		},
		{name: "a misspelt switch", set: []string{"server.dataStorage.enabled=ture"}, fails: `server.dataStorage.enabled is "ture"`},
		{
			name: "an empty label", values: "serverTelemetry: {serviceMonitor: {enabled: true, matchLabels: {vault-internal: }}}", file: "prometheus-servicemonitor.yaml",
			want: map[string]string{".spec.selector.matchLabels.vault-internal": "true"},
		},
		{name: "a quoted switch", values: `server: {dataStorage: {enabled: "True"}}`, fails: `server.dataStorage.enabled is "True". Set it to true or false`},
		{name: "a volume does not inherit", values: `server: {auditStorage: {enabled: "-"}}`, fails: `server.auditStorage.enabled is "-"`},
		{name: "ranges of a node port", set: []string{"ui.enabled=true,ui.serviceType=NodePort,ui.loadBalancerSourceRanges={10.0.0.0/8}"}, fails: "does not restrict a NodePort Service"},
		{name: "ranges of a server's node port", set: []string{"server.service.type=NodePort,server.service.loadBalancerSourceRanges={10.0.0.0/8}"}, fails: "does not restrict a NodePort Service"},
	})
}

func TestOperatorAdoptedValues(t *testing.T) {
	const budget, env = "controller.podDisruptionBudget.", "controller.manager.extraEnv[0]."
	testBehaviours(t, operatorChart, []behaviour{
		warns(env+"name=VSO_CLIENT_CACHE_SIZE,"+env+"value=1", "the operator ignores VSO_CLIENT_CACHE_SIZE"),
		warns("telemetry.serviceMonitor.enabled=true,telemetry.serviceMonitor.port=https", "telemetry.serviceMonitor.port: is not a name in metricsService.ports"),
		warns("controller.rbac.serviceAccountName={app}", "controller.rbac.serviceAccountName: ignored, because this chart has no such value"),
		noWarnings("controller.podSecurityContext.runAsUser=7,controller.manager.resources.limits.ephemeral-storage=1Gi"),
		{name: "no roles", set: []string{"controller.rbac.enabled=false"}, fails: "the chart always creates the operator's roles"},
		{name: "an old operator", set: []string{"controller.manager.image.tag=0.10.0"}, fails: "controller.manager.image.tag is 0.10.0"},
		{name: "exclude-raw", set: []string{env + "name=VSO_GLOBAL_TRANSFORMATION_OPTIONS", env + "value=exclude-raw"}, file: "deployment.yaml", want: map[string]string{
			".spec.template.spec.containers[0].args": "*--global-transformation-options=$(VSO_GLOBAL_TRANSFORMATION_OPTIONS)*",
		}},
		{name: "a constraint without a selector", set: []string{"controller.topologySpreadConstraints[0].maxSkew=1"}, file: "deployment.yaml", want: map[string]string{
			".spec.template.spec.topologySpreadConstraints[0].labelSelector.matchLabels.control-plane": "controller-manager",
		}},
		{name: "no limit", set: []string{budget + "enabled=true"}, file: "disruptionbudget.yaml", want: map[string]string{".spec.maxUnavailable": "1"}},
		{name: "a percentage", set: []string{budget + "enabled=true", budget + "minAvailable=50%"}, file: "disruptionbudget.yaml", want: map[string]string{
			".spec.minAvailable": "50%", ".spec.maxUnavailable": "",
		}},
		{name: "two limits", set: []string{budget + "enabled=true", budget + "minAvailable=1", budget + "maxUnavailable=1"}, fails: "not both"},
	})
}

// A parent chart passes its global values and the dependency's condition to both charts. Those are not typos.
func TestWarningsInParentChart(t *testing.T) {
	t.Parallel()
	parent := t.TempDir()
	if err := os.WriteFile(filepath.Join(parent, "Chart.yaml"), []byte("{apiVersion: v2, name: parent, version: 1.0.0}"), 0o600); err != nil {
		t.Fatal(err)
	}
	for _, c := range []chart{vault, operatorChart} {
		if err := os.CopyFS(filepath.Join(parent, "charts", string(c)), os.DirFS(c.dir())); err != nil {
			t.Fatal(err)
		}
	}
	rendered, err := run(t, "template", "parent", parent, kubeVersion, "--set", "global.domain=example.com,vault.enabled=true,vault-secrets-operator.enabled=true,vault.server.replicas=3")
	if _, warnings := splitWarnings(t, rendered); err != nil || strings.Count(rendered, "ignored, because") != 1 || !strings.HasPrefix(warnings, "server.replicas: ignored") {
		t.Errorf("want one warning, about server.replicas. Got the error %v and the warnings %q", err, warnings)
	}
}

// isIgnored reports whether warnings name the value, or a section that contains it.
func isIgnored(path, warnings string) bool {
	for line := range strings.Lines(warnings) {
		names, _, found := strings.Cut(line, ": ignored, because ")
		for name := range strings.SplitSeq(names, ", ") {
			if found && strings.HasPrefix(path+".", name+".") {
				return true
			}
		}
	}
	return false
}

var warningsDocument = regexp.MustCompile(`(?s)---\n# Source: \S+/warnings-configmap\.yaml\n.*?\n(---\n|$)`)

// splitWarnings separates the chart's warnings from its other manifests.
func splitWarnings(t *testing.T, rendered string) (manifests, warnings string) {
	t.Helper()
	for _, o := range objects(t, warningsDocument.FindString(rendered)) {
		warnings = field(t, o, ".data.warnings")
	}
	return warningsDocument.ReplaceAllString(rendered, "$1"), warnings
}
