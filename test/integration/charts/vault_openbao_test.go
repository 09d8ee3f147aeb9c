//go:build integration

package charts

import (
	"strings"
	"testing"
)

func TestOpenBaoValuesWork(t *testing.T) {
	const values = `
global: {externalBaoAddr: ""}
fullnameOverride: openbao
snapshotAgent: {enabled: false}
injector:
  enabled: "-"
  externalBaoAddr: ""
  image: {registry: quay.io}
  agentImage: {registry: quay.io, pullPolicy: IfNotPresent}
  service: {extraLabels: {}}
  webhook:
    objectSelector: 'matchLabels: {app: {{ template "openbao.name" . }}-agent-injector}'
csi: {enabled: true, image: {registry: quay.io}, daemonSet: {endpoint: /provider/openbao.sock}}
server:
  image: {registry: quay.io}
  configAnnotation: true
  annotations: |
    names: {{ range list "name" "fullname" "namespace" "scheme" "serviceAccount.name" "chart" }} {{ include (print "openbao." .) $ }}{{ end }}
  dataStorage: {mountPath: /openbao/data}
  extraVolumes: [{type: secret, name: tls, path: /openbao/userconfig}]
  extraEnvironmentVars: {BAO_HSM_SLOT: "1", BAO_CACERT: /openbao/userconfig/tls/ca.crt, VAULT_CACERT: /openbao/userconfig/tls/ca.crt}
  extraSecretEnvironmentVars: [{envName: BAO_KEY, secretName: s, secretKey: k}]
  ha:
    enabled: true
    raft:
      enabled: true
      config: |
        plugin_directory = "/openbao/plugins" # not /openbao/logs
        storage "raft" {
          retry_join { leader_api_addr = "http://openbao-0.openbao-internal:8200" }
          path = "/openbao/data/raft"
        }
        seal "transit" {
          address = "https://other-openbao-internal/openbao/file"
          token = "env://BAO_KEY"
        }
`
	t.Parallel()
	rendered, err := vault.template(t, valuesFlags(t, values)...)
	if err != nil {
		t.Fatal(err)
	}

	behaviour{file: "server-statefulset.yaml", want: map[string]string{
		".spec.template.metadata.annotations.names":                                   "vault openbao vault http openbao vault-*",
		`.spec.template.spec.containers[0].volumeMounts[?(@.name=="data")].mountPath`: "/openbao/data",
	}}.check(t, objects(t, rendered))

	_, warnings := splitWarnings(t, rendered)
	for _, path := range []string{"server.image.registry", "server.configAnnotation", "csi.daemonSet.endpoint"} {
		if !isIgnored(path, warnings) {
			t.Errorf("no warning names %s: %s", path, warnings)
		}
	}
	for line := range strings.Lines(warnings) {
		if !strings.Contains(line, ": ignored, because ") {
			t.Errorf("a warning about values that work: %s", line)
		}
	}
}

// Every release accepted these values, and servers may work despite them.
func TestOpenBaoValuesWarn(t *testing.T) {
	const mixed = `
snapshotAgent: {enabled: true}
global: {externalBaoAddr: "https://bao.example.com"}
server:
  image: {registry: example.com, repository: team/strongroom}
  extraArgs: -config=/openbao/userconfig/more/config.hcl
  extraVolumes: [{type: secret, name: more}]
  extraEnvironmentVars: {BAO_SEAL_TYPE: transit}
  extraSecretEnvironmentVars: [{envName: BAO_TOKEN, secretName: s, secretKey: k}]
  postStart: [sh, -c, bao status]
  ha:
    enabled: true
    apiAddr: https://$(BAO_K8S_POD_NAME):8200
    raft:
      enabled: true
      config: |
        audit "file" "main" { file_path = "/openbao/audit/log" }
        storage "raft" {
          retry_join { leader_api_addr = "http://openbao-0.openbao-internal:8200" }
          retry_join { auto_join = "provider=k8s label_selector=\"app.kubernetes.io/name=openbao\"" }
          path = "/openbao/data"
        }
`
	t.Parallel()
	for values, names := range map[string][]string{
		mixed: {
			"no snapshot agent", "global.externalBaoAddr", "server.image.registry", "/vault/userconfig/more/config.hcl",
			"VAULT_SEAL_TYPE", "VAULT_TOKEN", "server.postStart", "VAULT_K8S_POD_NAME", "/openbao/audit/log",
			"fullnameOverride=openbao", "auto_join", "server.ha.raft.config: stores data in /openbao/data",
		},

		`server: {dataStorage: {enabled: false, mountPath: /openbao/data}}`: {"stores data in /vault/data"},

		`server: {extraArgs: -config=/own.hcl, standalone: {config: 'storage "raft" { path = "/tmp/d" }'}}`: {"stores data in /tmp/d"},

		`server: {extraSecretEnvironmentVars: [{envName: VAULT_RAFT_PATH, secretName: a, secretKey: b}],
  standalone: {config: 'storage "raft" { path = "/tmp/d" }'}}`: {"stores data in /tmp/d"},

		`server: {standalone: {config: 'storage "raft" { /* path = "/tmp/d" */ path = "/vault/data" }'}}`: nil, // must only render

		`{snapshotAgent: false, server: {standalone: {config: 'storage "file" { path = "vault/data/bao" }'}}}`: {"snapshotAgent"},
	} {
		rendered, err := vault.template(t, valuesFlags(t, values)...)
		if err != nil {
			t.Fatal(err)
		}

		_, warnings := splitWarnings(t, rendered)
		for _, name := range names {
			if !strings.Contains(warnings, name) {
				t.Errorf("want a warning with %q, got %s", name, warnings)
			}
		}
	}
}

func TestOpenBaoValuesRefused(t *testing.T) {
	t.Parallel()
	for values, names := range map[string][]string{
		`server: {dataStorage: {mountPath: /openbao/data}}`: {"stores data in /vault/data"},

		`server: {standalone: {config: '{"storage": {"file": {"path": "/openbao/own"}}}'}}`: {"stores data in /openbao/own"},

		`server: {standalone: {config: 'storage "file" { path = "/tmp/openbao" }'}}`: {"stores data in /tmp/openbao"},

		`server: {standalone: {config: 'storage "raft" { path = "/home/vault/data" }'}}`: {"stores data in /home/vault/data"},

		`{recommended: true, server: {extraEnvironmentVars: {VAULT_RAFT_PATH: /openbao/raft}}}`: {"VAULT_RAFT_PATH: stores data"},

		`server: {image: {registry: quay.io, repository: openbao/openbao, tag: ""}}`: {"server.image names openbao/openbao"},
	} {
		result := renderValues(t, vault, parseValues(t, values))
		_, message, _ := strings.Cut(result, "execution error")
		for _, name := range names {
			if !strings.Contains(message, name) {
				t.Errorf("want an error with %q, got %.2000s", name, result)
			}
		}
	}
}
