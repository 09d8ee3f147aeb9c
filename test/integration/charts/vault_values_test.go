//go:build charts

package charts

import (
	"strings"
	"testing"
)

// TestVaultValues sets each value of this chart and of HashiCorp's.
func TestVaultValues(t *testing.T) {
	const noPeers = "peerUnseal: {enabled: false}"
	testEachValue(t, vault, everything, map[string]string{
		"server.route.":               "{global: {openshift: true}, server: {route: {enabled: true}}}",
		"server.serviceCA.":           "{global: {openshift: true}, server: {serviceCA: {enabled: true}}}",
		"server.restore.":             "{server: {restore: {url: 's3://z'}}}",
		"server.tls.":                 "{server: {tls: {enabled: true}}}",
		"server.tls.issuerRef.":       "{server: {tls: {enabled: true, source: certManager, issuerRef: {name: z}}}}",
		"server.dev.devRootToken":     "{server: {dev: {enabled: true}, " + noPeers + "}}",
		"server.dev.enabled":          "{server: {" + noPeers + "}}",
		"server.enabled":              "{injector: {enabled: false}, server: {" + noPeers + "}}",
		"global.enabled":              "{injector: {enabled: false}, server: {" + noPeers + "}}",
		"global.externalVaultAddr":    "{server: {" + noPeers + "}}",
		"injector.externalVaultAddr":  "{server: {" + noPeers + "}}",
		"server.standalone.":          "{injector: {enabled: false}, server: {ha: {enabled: false}, " + noPeers + "}}",
		"server.ha.config":            "{server: {ha: {config: 'ui = true', raft: {enabled: false}}, " + noPeers + "}}",
		"server.ha.enabled":           "{server: {" + noPeers + "}}",
		"server.ha.raft.enabled":      "{server: {ha: {config: 'ui = true'}, " + noPeers + "}}",
		"server.readinessProbe.port":  "{server: {readinessProbe: {path: /x}}}",
		"server.service.loadBalancer": "{server: {service: {active: {type: ClusterIP}, standby: {type: ClusterIP}}}}",
		"global.serverTelemetry.":     "{serverTelemetry: {serviceMonitor: {enabled: false}}}",
		"injector.certs.":             "{injector: {certs: {secretName: z, caBundle: z}}}",
	})
}

// TestVaultForeignValues: values files written for the widely used Vault chart give what they give there.
func TestVaultForeignValues(t *testing.T) {
	const (
		test = "tests/server-test.yaml"
		set  = "server-statefulset.yaml"
	)
	text := `{"server":{"extraLabels":"team: a","dataStorage":{"labels":"kind: data"},"auditStorage":{"enabled":true,"labels":"kind: audit"}},` +
		`"ui":{"enabled":true,"extraLabels":"team: ui"},"serverTelemetry":{"serviceMonitor":{"enabled":true,"selectors":"release: mine","tlsConfig":"insecureSkipVerify: true"}}}`
	own := `
global: {tlsDisable: false}
server:
  extraLabels: {sidecar.istio.io/inject: "false"}
  extraEnvironmentVars: {VAULT_ADDR: "https://127.0.0.1:8200", VAULT_CACERT: /vault/userconfig/ca/ca.crt}
  extraSecretEnvironmentVars: [{envName: SECRET, secretName: s, secretKey: k}]
  extraVolumes: [{type: secret, name: ca}]
  volumes: [{name: more, emptyDir: {}}]
  volumeMounts: [{name: more, mountPath: /more}]
`
	testBehaviours(t, vault, []behaviour{
		{name: "labels given as text", values: text, file: set, want: map[string]string{
			".spec.template.metadata.labels.team": "a", ".spec.volumeClaimTemplates[*].metadata.labels.kind": "data audit",
		}},
		{name: "labels given as text", values: text, file: "ui-service.yaml", want: map[string]string{".metadata.labels.team": "ui"}},
		{name: "maps given as text", values: text, file: "prometheus-servicemonitor.yaml", want: map[string]string{
			".metadata.labels.release": "mine", ".spec.endpoints[0].tlsConfig.insecureSkipVerify": "true",
		}},
		{name: "no map in the text", values: `{"server":{"dataStorage":{"labels":"kind"}}}`, file: set, fails: "server.dataStorage.labels must be a map, or a string that contains a YAML map"},
		{name: "what the servers' pods have", values: own, file: test, want: map[string]string{
			`.metadata.labels.sidecar\.istio\.io/inject`: "false", ".spec.containers[0].env[*].name": "VAULT_ADDR VAULT_CACERT SECRET",
			".spec.volumes[*].name": "userconfig-ca more", ".spec.containers[0].volumeMounts[*].mountPath": "/vault/userconfig/ca /more",
			".spec.containers[0].command[2]": "*https://vault.vault.svc:8200*",
		}},
		{name: "pod security policies", set: []string{"global.psp.enable=true"}, file: set, want: map[string]string{".metadata.name": "vault"}},
		{name: "a licence", set: []string{"server.enterpriseLicense.secretName=x"}, file: set, want: map[string]string{".metadata.name": "vault"}},
		{name: "empty sections", values: "{global: {psp: }, server: {enterpriseLicense: }}", file: set, want: map[string]string{".metadata.name": "vault"}},
		{name: "a long name", set: []string{"fullnameOverride=" + strings.Repeat("secrets-of-", 5) + "us"}, file: set, want: map[string]string{
			".metadata.name": "secrets-of-secrets-of-secrets-of-secrets-of-s-cdc4a2",
		}},
	})
}
