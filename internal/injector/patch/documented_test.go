package patch

import (
	"encoding/json"
	"maps"
	"os"
	"slices"
	"strings"
	"testing"

	corev1 "k8s.io/api/core/v1"
)

// documented is a test case for one annotation that Vault's injector documents.
type documented struct {
	name         string
	value, shows string      // an example value, and text that it must add to the pod or agent configuration (or remove, if shows starts with "!")
	fallback     string      // the default in Vault's injector; empty if there is none
	needs        annotations // other annotations that this annotation needs in order to take effect
}

// documentedAnnotations lists the annotations that are documented for Vault 1.21 at
// https://developer.hashicorp.com/vault/docs/platform/k8s/injector/annotations. The list also has two annotations that the page omits.
// The annotations agent-inject and agent-inject-status are tested in TestUntouched instead.
func documentedAnnotations() []documented {
	cache, template := annotations{"agent-cache-enable": "true"}, annotations{"agent-inject-template-DB": "text"}
	return []documented{
		{"agent-configmap", "mine", `"configMap":{"name":"mine"}`, "", annotations{"agent-inject-secret-DB": omitted}},
		{"agent-image", "example.com/strongroom:2", `"image":"example.com/strongroom:2"`, "", nil},
		{"agent-init-first", "true", `"initContainers":[{"name":"vault-agent`, "false", nil},
		{"agent-inject-command-DB", "reload", `"-c","reload"`, "", nil},
		{"agent-inject-secret-other", "kv/other", `secret \"kv/other\"`, "", nil},
		{"agent-inject-template-DB", "text", `"contents":"text"`, "", nil},
		{"agent-template-left-delim-DB", "[[", `"left_delimiter":"[["`, "", template},
		{"agent-template-right-delim-DB", "]]", `"right_delimiter":"]]"`, "", template},
		{"error-on-missing-key-DB", "true", `"error_on_missing_key":true`, "false", nil},
		{"agent-inject-containers", "app", `"name":"log","image":"log","resources":{}}`, "", nil},
		{"secret-volume-path", "/etc/s", `"destination":"/etc/s/db"`, "/vault/secrets", nil},
		{"secret-volume-path-DB", "/etc/db", `"destination":"/etc/db/db"`, "/vault/secrets", nil},
		{"agent-inject-file-DB", "a/b", `"destination":"/vault/secrets/a/b"`, "", nil},
		{"agent-inject-perms-DB", "0400", `"perms":"0400"`, "", nil},
		{"agent-inject-template-file-DB", "/vault/custom/t", `"source":"/vault/custom/t"`, "", nil},
		{"agent-inject-default-template", "JSON", "toJSON", "map", nil},
		{"template-config-exit-on-retry-failure", "false", `"exit_on_retry_failure":"false"`, "true", nil},
		{"template-static-secret-render-interval", "9s", `"static_secret_render_interval":"9s"`, "", nil},
		{"template-max-connections-per-host", "3", `"max_connections_per_host":"3"`, "", nil},
		{"template-lease-renewal-threshold", "0.5", `"lease_renewal_threshold":"0.5"`, "", nil},
		{"agent-extra-secret", "mine", `"mountPath":"/vault/custom"`, "", nil},
		{"agent-inject-token", "true", `"path":"/vault/secrets/token"`, "false", nil},
		{"agent-limits-cpu", "", `!"cpu":"500m"`, "500m", nil},
		{"agent-limits-mem", "1Gi", `"limits":{"cpu":"500m","memory":"1Gi"}`, "128Mi", nil},
		{"agent-limits-ephemeral", "1Gi", `"limits":{"cpu":"500m","ephemeral-storage":"1Gi"`, "", nil},
		{"agent-requests-cpu", "1m", `"requests":{"cpu":"1m"`, "250m", nil},
		{"agent-requests-mem", "", `!"memory":"64Mi"`, "64Mi", nil},
		{"agent-requests-ephemeral", "1Gi", `"requests":{"cpu":"250m","ephemeral-storage":"1Gi"`, "", nil},
		{"agent-revoke-on-shutdown", "true", "vault token revoke -self", "false", nil},
		{"agent-revoke-grace", "9", `["sleep","9"]`, "5s", annotations{"agent-revoke-on-shutdown": "true", "agent-native-sidecar": "false"}},
		{"agent-pre-populate", "false", `!vault-agent-init`, "true", annotations{"agent-native-sidecar": "false"}},
		{"agent-pre-populate-only", "true", `!"name":"vault-agent",`, "false", nil},
		{"preserve-secret-case", "true", `"destination":"/vault/secrets/DB"`, "false", nil},
		{"preserve-secret-case-DB", "true", `"destination":"/vault/secrets/DB"`, "false", nil},
		{"preserve-secret-case-DB", "false", `"destination":"/vault/secrets/db"`, "true", annotations{"preserve-secret-case": "true"}},
		{"agent-run-as-user", "7", `"runAsUser":7`, "100", nil},
		{"agent-run-as-group", "7", `"runAsGroup":7`, "1000", nil},
		{"agent-set-security-context", "false", "!readOnlyRootFilesystem", "true", nil},
		{"agent-run-as-same-user", "true", `"runAsUser":1234,"runAsGroup"`, "false", nil},
		{"agent-share-process-namespace", "true", `"shareProcessNamespace":true`, "", nil},
		{"agent-cache-enable", "true", `"use_auto_auth_token":"true"`, "false", nil},
		{"agent-cache-enable", "true", `"persist"`, "false", annotations{"auth-type": "jwt", "auth-config-path": "/jwt"}},
		{"agent-cache-use-auto-auth-token", "force", `"use_auto_auth_token":"force"`, "true", cache},
		{"agent-cache-use-auto-auth-token", "false", `"use_auto_auth_token":"false"`, "true", cache},
		{"agent-cache-listener-port", "8100", `"127.0.0.1:8100"`, "8200", cache},
		{"agent-cache-exit-on-err", "true", `"exit_on_err":true`, "false", cache},
		{"agent-copy-volume-mounts", "app", `"mountPath":"/data"},{"name":"vault-secrets","mountPath":"/vault/secrets"}],"startupProbe"`, "", nil},
		{"agent-service-account-token-volume-name", "aud", `"token_path":"/var/run/secrets/vault.hashicorp.com/serviceaccount/vault"`, "", nil},
		{"agent-enable-quit", "true", `"enable_quit":true`, "false", nil},
		{"agent-telemetry-prometheus_retention_time", "5s", `"prometheus_retention_time":"5s"`, "", nil},
		{"agent-telemetry-dogstatsd_tags", `["a:1", "b:2"]`, `"dogstatsd_tags":["a:1","b:2"]`, "", nil},
		{"go-max-procs", "1", `"GOMAXPROCS","value":"1"`, "", nil},
		{"agent-json-patch", `[{"op": "replace", "path": "/args/0", "value": "mine"}]`, `"command":["/bin/sh","-ec"],"args":["mine"]`, "", nil},
		{"agent-json-patch", `[{"op": "add", "path": "/lifecycle/postStart", "value": {"exec": {"command": ["mine"]}}}]`, `"postStart"`, "", nil},
		{"agent-init-json-patch", `[{"op": "replace", "path": "/name", "value": "mine"}]`, `"name":"mine"`, "", nil},
		{"auth-config-token-path", "/mine", `"token_path":"/mine"`, "", nil},
		{"auth-path", "auth/mine", `"mount_path":"auth/mine"`, "auth/kubernetes", nil},
		{"auth-type", "cert", `"type":"cert"`, "kubernetes", nil},
		{"auth-min-backoff", "2s", `"min_backoff":"2s"`, "", nil},
		{"auth-max-backoff", "9s", `"max_backoff":"9s"`, "", nil},
		{"agent-auto-auth-exit-on-err", "true", `"exit_on_err":"true"`, "", nil},
		{"ca-cert", "/ca", `"VAULT_CACERT","value":"/ca"`, "", nil},
		{"ca-key", "/cas", `"VAULT_CAPATH","value":"/cas"`, "", nil},
		{"client-cert", "/crt", `"VAULT_CLIENT_CERT","value":"/crt"`, "", nil},
		{"client-key", "/key", `"VAULT_CLIENT_KEY","value":"/key"`, "", nil},
		{"client-max-retries", "4", `"VAULT_MAX_RETRIES","value":"4"`, "", nil},
		{"client-max-retries", "0", `"num_retries":-1`, "", nil},
		{"client-timeout", "9", `"VAULT_CLIENT_TIMEOUT","value":"9s"`, "", nil},
		{"log-level", "debug", `"VAULT_LOG_LEVEL","value":"debug"`, "", nil},
		{"log-format", "json", `"VAULT_LOG_FORMAT","value":"json"`, "", nil},
		{"namespace", "team", `"VAULT_NAMESPACE","value":"team"`, "", nil},
		{"proxy-address", "http://proxy", `"VAULT_PROXY_ADDR","value":"http://proxy"`, "", nil},
		{"role", "mine", `"role":"mine"`, "", nil},
		{"service", "https://mine", `"VAULT_ADDR","value":"https://mine"`, "", nil},
		{"tls-secret", "mine", `"mountPath":"/vault/tls"`, "", nil},
		{"tls-server-name", "mine", `"VAULT_TLS_SERVER_NAME","value":"mine"`, "", nil},
		{"tls-skip-verify", "true", `"VAULT_SKIP_VERIFY","value":"true"`, "", nil},
		{"agent-disable-idle-connections", "caching", `DISABLE_IDLE_CONNECTIONS","value":"caching"`, "", nil},
		{"agent-disable-keep-alives", "caching", `DISABLE_KEEP_ALIVES","value":"caching"`, "", nil},
	}
}

// omitted is a sentinel value: an annotation with this value is not set on the pod.
const omitted = "\x00"

// describe returns the pod's spec as JSON, followed by the configuration of each agent.
func describe(t *testing.T, c Cluster, sets ...annotations) (text string, warnings []string) {
	t.Helper()
	all := annotations{"agent-inject-secret-DB": "kv/db"}
	for _, a := range sets {
		maps.Copy(all, a)
	}
	pod, change := inject(t, c, all)
	spec, err := json.Marshal(pod.Spec)
	if err != nil {
		t.Fatal(err)
	}
	for _, c := range slices.Concat(pod.Spec.InitContainers, pod.Spec.Containers) {
		if variable(&c, "VAULT_CONFIG") != "" {
			_, config := configOf(t, &c)
			text += config
		}
	}
	return string(spec) + text, change.Warnings
}

// Each annotation has the expected effect, has the same default as in Vault's injector, and appears in our guide.
func TestDocumentedAnnotations(t *testing.T) {
	guide, err := os.ReadFile("../../../docs/guides/injector.md")
	if err != nil {
		t.Fatal(err)
	}
	for _, a := range documentedAnnotations() {
		t.Run(a.name, func(t *testing.T) {
			without, _ := describe(t, cluster(true), a.needs)
			with, warnings := describe(t, cluster(true), a.needs, annotations{a.name: a.value})
			shows, removes := strings.CutPrefix(a.shows, "!")
			if strings.Contains(without, shows) != removes || strings.Contains(with, shows) == removes || strings.Contains("\n"+strings.Join(warnings, "\n"), "\n"+Prefix+a.name+" ") {
				t.Errorf("want the change %s, with warnings %q\nwithout: %s\nwith: %s", a.shows, warnings, without, with)
			}
			if a.fallback != "" {
				if explicit, _ := describe(t, cluster(true), a.needs, annotations{a.name: a.fallback}); explicit != without {
					t.Errorf("the default is not %s\nwithout: %s\nwith it: %s", a.fallback, without, explicit)
				}
			}
			name := strings.NewReplacer("-DB", "-NAME", "-other", "-NAME", "-token-path", "-SETTING", "-prometheus_retention_time", "-SETTING", "-dogstatsd_tags", "-SETTING").Replace(a.name)
			if !strings.Contains(string(guide), "`"+name+"`") {
				t.Errorf("docs/guides/injector.md lacks %s", name)
			}
		})
	}
}

// If one annotation cancels the effect of another, a warning names the annotation that has no effect.
func TestCancelledAnnotationsWarn(t *testing.T) {
	for want, a := range map[string]annotations{
		"agent-cache-exit-on-err has no effect: agent-revoke-on-shutdown":                                                                            {"agent-cache-exit-on-err": "true", "agent-revoke-on-shutdown": "true"},
		"agent-cache-exit-on-err has no effect: the persistent cache is off, because auth-type is not kubernetes and agent-cache-enable is not true": {"agent-cache-exit-on-err": "true", "auth-type": "cert"},
		"agent-cache-listener-port has no effect":                                                                                                    {"agent-cache-listener-port": "8100"},
		"agent-cache-enable has no effect":                                                                                                           {"agent-cache-enable": "true", "agent-pre-populate-only": "true"},
		"agent-revoke-on-shutdown has no effect: agent-pre-populate-only":                                                                            {"agent-revoke-on-shutdown": "true", "agent-revoke-grace": "1", "agent-pre-populate-only": "true"},
		"agent-revoke-on-shutdown has no effect: with auth-type token_file, the agent does not":                                                      {"agent-revoke-on-shutdown": "true", "auth-type": "token_file", "auth-config-token-file-path": "/t", "role": omitted},
		"agent-json-patch has no effect":                                                                                                             {"agent-json-patch": "[]", "agent-pre-populate-only": "true"},
		"agent-init-json-patch has no effect":                                                                                                        {"agent-init-json-patch": "[]", "agent-pre-populate": "false"},
		"agent-run-as-user has no effect":                                                                                                            {"agent-run-as-user": "7", "agent-set-security-context": "false"},
		"ca-key has no effect":                                                                                                                       {"ca-key": "/a", "ca-cert": "/b"},
		"role has no effect: auth-config-role":                                                                                                       {"auth-config-role": "other"},
		"role has no effect: the auth method approle":                                                                                                {"auth-type": "approle", "auth-config-role-id-file-path": "/id"},
		"agent-cache-enable lets all containers use the agent's token":                                                                               {"agent-cache-enable": "true", "agent-inject-containers": "app"},
	} {
		if _, warnings := describe(t, cluster(true), a); len(warnings) != 1 || !strings.HasPrefix(warnings[0], Prefix+want) {
			t.Errorf("%v: got %q, want %s", a, warnings, want)
		}
	}
}

// withSpec returns the JSON of a test pod, with fields added to the pod's spec.
func withSpec(t *testing.T, fields string, a annotations) []byte {
	t.Helper()
	all := annotations{"agent-inject": "true", "role": "app"}
	maps.Copy(all, a)
	return []byte(strings.Replace(string(all.pod(t)), `"spec": {`, `"spec": {`+fields+",", 1))
}

// With hostNetwork, the whole node can reach the listener on 127.0.0.1. The listener adds the agent's token to requests
// only if the pod sets agent-cache-use-auto-auth-token.
func TestHostNetworkKeepsTheToken(t *testing.T) {
	for explicit, uses := range map[string]bool{omitted: false, "true": true} {
		pod, change := apply(t, cluster(true), withSpec(t, `"hostNetwork": true`, annotations{"agent-cache-enable": "true", "agent-cache-use-auto-auth-token": explicit}))
		_, config := configOf(t, find(pod, "vault-agent"))
		if strings.Contains(config, "use_auto_auth_token") != uses || strings.Contains(strings.Join(change.Warnings, ""), "hostNetwork") == uses {
			t.Errorf("%q: %s, with warnings %q", explicit, config, change.Warnings)
		}
	}
}

func TestPodThatDoesNotShareProcesses(t *testing.T) {
	_, err := Build(withSpec(t, `"shareProcessNamespace": false`, annotations{"agent-share-process-namespace": "true"}), cluster(true))
	if err == nil || !strings.Contains(err.Error(), "agent-share-process-namespace: the pod sets shareProcessNamespace to false") {
		t.Errorf("got %v", err)
	}
}

// On OpenShift the injector sets no security context, unless the pod sets the agent's user.
func TestUserOverridesTheInjectorsDefault(t *testing.T) {
	c := cluster(true)
	c.Defaults["agent-set-security-context"] = "false"
	without, _ := describe(t, c)
	with, _ := describe(t, c, annotations{"agent-run-as-user": "7"})
	if strings.Contains(without, "runAsGroup") || !strings.Contains(with, `"runAsUser":7`) {
		t.Errorf("without: %s\nwith: %s", without, with)
	}
}

func TestAgentsKnowTheirPod(t *testing.T) {
	for _, a := range []annotations{nil, {"agent-configmap": "mine"}} {
		pod, _ := inject(t, cluster(false), a)
		for _, name := range []string{"vault-agent-init", "vault-agent"} {
			got := map[string]string{}
			for _, v := range find(pod, name).Env {
				if v.ValueFrom != nil {
					got[v.Name] = v.ValueFrom.FieldRef.FieldPath
				}
			}
			if !maps.Equal(got, map[string]string{"NAMESPACE": "metadata.namespace", "POD_IP": "status.podIP", "HOST_IP": "status.hostIP"}) {
				t.Errorf("%v: %s has %v", a, name, got)
			}
		}
	}
}

// Kubernetes refuses a container with two mounts at one path.
func TestTokenVolumeIsMountedOnce(t *testing.T) {
	for _, volume := range []string{"kube-api-access-x", "aud"} {
		text := withSpec(t, `"hostNetwork": false`, annotations{"agent-service-account-token-volume-name": volume, "agent-copy-volume-mounts": "app"})
		pod, _ := apply(t, cluster(true), []byte(strings.Replace(string(text), `{"name": "data", "mountPath"`, `{"name": "aud", "mountPath"`, 1)))
		agent := find(pod, "vault-agent")
		if len(mounts(agent)) != len(agent.VolumeMounts) || !slices.ContainsFunc(agent.VolumeMounts, func(m corev1.VolumeMount) bool { return m.Name == volume }) {
			t.Errorf("%s: %v", volume, agent.VolumeMounts)
		}
	}
}

func TestForeignImages(t *testing.T) {
	for image, foreign := range map[string]bool{
		"hashicorp/vault": true, "hashicorp/vault:1.21.1": true, "mirror.example:5000/hub/hashicorp/vault-enterprise:1.21-ent": true, "hashicorp/vault@sha256:00": true,
		"vault:1.13.3": true, "docker.io/library/vault:1.13.3": true, "quay.io/openbao/openbao:2": true,
		"strongroom:1": false, "registry.example/vault:0.1.0": false, "vault:0.1.0-dev": false, "registry.example/vault:1.15.2": true, "bitnami/vault": true, "vault": true, "vault:5000/strongroom": false, "hashicorp/vault/strongroom": false,
	} {
		if IsForeignImage(image) != foreign {
			t.Errorf("%s: want %v", image, foreign)
		}
	}
	unchecked := cluster(true)
	unchecked.SkipImageCheck = true
	inject(t, unchecked, annotations{"agent-image": "registry.example/vault:1.0.0"})
	if pod, _ := inject(t, cluster(true), annotations{"agent-image": "hashicorp/vault", "agent-configmap": "mine"}); find(pod, "vault-agent").Image != "hashicorp/vault" {
		t.Error("a pod with its own configuration cannot choose its agent")
	}
}
