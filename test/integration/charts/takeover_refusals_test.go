//go:build integration

package charts

import (
	"fmt"
	"strings"
	"testing"

	"github.com/strongroom/strongroom/test/helpers/kubetest"
)

// previousChart stands in for HashiCorp's chart.
const previousChart = "testdata/previous"

// installPrevious installs the stand-in with the values of a --set argument.
func installPrevious(t *testing.T, cp *kubetest.ControlPlane, name, values string) release {
	t.Helper()
	r := release{cp, name, helmBinary(helm)}
	r.mustHelm(t, "install", previousChart, "--create-namespace", "--set", values)
	return r
}

// TestChecksWithoutCluster renders as Argo CD does, where lookup finds nothing.
func TestChecksWithoutCluster(t *testing.T) {
	takeover := with(raft, "server.takeover=true", "injector.enabled=true")
	noClaim := []string{"server.ha.enabled=true", `server.ha.config=storage "raft" { path = "/vault/data" }`}
	refused := func(says string, set ...string) behaviour {
		return behaviour{name: says, set: set, file: "server-statefulset.yaml", fails: says}
	}
	testBehaviours(t, vault, []behaviour{
		refused("server.ha.enabled needs server.ha.raft.enabled=true", "server.ha.enabled=true"),
		refused(`Strongroom has no storage "consul"`, "server.ha.enabled=true", `server.ha.config=storage "consul" {}`),
		refused(`Strongroom has no seal "ocikms"`, `server.standalone.config=seal "ocikms" {}`),
		statefulSet("a cloud's seal", []string{`server.standalone.config=seal "awskms" {}`}, map[string]string{".spec.replicas": "1"}),
		statefulSet("a plugin's seal", []string{`server.standalone.config=plugin "kms" "ocikms" {}` + "\n" + `seal "ocikms" {}`}, map[string]string{".spec.replicas": "1"}),
		refused("Strongroom has no ha_storage", `server.standalone.config=ha_storage "raft" {}`),
		refused(`Strongroom has no seal "kmip"`, `server.standalone.config=seal "kmip" {}`),
		refused(`Strongroom has no seal "alicloudkms"`, "server.extraEnvironmentVars.VAULT_SEAL_TYPE=alicloudkms"),
		refused("stores data in /vault/data, which is lost when a pod is replaced", noClaim...),
		statefulSet("data without a volume, on request", with(noClaim, "server.dataStorage.enabled=false"), map[string]string{".spec.replicas": "3"}),
		statefulSet("data on the user's volume", with(noClaim, "server.volumeMounts[0].name=own,server.volumeMounts[0].mountPath=/vault/data"), map[string]string{".spec.replicas": "3"}),
		statefulSet("a seal in a comment", []string{`server.standalone.config=# seal "ocikms" {}` + "\n/*\nseal \"ocikms\" {}\n*/"}, map[string]string{".spec.replicas": "1"}),
		refused("Set injector.enabled=true to keep the injector", "server.takeover=true"),
		refused("Set server.updateStrategyType=OnDelete", with(takeover, "server.peerUnseal.enabled=true")...),
		refused("the liveness probe would restart the servers", with(takeover, "server.livenessProbe.enabled=true")...),
		refused("only the first server would start", with(takeover, "server.podManagementPolicy=OrderedReady")...),
		refused("vault-active would lose its load balancer", with(takeover, "server.service.type=LoadBalancer")...),
		statefulSet("a takeover that keeps its load balancers", with(takeover, "server.service.type=LoadBalancer", "server.service.active.type=LoadBalancer",
			"server.service.standby.enabled=false"), map[string]string{".spec.updateStrategy.type": "OnDelete"}),
	})
}

// testTakeoverRefusals checks each refusal, and that the upgrade is accepted with what the message advises.
func testTakeoverRefusals(t *testing.T, cp *kubetest.ControlPlane) {
	const keep, probe = "--reset-then-reuse-values", "Probe.path=/v1/sys/health?standbyok=true&sealedcode=204&uninitcode=204"
	const forget = "--set=ui.enabled=true"
	for i, c := range []struct{ values, flag, says, fix string }{
		{raftValues, "--reuse-values", "Use --reset-then-reuse-values instead of --reuse-values", ""},
		{raftValues, forget, "would change the storage from raft to file", ""},
		{raftValues + ",server.ha.replicas=5", "--set=" + raftValues, "would change the number of servers from 5 to 3", ""},
		{"global.tlsDisable=false", forget, "would change the protocol from https to http", ""},
		{"server.serviceAccount.name=mine", forget, "would change the service account from mine to", ""},
		{"server.uid=1000680000", forget, "would change the user ID from 1000680000 to 100", ""},
		{"server.dataStorage.mountPath=/data", forget, "would change the data directory from /data to /vault/data", ""},
		{"server.image.repository=mirror/vault", keep, "server.image.repository is still Vault's, mirror/vault", "server.image.repository=strongroom"},
		{"server.image.tag=1.21.4", keep, "server.image.tag is still Vault's version, 1.21.4", "server.image.tag=0.1.0"},
		{"server.updateStrategyType=RollingUpdate", keep, "Set server.updateStrategyType=OnDelete", "server.updateStrategyType=OnDelete"},
		{"server.livenessProbe.enabled=true", keep, "the liveness probe would restart the servers", "server.liveness" + probe},
		{raftValues + ",server.podManagementPolicy=OrderedReady", keep, "only the first server would start", "server.readiness" + probe},
		{raftValues + ",server.service.type=LoadBalancer", keep, "-active would lose its load balancer", "server.service.active.type=LoadBalancer,server.service.standby.type=ClusterIP"},
		{`server.standalone.config=seal "ocikms" {}`, keep, `Strongroom has no seal "ocikms"`, "server.standalone.config=null,confirmRevision=2"},
		{`server.standalone.config=seal "awskms" {}`, forget, "remove the seal awskms", ""},
		{"server.ha.enabled=true", keep, `Vault keeps its data in storage "consul"`, "none"},
	} {
		t.Run(c.says, func(t *testing.T) {
			t.Parallel()
			r := installPrevious(t, cp, fmt.Sprint("vault-refused-", i), c.values+",injector.enabled=false")
			if _, err := r.helm(t, "upgrade", vault.dir(), c.flag); err == nil || !strings.Contains(err.Error(), c.says) {
				t.Fatalf("helm should have refused, saying %q; it says: %v", c.says, err)
			}
			if c.fix != "none" {
				r.mustHelm(t, "upgrade", vault.dir(), keep, "--set", c.fix)
			}
		})
	}
}
