//go:build pods

package e2e_test

import (
	"errors"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/strongroom/strongroom/test/helpers/poll"
)

const (
	volumesSpace = "volumes"    // has pods with inline volumes, and no right to any privilege
	driverSpace  = "csi-driver" // has the driver, which needs them
)

// mounting is a pod with a volume; %[1]s is its name, %[2]s the image's version, %[3]s the volume.
const mounting = `
apiVersion: v1
kind: Pod
metadata: {name: %[1]s, namespace: volumes}
spec:
  terminationGracePeriodSeconds: 1
  securityContext: {runAsNonRoot: true, runAsUser: 1234, fsGroup: 2345, seccompProfile: {type: RuntimeDefault}}
  containers:
  - name: app
    image: strongroom:%[2]s
    command: [sleep, '600']
    volumeMounts: [{name: secrets, mountPath: /secrets}]
    securityContext: {allowPrivilegeEscalation: false, capabilities: {drop: [ALL]}}
  volumes:
  - name: secrets
    csi: {readOnly: true, %[3]s}
`

// own is a volume of Strongroom's driver, for a role.
const own = "driver: csi.strongroom, volumeAttributes: {roleName: %s, secretPath: kv-volumes/app, vaultAuthMountPath: volumes}"

// podsMount has pods with a volume. They get their secret as files that follow each change, also after the driver was replaced; one that may not log in says
// why it waits.
func podsMount(t *testing.T, p *pods, server string) {
	p.restricted(t, volumesSpace)
	pods := map[string]string{"mounts": fmt.Sprintf(own, "app"), "waits": fmt.Sprintf(own, "nobody")}
	if p.cluster != nil {
		p.pipe(t, storeClass, "create", "-f", "-")
		pods["stores"] = "driver: secrets-store.csi.k8s.io, volumeAttributes: {secretProviderClass: app}"
	}
	for _, command := range []string{
		"secrets enable -path=kv-volumes -version=2 kv", "kv put kv-volumes/app word=first", "auth enable -path=volumes kubernetes",
		"write auth/volumes/config kubernetes_host=https://kubernetes.default.svc",
		"write sys/policies/acl/volumes policy=path\"kv-volumes/data/app\"{capabilities=[\"read\"]}",
		"write auth/volumes/role/app bound_service_account_names=default bound_service_account_namespaces=volumes policies=volumes",
	} {
		p.vault(t, server, strings.Fields(command)...)
	}
	for name, volume := range pods {
		p.pipe(t, fmt.Sprintf(mounting, name, p.version, volume), "create", "-f", "-")
	}
	p.kubectl(t, "wait", "--for=condition=Ready", "pod/mounts", "-n", volumesSpace, "--timeout=60s")
	if got, err := p.inPod(t, volumesSpace, "mounts", "sh", "-c", "cat /secrets/word; stat -Lc ' %a %g' /secrets/word; touch /secrets/x 2>/dev/null || grep -o 'secrets tmpfs ro' /proc/mounts"); err != nil ||
		!strings.HasPrefix(got, "first 640 2345\n") || !strings.HasSuffix(got, "secrets tmpfs ro\n") {
		t.Errorf("the volume has %q, %v", got, err)
	}
	p.mounted(t, server, "second", "mounts")
	if p.cluster != nil {
		p.stored(t, server)
	}
	poll.Within(t, soonPods, func() error {
		said := p.events(t, volumesSpace, "reason=FailedMount,involvedObject.name=waits")
		if !strings.Contains(said, `role nobody: login failed: invalid role name "nobody"`) {
			return errors.New("a pod that cannot log in has the events " + said)
		}
		return nil
	})
	p.kubectl(t, "delete", "pod", "-n", driverSpace, "--all")
	p.kubectl(t, "rollout", "status", "daemonset/csi-vault-csi-driver", "-n", driverSpace, "--timeout=60s")
	p.mounted(t, server, "third", "mounts")
	p.kubectl(t, "delete", "pod", "-n", volumesSpace, "--all", "--timeout=60s")
}

// mounted changes the secret, and waits until the pod's file has it.
func (p *pods) mounted(t *testing.T, server, word, name string) {
	t.Helper()
	p.vault(t, server, "kv", "put", "kv-volumes/app", "word="+word)
	began := time.Now()
	p.filesBecome(t, volumesSpace, name, word, "/secrets/word")
	t.Logf("the pod %s reads a change %v after it", name, time.Since(began).Round(time.Millisecond))
}
