//go:build pods

package e2e_test

import (
	"bytes"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/strongroom/strongroom/test/helpers/kubetest"
	"github.com/strongroom/strongroom/test/helpers/poll"
	"github.com/strongroom/strongroom/test/helpers/volume"
)

// reservedVolume binds a directory to the first server's claim.
const reservedVolume = `
apiVersion: v1
kind: PersistentVolume
metadata: {name: breakable}
spec:
  capacity: {storage: 10Gi}
  accessModes: [ReadWriteOnce]
  storageClassName: breakable
  hostPath: {path: %q}
  claimRef: {namespace: vault, name: data-vault-0}
`

// It has one server, because a successor would remove the active label itself.
func TestPodWithABrokenVolume(t *testing.T) {
	t.Parallel()
	if os.Getenv(foreignKubeconfig) != "" {
		t.Skip("it needs a node's disk")
	}

	dir := filepath.Join(t.TempDir(), "data")
	disk := volume.Mount(t, dir) // before the node copies the mounts
	t.Cleanup(disk.Unmount)
	defer disk.Thaw()
	if err := os.Chmod(dir, 0o777); err != nil {
		t.Fatal(err)
	}
	if err := os.Remove(filepath.Join(dir, "lost+found")); err != nil { // a hostPath ignores fsGroup
		t.Fatal(err)
	}

	p := newEmptyPods(t, func(t testing.TB, _ int) *kubetest.Cluster { return kubetest.NewCluster(t, 1) })
	p.restricted(t, "vault")
	p.pipe(t, fmt.Sprintf(reservedVolume, dir), "create", "-f", "-")
	p.helm(t, "install", "vault", "./charts/vault", "-n", "vault",
		"--set", "server.ha.enabled=true,server.ha.raft.enabled=true,server.ha.replicas=1,server.dataStorage.storageClass=breakable")
	p.awaitSealed(t, "vault-0")
	keepKeys(t, newGuide(t, p, nodesPath, nil), p.vault(t, "vault-0", "operator", "init"))
	for _, share := range p.shares[:3] {
		p.vault(t, "vault-0", "operator", "unseal", share)
	}
	p.awaitServing(t, true)

	disk.Freeze()
	p.wantVolumeAdvice(t, "kubectl describe pvc -n vault data-vault-0")
	p.awaitServing(t, false)
	p.wantCopyOfVolume(t)

	disk.Thaw()
	p.awaitServing(t, true)

	disk.Abort()
	p.wantVolumeAdvice(t, "kubectl delete pod -n vault vault-0")
	p.awaitServing(t, false)
	p.wantCopyOfVolume(t)
}

// awaitServing waits for both the active label and the readiness of vault-0.
func (p *pods) awaitServing(t *testing.T, want bool) {
	t.Helper()
	poll.Within(t, soonPods, func() error {
		if server := p.servers(t, "vault")["vault-0"]; server.active() != want || server.ready() != want {
			return fmt.Errorf("active is %v, and ready is %v", server.active(), server.ready())
		}
		return nil
	})
}

func (p *pods) wantVolumeAdvice(t *testing.T, command string) {
	t.Helper()
	report, err := p.inPod(t, "vault", "vault-0", "env", "VAULT_TOKEN="+p.root, "vault", "operator", "doctor")
	t.Log(report)
	if err == nil || !strings.Contains(report, command) {
		t.Fatalf("the doctor must fail, and advise %q", command)
	}
}

// wantCopyOfVolume runs the runbook's command.
func (p *pods) wantCopyOfVolume(t *testing.T) {
	t.Helper()
	commands := find("`kubectl (exec [^`]* tar [^`]*) > vault-0.tar`", readFile(t, nodesPath))
	if len(commands) != 1 {
		t.Fatalf("%s has the commands %q", nodesPath, commands)
	}

	archive, err := p.command(t.Context(), strings.Fields(commands[0])...).Output()
	if err != nil || !bytes.Contains(archive, []byte("raft/manifest")) {
		t.Fatalf("the archive has %d bytes: %v", len(archive), err)
	}
}
