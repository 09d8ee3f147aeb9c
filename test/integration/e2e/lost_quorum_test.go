//go:build pods

package e2e_test

import (
	"fmt"
	"os"
	"slices"
	"strings"
	"testing"

	"github.com/strongroom/strongroom/test/helpers/kubetest"
	"github.com/strongroom/strongroom/test/helpers/markdown"
	"github.com/strongroom/strongroom/test/helpers/poll"
	"github.com/strongroom/strongroom/test/helpers/s3test"
)

const nodesPath = "../../../docs/operations/nodes.md"

// TestLostQuorum loses two of three machines with their servers and etcd members, and follows the runbook.
func TestLostQuorum(t *testing.T) {
	t.Parallel()
	if os.Getenv(foreignKubeconfig) != "" {
		t.Skip("it destroys nodes")
	}
	var cluster kubetest.HACluster
	p := newEmptyPods(t, func(t testing.TB, nodes int) *kubetest.Cluster {
		cluster = kubetest.NewHACluster(t, nodes)
		return cluster.Cluster
	})
	g := newGuide(t, p, nodesPath, nil)
	p.restricted(t, "vault")
	p.helm(t, "install", "vault", "./charts/vault", "-n", "vault", "--set", "server.ha.enabled=true,server.ha.raft.enabled=true")
	p.awaitSealed(t, "vault-0")
	keepKeys(t, g, p.vault(t, "vault-0", "operator", "init"))
	p.unsealVoters(t, "vault-0", "vault-1", "vault-2")
	p.vault(t, "vault-0", "secrets", "enable", "-path=secret", "kv")
	p.vault(t, "vault-0", "kv", "put", "secret/before", "value=before")
	p.vault(t, "vault-0", "operator", "step-down") // so that the leader is among the lost servers

	loseTwoMachines(t, g, cluster)
	resetK3s(t, cluster)
	g.follow(t, "Recover the servers", []expectation{
		{prints: []string{`^pod "vault-0" deleted`}, before: awaitExec},
		{prints: []string{unsealedByThreeKeys}, before: func(t *testing.T, _ *guide) { p.awaitSealed(t, "vault-0") }},
		{prints: []string{`^persistentvolumeclaim "data-vault-2" deleted`, `(^node "node\d" deleted\n){2}`}, before: awaitActive},
	})
	poll.Within(t, soonPods, func() error { // the survivor serves before there are new machines
		if out, err := p.inPod(t, "vault", "vault-0", "env", "VAULT_TOKEN="+p.root, "VAULT_CLIENT_TIMEOUT=3s", "VAULT_ADDR=http://vault-active:8200",
			"vault", "kv", "put", "secret/after", "value=after"); err != nil {
			return fmt.Errorf("write through the Service: %w\n%s", err, out)
		}
		for _, name := range []string{"vault-1", "vault-2"} {
			if one := p.servers(t, "vault")[name]; one.Status.Phase != "Pending" || one.Spec.NodeName != "" {
				return fmt.Errorf("%s is not waiting for a node: %+v", name, one)
			}
		}
		return nil
	})

	// The cordon keeps the servers off the new nodes until those have the image.
	p.pipe(t, "{apiVersion: v1, kind: Node, metadata: {name: node4}, spec: {unschedulable: true}}", "create", "-f", "-")
	p.pipe(t, "{apiVersion: v1, kind: Node, metadata: {name: node5}, spec: {unschedulable: true}}", "create", "-f", "-")
	if err := p.cluster.AddNodes(t.Context(), 2); err != nil {
		t.Fatal(err)
	}
	p.imports(t, p.images, "strongroom")
	p.kubectl(t, "uncordon", "node4", "node5")
	p.unsealVoters(t, "vault-1", "vault-2")
	for _, name := range []string{"vault-0", "vault-1", "vault-2"} {
		for _, key := range []string{"before", "after"} {
			if got := strings.TrimSpace(p.vault(t, name, "kv", "get", "-field=value", "secret/"+key)); got != key {
				t.Errorf("secret/%s on %s is %q", key, name, got)
			}
		}
	}
	// The servers are as the production guide leaves them again, which saves starting another Kubernetes.
	t.Run("Doctor", func(t *testing.T) { testDoctor(t, p) })
}

// loseTwoMachines cuts the power of the nodes of vault-1 and vault-2, and kills two etcd members.
func loseTwoMachines(t *testing.T, g *guide, cluster kubetest.HACluster) {
	p := g.pods
	servers := p.servers(t, "vault")
	cluster.LoseEtcdQuorum()
	for i, name := range []string{"vault-1", "vault-2"} {
		node := servers[name].Spec.NodeName
		g.fill = append(g.fill, [2]string{fmt.Sprintf("<LOST_NODE_%d>", i+1), node})
		if err := p.cluster.StopNode(node); err != nil {
			t.Fatal(err)
		}
	}
	if out, err := p.command(t.Context(), "get", "namespace", "vault", "--request-timeout=2s").CombinedOutput(); err == nil {
		t.Fatalf("Kubernetes works without a quorum:\n%s", out)
	}
}

// resetK3s runs the equivalent of each K3s command on the page. Neither Debian nor conda-forge packages K3s.
func resetK3s(t *testing.T, cluster kubetest.HACluster) {
	equivalents := map[string]func() error{
		"sudo systemctl stop k3s":         func() error { cluster.StopControlPlane(); return nil },
		"sudo k3s server --cluster-reset": cluster.ResetEtcd,
		"sudo systemctl start k3s":        func() error { return cluster.StartControlPlane(t.Context()) },
	}
	blocks, err := markdown.Parse(readFile(t, nodesPath))
	if err != nil {
		t.Fatal(err)
	}
	for _, b := range slices.DeleteFunc(blocks, func(b *markdown.Block) bool { return b.Section != "Reset etcd on K3s" }) {
		for _, command := range markdown.Commands(b.Text) {
			run, ok := equivalents[command]
			if !ok {
				t.Fatalf("%s:%d: the test has no equivalent of %q", nodesPath, b.Line, command)
			}
			if err := run(); err != nil {
				t.Fatalf("%s: %v", command, err)
			}
			t.Logf("%s:%d: %s", nodesPath, b.Line, command)
		}
	}
}

// awaitExec waits until the restarted API server can run commands in vault-0.
func awaitExec(t *testing.T, g *guide) {
	poll.Within(t, soonPods, func() error {
		_, err := g.pods.inPod(t, "vault", "vault-0", "sh", "-c", ":")
		return err
	})
}

func awaitActive(t *testing.T, g *guide) {
	poll.Within(t, soonPods, func() error {
		if status, err := g.pods.inPod(t, "vault", "vault-0", "vault", "status"); len(find(`^HA Mode +(active)$`, status)) == 0 {
			return fmt.Errorf("vault-0 is not active: %v\n%s", err, status)
		}
		return nil
	})
}

// unsealVoters unseals servers, and waits until the cluster has three voters.
func (p *pods) unsealVoters(t *testing.T, names ...string) {
	t.Helper()
	for _, name := range names {
		p.awaitSealed(t, name)
		poll.Within(t, soonPods, func() error { // a new server accepts keys once it has found the cluster
			out, err := p.inPod(t, "vault", name, append([]string{"sh", "-ec", `for share; do vault operator unseal "$share"; done`, "sh"}, p.shares[:3]...)...)
			if err != nil {
				return fmt.Errorf("unseal %s: %w\n%s", name, err, out)
			}
			return nil
		})
	}
	poll.Within(t, soonPods, func() error {
		if peers := p.vault(t, "vault-0", "operator", "raft", "list-peers"); len(find(`^(vault-\d) .* true$`, peers)) != 3 {
			return fmt.Errorf("the cluster does not have three voters:\n%s", peers)
		}
		return nil
	})
	t.Log("the cluster has three voters")
}

// testDoctor types the fixes that the report prints, until it finds nothing. It needs three unsealed servers that were
// installed with the production guide's Helm values.
func testDoctor(t *testing.T, p *pods) {
	s3 := s3test.New(t)
	p.connectBucket(t, s3.Access)
	p.awaitBucket(t)
	g := newGuide(t, p, "the report", [][2]string{
		{"<RELEASE>", "vault"}, {"<CHART>", "./charts/vault"},
		{"<ENDPOINT>", bucketEndpoint}, {"<BUCKET>", s3.Bucket}, {"<ACCESS_KEY_ID>", s3.AccessKeyID}, {"<SECRET_ACCESS_KEY>", s3.SecretAccessKey},
	})
	g.answerKeyPrompts()
	p.vault(t, "vault-0", "write", "cubbyhole/doctor", "value=kept")

	for _, finding := range awaitFindings(t, p, "manual_unseal", "backup_missing", "audit_missing") {
		t.Log(finding.Message)
		typeFix(t, g, finding.Fix)
	}

	// The bucket's Service leads outside the cluster, which only the owner knows.
	p.vault(t, "vault-0", "write", "sys/storage/raft/snapshot-auto/config/offsite", "offsite_endpoint="+bucketEndpoint)
	awaitFindings(t, p)
	t.Log(p.vault(t, "vault-1", "operator", "doctor")) // fails unless the exit code is 0
	if !slices.ContainsFunc(s3.Keys(), func(key string) bool { return strings.HasSuffix(key, ".snap") }) {
		t.Errorf("the bucket has no snapshot: %q", s3.Keys())
	}

	before := p.servers(t, "vault")
	p.kubectl(t, "delete", "pod", "-n", "vault", "-l", "component=server", "--wait=false")
	for _, name := range serverPods {
		p.replaced(t, "vault", name, before[name].Metadata.UID)
	}
	awaitFindings(t, p)
	for _, name := range serverPods {
		if got := strings.TrimSpace(p.vault(t, name, "read", "-field=value", "cubbyhole/doctor")); got != "kept" {
			t.Errorf("after all pods were deleted, %s reads %q", name, got)
		}
	}
}
