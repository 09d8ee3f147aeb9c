//go:build pods

package e2e_test

import (
	"errors"
	"fmt"
	"strings"
	"testing"

	"github.com/strongroom/strongroom/test/helpers/poll"
)

// injectedSpace has pods with the injector's annotations.
const injectedSpace = "injected"

// injected is a pod's template with its annotations; %[1]s is the image, %[2]s the role, %[3]s the command, %[4]s whether its agent stays as an init container.
const injected = `
  metadata:
    annotations:
      vault.hashicorp.com/agent-inject: "true"
      vault.hashicorp.com/auth-path: auth/injected
      vault.hashicorp.com/role: %[2]s
      vault.hashicorp.com/agent-inject-template-word: '{{ with secret "kv-injected/data/app" }}{{ .Data.data.word }}{{ end }}'
      vault.hashicorp.com/agent-requests-cpu: 10m
      vault.hashicorp.com/agent-native-sidecar: "%[4]s"
      vault.hashicorp.com/agent-inject-token: "true"
      vault.hashicorp.com/agent-revoke-on-shutdown: "true"
      vault.hashicorp.com/agent-revoke-grace: "1"
  spec:
    restartPolicy: Never
    terminationGracePeriodSeconds: 10
    securityContext: {runAsNonRoot: true, runAsUser: 1234, seccompProfile: {type: RuntimeDefault}}
    containers:
    - name: app
      image: strongroom:%[1]s
      command: %[3]s
      securityContext: {allowPrivilegeEscalation: false, capabilities: {drop: [ALL]}}
`

// reloading is a pod that its agent signals after a change. It then reads the secret through the agent, without a token. %s is the image's tag.
const reloading = `
apiVersion: v1
kind: Pod
metadata:
  name: reloading
  namespace: injected
  annotations:
    vault.hashicorp.com/agent-inject: "true"
    vault.hashicorp.com/auth-path: auth/injected
    vault.hashicorp.com/role: injected
    vault.hashicorp.com/agent-requests-cpu: 10m
    vault.hashicorp.com/agent-cache-enable: "true"
    vault.hashicorp.com/agent-share-process-namespace: "true"
    vault.hashicorp.com/agent-run-as-same-user: "true"
    vault.hashicorp.com/agent-inject-secret-word: kv-injected/data/app
    vault.hashicorp.com/agent-inject-command-word: pkill -HUP -x ash || true
    vault.hashicorp.com/agent-inject-template-id: '{{ env "NAMESPACE" }} {{ env "POD_IP" }} {{ env "HOST_IP" }}'
spec:
  terminationGracePeriodSeconds: 1
  containers:
  - name: app
    image: strongroom:%s
    command:
    - ash
    - -c
    - trap 'wget -qO- 127.0.0.1:8200/v1/kv-injected/data/app; echo' HUP; cat /vault/secrets/id; echo; while true; do sleep 1; done
    securityContext: {runAsNonRoot: true, runAsUser: 1234, seccompProfile: {type: RuntimeDefault}, allowPrivilegeEscalation: false, capabilities: {drop: [ALL]}}
`

// awaitReloadingLog waits until the pod reloading has printed want.
func awaitReloadingLog(t *testing.T, p *pods, want string) {
	t.Helper()
	poll.Within(t, soonPods, func() error {
		if got := p.kubectl(t, "logs", "reloading", "-c", "app", "-n", injectedSpace); !strings.Contains(got, want) {
			return fmt.Errorf("the pod printed %q, want %q", got, want)
		}
		return nil
	})
}

// podsInjected has pods with the injector's annotations. A Job gets its secret and ends, a pod follows a change, and one that may not log in says why it waits.
func podsInjected(t *testing.T, p *pods, server string) {
	p.restricted(t, injectedSpace)
	for _, command := range []string{
		"secrets enable -path=kv-injected -version=2 kv", "kv put kv-injected/app word=first", "auth enable -path=injected kubernetes",
		"write auth/injected/config kubernetes_host=https://kubernetes.default.svc",
		"write sys/policies/acl/injected policy=path\"kv-injected/data/app\"{capabilities=[\"read\"]}",
		"write auth/injected/role/injected bound_service_account_names=default bound_service_account_namespaces=injected policies=injected",
	} {
		p.vault(t, server, strings.Fields(command)...)
	}
	for name, is := range map[string][3]string{
		"once": {"injected", "[cat, /vault/secrets/word]", "true"}, "stays": {"injected", "[sleep, '600']", "false"}, "waits": {"nobody", "[sleep, '600']", "true"},
	} {
		job := fmt.Sprintf("apiVersion: batch/v1\nkind: Job\nmetadata: {name: %s, namespace: injected}\nspec:\n  backoffLimit: 0\n  template:", name)
		p.pipe(t, job+strings.ReplaceAll(fmt.Sprintf(injected, p.version, is[0], is[1], is[2]), "\n", "\n  "), "create", "-f", "-")
	}
	p.pipe(t, fmt.Sprintf(reloading, p.version), "create", "-f", "-")
	p.kubectl(t, "wait", "--for=condition=Complete", "job/once", "-n", injectedSpace, "--timeout=60s")
	if got := p.kubectl(t, "logs", "job/once", "-c", "app", "-n", injectedSpace); got != "first" {
		t.Errorf("the Job read %q", got)
	}
	p.kubectl(t, "wait", "--for=condition=Ready", "pod", "-l=job-name=stays", "-n", injectedSpace, "--timeout=60s")
	p.kubectl(t, "wait", "--for=condition=Ready", "pod/reloading", "-n", injectedSpace, "--timeout=60s")
	awaitReloadingLog(t, p, p.kubectl(t, "get", "pod/reloading", "-n", injectedSpace, "-o=jsonpath={.metadata.namespace} {.status.podIP} {.status.hostIP}"))
	p.vault(t, server, "kv", "put", "kv-injected/app", "word=second")
	awaitReloadingLog(t, p, `"word":"second"`)
	poll.Within(t, soonPods, func() error {
		if got, err := p.inPod(t, injectedSpace, "job/stays", "cat", "/vault/secrets/word"); err != nil || !strings.HasSuffix(got, "second") {
			return errors.New("after a change the file has " + got)
		}
		return nil
	})
	if log := p.kubectl(t, "logs", "job/once", "-c", "vault-agent", "-n", injectedSpace); !strings.Contains(log, "Success! Revoked the token") {
		t.Errorf("the Job's agent did not revoke its token:\n%s", log)
	}
	poll.Within(t, soonPods, func() error {
		said := p.events(t, injectedSpace, "reason=Unhealthy")
		if !strings.Contains(said, "/vault/secrets/word does not exist yet.") || !strings.Contains(said, `invalid role name "nobody"`) {
			return errors.New("a pod that cannot log in has the events " + said)
		}
		return nil
	})
	p.kubectl(t, "delete", "namespace", injectedSpace, "--wait=false")
}
