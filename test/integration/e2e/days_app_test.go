//go:build pods

package e2e_test

import (
	"errors"
	"fmt"
	"strconv"
	"strings"
	"testing"

	"github.com/strongroom/strongroom/test/helpers/poll"
)

// appPod gets the value that Secrets follow in every other way too: from an agent beside it, from a volume, and from the Secrets Store CSI driver.
const appPod = "app-0"

const app = `
apiVersion: apps/v1
kind: StatefulSet
metadata: {name: app, namespace: days}
spec:
  serviceName: app
  selector: {matchLabels: {app: app}}
  template:
    metadata:
      labels: {app: app}
      annotations:
        kubectl.kubernetes.io/default-container: app
        vault.hashicorp.com/agent-inject: "true"
        vault.hashicorp.com/role: follower
        vault.hashicorp.com/agent-inject-template-value: '{{ with secret "days/follow" }}{{ .Data.value }}{{ end }}'
        vault.hashicorp.com/template-static-secret-render-interval: 5s
        vault.hashicorp.com/agent-requests-cpu: 10m
    spec:
      terminationGracePeriodSeconds: 1
      securityContext: {runAsNonRoot: true, runAsUser: 1234, seccompProfile: {type: RuntimeDefault}}
      affinity: {podAntiAffinity: {requiredDuringSchedulingIgnoredDuringExecution: [{topologyKey: kubernetes.io/hostname, labelSelector: {matchLabels: {app: writer}}}]}}
      containers:
      - name: app
        image: strongroom:VERSION
        command: [sleep, infinity]
        volumeMounts: [{name: own, mountPath: /own}, {name: store, mountPath: /store}]
        securityContext: {allowPrivilegeEscalation: false, capabilities: {drop: [ALL]}}
      volumes:
      - name: own
        csi: {driver: csi.strongroom, readOnly: true, volumeAttributes: {roleName: follower, secretPath: days/follow}}
      - name: store
        STORE
---
apiVersion: secrets-store.csi.x-k8s.io/v1
kind: SecretProviderClass
metadata: {name: follow, namespace: days}
spec:
  provider: vault
  parameters:
    roleName: follower
    objects: '[{objectName: value, secretPath: days/follow, secretKey: value}]'
`

// beginApp installs the injector and both drivers, and starts the application.
func (d *days) beginApp(t *testing.T) {
	t.Helper()
	leader := d.leader(t).Metadata.Name
	d.may(t, leader, "read")
	d.vault(t, leader, "write", "auth/kubernetes/role/follower", "bound_service_account_names=default", "bound_service_account_namespaces=days", "policies=follower")
	d.kubectl(t, "create", "namespace", driverSpace)
	d.made = append(d.made, driverSpace)
	d.helm(t, "install", "csi", "./charts/vault", "-n", driverSpace, "--set", "global.externalVaultAddr=http://vault.vault:8200,csi.driver.enabled=true",
		"--set", "csi.enabled=true,csi.daemonSet.providersDir=/var/run/secrets-store-csi-providers")
	d.helm(t, "upgrade", "vault", "./charts/vault", "-n", "vault", "--reuse-values", "--set", "injector.enabled=true")
	manifest, store := app, "csi: {driver: secrets-store.csi.k8s.io, readOnly: true, volumeAttributes: {secretProviderClass: follow}}"
	if d.cluster != nil {
		d.storeDriver(t)
	} else {
		t.Log("left out, since this cluster's nodes are not ours: the Secrets Store CSI driver")
		manifest, _, _ = strings.Cut(app, "---\n")
		store = "emptyDir: {}"
	}
	d.kubectl(t, "rollout", "status", "daemonset/csi-vault-csi-driver", "-n", driverSpace, "--timeout=60s")
	d.kubectl(t, "rollout", "status", "deployment/vault-agent-injector", "-n", "vault", "--timeout=60s")
	d.pipe(t, strings.NewReplacer("VERSION", d.version, "STORE", store).Replace(manifest), "create", "-f", "-")
}

// appFollows waits until the application has in every way what Secrets follow: from the agent, from the own driver, and from the Secrets Store CSI driver.
func (d *days) appFollows(t *testing.T) {
	t.Helper()
	files := []string{"/vault/secrets/value", "/own/value"}
	if d.cluster != nil {
		files = append(files, "/store/value")
	}
	d.filesBecome(t, daysSpace, appPod, strconv.Itoa(d.follow), files...)
}

// filesBecome waits until files of a pod have exactly this text. It looks from inside, for every command in a pod starts a dozen processes.
func (p *pods) filesBecome(t *testing.T, namespace, name, want string, files ...string) {
	t.Helper()
	const look = `want=$1; shift
for try in $(seq 50); do
  wrong=
  for file; do printf %s "$want" | cmp -s "$file" - || wrong="$wrong $file has '$(cat "$file" 2>&1)'"; done
  [ -n "$wrong" ] || exit 0
  sleep 0.2
done
echo "$wrong"; exit 1`
	poll.Within(t, 2*soonPods, func() error {
		if got, err := p.inPod(t, namespace, name, append([]string{"sh", "-c", look, "sh", want}, files...)...); err != nil {
			return fmt.Errorf("in pod %s%s (%v), want %q", name, strings.TrimRight(got, "\n"), err, want)
		}
		return nil
	})
}

// rightLost takes the right to read what the application follows. Its files stay, and whoever reads at intervals says why: events tell nobody of what he may
// not read. The next pod waits, and starts when the right is back.
func rightLost(t *testing.T, d *days) {
	leader := d.leader(t).Metadata.Name
	d.may(t, leader, "deny")
	d.vault(t, leader, "write", "days/follow", "value=hidden")
	complains := func(about string, said func() string) {
		t.Helper()
		poll.Within(t, soonPods, func() error {
			if said := said(); !strings.Contains(said, "permission denied") {
				return errors.New(about + " tells of no right that is missing: " + said)
			}
			return nil
		})
	}
	events := func(reason string) func() string {
		return func() string { return d.events(t, daysSpace, "reason="+reason+",involvedObject.name="+appPod) }
	}
	complains("the agent", func() string { return d.log(t, daysSpace, appPod, "vault-agent") })
	if d.cluster != nil {
		complains("the Secrets Store CSI driver", events("MountRotationFailed"))
	}
	d.appFollows(t) // what it had before
	d.kubectl(t, "delete", "pod", appPod, "-n", daysSpace)
	complains("a pod that waits", events("FailedMount"))
	d.may(t, leader, "read")
}

// may says what the application's role may do with the value.
func (d *days) may(t *testing.T, leader, capability string) {
	t.Helper()
	d.vault(t, leader, "write", "sys/policies/acl/follower", fmt.Sprintf(`policy=path "days/follow" { capabilities = [%q] }`, capability))
}

// agentRestarted ends the agent beside the application. The next one goes on with its token.
func agentRestarted(t *testing.T, d *days) {
	d.kubectl(t, "exec", appPod, "-n", daysSpace, "-c", "vault-agent", "--", "kill", "1")
	poll.Within(t, soonPods, func() error {
		if said := d.log(t, daysSpace, appPod, "vault-agent"); !strings.Contains(said, "reusing the cached token") {
			return errors.New("the next agent says " + said)
		}
		return nil
	})
}
