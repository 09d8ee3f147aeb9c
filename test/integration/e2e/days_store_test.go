//go:build pods

package e2e_test

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"testing"

	"github.com/hashicorp/go-hclog"
	"google.golang.org/grpc"
	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	registration "k8s.io/kubelet/pkg/apis/pluginregistration/v1"
	"sigs.k8s.io/yaml"

	"github.com/strongroom/strongroom/internal/csi/driver"
	"github.com/strongroom/strongroom/internal/csi/socket"
	"github.com/strongroom/strongroom/test/helpers/kubetest"
	"github.com/strongroom/strongroom/test/helpers/poll"
)

// storeClass is a SecretProviderClass as people have it for Vault. The driver also makes a Secret of what it mounts.
const storeClass = `
apiVersion: secrets-store.csi.x-k8s.io/v1
kind: SecretProviderClass
metadata: {name: app, namespace: volumes}
spec:
  provider: vault
  secretObjects:
  - secretName: stored
    type: Opaque
    data:
    - objectName: word
      key: WORD
  parameters:
    vaultAddress: http://vault.vault:8200
    vaultKubernetesMountPath: volumes
    roleName: app
    objects: |
      - objectName: "word"
        secretPath: "kv-volumes/data/app"
        secretKey: "word"
`

// storeDriver installs the Secrets Store CSI driver by its own manifests, on every node.
func (p *pods) storeDriver(t *testing.T) {
	t.Helper()
	program, err := kubetest.BuildStoreDriver(t.Context(), os.Stderr)
	if err != nil {
		t.Fatal(err)
	}
	manifests, err := kubetest.StoreDriverManifests(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	var files []string
	for _, pattern := range []string{"csidriver.yaml", "rbac-*.yaml", "secrets-store.csi.*.yaml"} {
		found, _ := filepath.Glob(filepath.Join(manifests, pattern)) // the patterns are right
		files = append(files, found...)
	}
	for i, file := range files {
		files[i] = "--filename=" + file
	}
	p.kubectl(t, append([]string{"apply"}, files...)...)
	p.kubectl(t, "wait", "--for=condition=Established", "crd/secretproviderclasses.secrets-store.csi.x-k8s.io")
	p.pipe(t, p.storeDaemons(t, filepath.Join(manifests, "secrets-store-csi-driver.yaml"), program), "apply", "-f", "-")
	p.kubectl(t, "rollout", "status", "daemonset/csi-secrets-store", "-n", "kube-system", "--timeout=60s")
	for _, node := range p.cluster.Nodes {
		p.registers(t, node)
	}
}

// storeDaemons is the driver's own DaemonSet, with the program that was built for tests in the place of its image, and with quick rotation. Its other
// containers are there to register the driver, which [pods.registers] does, and to restart it when it hangs.
func (p *pods) storeDaemons(t *testing.T, manifest, program string) string {
	t.Helper()
	var set appsv1.DaemonSet
	if err := yaml.UnmarshalStrict([]byte(readFile(t, manifest)), &set); err != nil {
		t.Fatal(err)
	}
	pod := &set.Spec.Template.Spec
	pod.Containers = slices.DeleteFunc(pod.Containers, func(c corev1.Container) bool { return c.Name != "secrets-store" })
	if len(pod.Containers) != 1 {
		t.Fatalf("%s has no container secrets-store", manifest)
	}
	c := &pod.Containers[0]
	c.Image, c.LivenessProbe = "strongroom:"+p.version, nil
	c.SecurityContext.RunAsUser = new(int64) // root
	c.Command = []string{"sh", "-ec", `mkdir /tmp/bin; busybox --install -s /tmp/bin; PATH=/tmp/bin exec /program/secrets-store-csi-driver "$@"`, "sh"}
	c.Args = append(c.Args, "--enable-secret-rotation=true", "--rotation-poll-interval=1s")
	c.VolumeMounts = append(c.VolumeMounts, corev1.VolumeMount{Name: "program", MountPath: "/program"})
	pod.Volumes = append(pod.Volumes, corev1.Volume{Name: "program", HostPath: &corev1.HostPathVolumeSource{Path: program}})
	text, err := yaml.Marshal(set)
	if err != nil {
		t.Fatal(err)
	}
	return string(text)
}

// registers registers the driver with a node's kubelet until the test ends. After a reboot, the kubelet may ask before
// the driver runs. Kubernetes 1.34 then asks again only for a new socket, so the registrar restarts, as the real one does.
func (p *pods) registers(t *testing.T, node string) {
	t.Helper()
	kubelet, err := p.cluster.KubeletDir(node)
	if err != nil {
		t.Fatal(err)
	}
	ctx, cancel := context.WithCancel(context.Background())
	serve := func() error {
		ctx, restart := context.WithCancel(ctx)
		defer restart()
		registrar := &driver.Registrar{
			Name: "secrets-store.csi.k8s.io", Endpoint: "/var/lib/kubelet/plugins/csi-secrets-store/csi.sock", Logger: hclog.NewNullLogger(),
			Failed: func(err error) {
				fmt.Fprintln(t.Output(), node, err)
				restart()
			},
		}
		return socket.Serve(ctx, filepath.Join(kubelet, "plugins_registry", "store.sock"), func(s *grpc.Server) { registration.RegisterRegistrationServer(s, registrar) })
	}
	ended := make(chan error, 1)
	go func() {
		for {
			if err := serve(); err != nil || ctx.Err() != nil {
				ended <- err
				return
			}
		}
	}()
	t.Cleanup(func() {
		cancel()
		if err := <-ended; err != nil && !errors.Is(err, grpc.ErrServerStopped) {
			t.Errorf("register the driver on %s: %v", node, err)
		}
	})
}

// stored looks at what the driver made of the class: the file and the Secret follow a change.
func (p *pods) stored(t *testing.T, server string) {
	t.Helper()
	p.kubectl(t, "wait", "--for=condition=Ready", "pod/stores", "-n", volumesSpace, "--timeout=60s")
	p.mounted(t, server, "rotated", "stores")
	poll.Within(t, soonPods, func() error {
		if got := p.secret(t, volumesSpace, "stored"); len(got) != 1 || got["WORD"] != "rotated" {
			return fmt.Errorf("the Secret has %v", got)
		}
		return nil
	})
}
