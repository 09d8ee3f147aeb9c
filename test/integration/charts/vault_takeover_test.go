//go:build integration

package charts

import (
	"encoding/json"
	"fmt"
	"strings"
	"testing"

	"github.com/strongroom/strongroom/test/helpers/conda"
	"github.com/strongroom/strongroom/test/helpers/kubetest"
)

// previousChart stands in for HashiCorp's chart.
const previousChart = "testdata/previous"

const raftValues = "server.ha.enabled=true,server.ha.raft.enabled=true"

// release is a Helm release in a namespace of the same name.
type release struct {
	cp     *kubetest.ControlPlane
	name   string
	binary helmBinary
}

func (r release) helm(t *testing.T, command string, args ...string) (string, error) {
	t.Helper()
	return r.binary.run(t, append([]string{command, r.name, "--kubeconfig", r.cp.Kubeconfig, "--namespace", r.name}, args...)...)
}

func (r release) mustHelm(t *testing.T, command string, args ...string) string {
	t.Helper()
	out, err := r.helm(t, command, args...)
	if err != nil {
		t.Fatal(err)
	}
	return out
}

// installPrevious installs the stand-in with the values of a --set argument.
func installPrevious(t *testing.T, cp *kubetest.ControlPlane, name, values string) release {
	t.Helper()
	r := release{cp, name, helmBinary(helm)}
	r.mustHelm(t, "install", previousChart, "--create-namespace", "--set", values)
	return r
}

// keptFields are the fields that clients, volumes and Raft peers depend on, by kind.
var keptFields = map[string][]string{
	"Service":             {".metadata.uid", ".spec.clusterIP", ".spec.type", ".spec.ports", ".spec.selector", ".spec.publishNotReadyAddresses"},
	"ServiceAccount":      {".metadata.uid"},
	"PodDisruptionBudget": {".spec"},
	"Deployment":          {".metadata.uid", ".spec.selector", ".spec.template.spec.serviceAccountName"},
	"StatefulSet": {
		".metadata.uid", ".spec.replicas", ".spec.updateStrategy", ".spec.volumeClaimTemplates", ".spec.persistentVolumeClaimRetentionPolicy",
		".spec.template.spec.serviceAccountName", ".spec.template.spec.securityContext['runAsUser','runAsGroup','fsGroup']",
		".spec.template.spec.containers[0].name", ".spec.template.spec.containers[0].ports",
		`.spec.template.spec.containers[0].volumeMounts[?(@.name=="data")]`, `.spec.template.spec.containers[0].volumeMounts[?(@.name=="audit")]`,
		`.spec.template.spec.containers[0].env[?(@.name=="VAULT_API_ADDR")]`, `.spec.template.spec.containers[0].env[?(@.name=="VAULT_CLUSTER_ADDR")]`,
		`.spec.template.spec.containers[0].env[?(@.name=="VAULT_RAFT_NODE_ID")]`,
	},
}

// fields returns the given fields of the release's objects, by kind, name and path.
func (r release) fields(t *testing.T, paths map[string][]string) map[string]string {
	t.Helper()
	out, err := r.cp.Kubectl(t.Context(), "get", "-n", r.name, "-o", "json", "service,serviceaccount,pdb,deployment,statefulset").Output()
	var list struct{ Items []map[string]any }
	if err != nil || json.Unmarshal(out, &list) != nil {
		t.Fatalf("list the release's objects: %v\n%s", err, out)
	}
	found := map[string]string{}
	for _, item := range list.Items {
		var o object
		if o.Object = item; o.GetName() == "default" { // Kubernetes creates it, at its own pace
			continue
		}
		for _, path := range paths[o.GetKind()] {
			found[o.GetKind()+"/"+o.GetName()+path] = field(t, o, path)
		}
	}
	return found
}

func (r release) checkFields(t *testing.T, when string, paths map[string][]string, want map[string]string) {
	t.Helper()
	got := r.fields(t, paths)
	for name, value := range want {
		if got[name] != value {
			t.Errorf("after %s, %s is %q, want %q", when, name, got[name], value)
		}
	}
}

// TestUpgradeFromHashiCorpChart upgrades and rolls back against a real API server, which rejects changes of immutable fields.
func TestUpgradeFromHashiCorpChart(t *testing.T) {
	t.Parallel()
	cp := kubetest.New(t)
	for name, values := range map[string]string{
		"vault":      raftValues,
		"standalone": "",
		"custom": raftValues + ",server.ha.replicas=5,server.ha.disruptionBudget.maxUnavailable=1,server.ha.raft.setNodeId=true,global.tlsDisable=false," +
			"server.uid=7,server.gid=8,server.serviceAccount.name=mine,server.service.type=NodePort,server.auditStorage.enabled=true,injector.enabled=false," +
			"server.dataStorage.mountPath=/data,server.dataStorage.storageClass=fast,server.dataStorage.labels.a=b,server.dataStorage.annotations.c=d",
	} {
		t.Run(name, func(t *testing.T) { testUpgradeAndRollback(t, installPrevious(t, cp, name, values)) })
	}
	t.Run("helm4", func(t *testing.T) {
		r := installPrevious(t, cp, "vault-by-helm3", raftValues)
		r.binary = helmBinary(conda.Helm4(t))
		testUpgradeAndRollback(t, r)
		r.name = "vault-by-helm4"
		r.mustHelm(t, "install", previousChart, "--create-namespace", "--set", raftValues)
		testUpgradeAndRollback(t, r)
	})
	t.Run("refusals", func(t *testing.T) { testTakeoverRefusals(t, cp) })
	t.Run("argo", func(t *testing.T) { testTakeoverWithoutHelm(t, release{cp, "vault-argo", helmBinary(helm)}) })
	t.Run("injector", func(t *testing.T) {
		r := installPrevious(t, cp, "vault-injector", "")
		const path = ".spec.strategy.rollingUpdate.maxUnavailable"
		paths, name := map[string][]string{"Deployment": {path}}, "Deployment/vault-injector-agent-injector"+path
		r.mustHelm(t, "upgrade", vault.dir())
		r.checkFields(t, "the upgrade", paths, map[string]string{name: "1"})
		r.mustHelm(t, "upgrade", vault.dir(), "--set", "injector.enabled=false")
		r.checkFields(t, "disabling it", paths, map[string]string{name: ""})
		// An injector that was never HashiCorp's goes with its value.
		r.mustHelm(t, "upgrade", vault.dir(), "--set", "injector.enabled=true")
		r.checkFields(t, "enabling it", paths, map[string]string{name: "25%"})
		r.mustHelm(t, "upgrade", vault.dir(), "--reset-values")
		r.checkFields(t, "resetting the values", paths, map[string]string{name: ""})
	})
}

func testUpgradeAndRollback(t *testing.T, r release) {
	pods := map[string][]string{"StatefulSet": {".spec.template"}, "Deployment": {".spec.template"}}
	kept, original := r.fields(t, keptFields), r.fields(t, pods)

	notes := r.mustHelm(t, "upgrade", vault.dir(), "--reset-then-reuse-values", "--set", "server.image.repository=example.com/strongroom")
	r.checkFields(t, "the upgrade", keptFields, kept)
	if !strings.Contains(notes, "vault operator import -in-place") || !strings.Contains(notes, "helm rollback "+r.name+" 1 ") || strings.Contains(notes, "operator init") {
		t.Errorf("the notes should describe the takeover, and not init:\n%s", notes)
	}
	for name, pod := range r.fields(t, pods) {
		if !strings.Contains(pod, `"image":"example.com/strongroom:`) || strings.Contains(pod, "hashicorp/") || strings.Contains(pod, `"agent-inject"`) {
			t.Errorf("%s should run Strongroom only: %s", name, pod)
		}
	}

	if notes := r.mustHelm(t, "upgrade", vault.dir()); strings.Contains(notes, "-in-place") {
		t.Errorf("a later upgrade is not a takeover:\n%s", notes)
	}
	r.checkFields(t, "a second upgrade", keptFields, kept)

	r.mustHelm(t, "rollback", "1")
	r.checkFields(t, "the rollback", keptFields, kept)
	r.checkFields(t, "the rollback", pods, original)
}

// testTakeoverWithoutHelm applies rendered manifests, as Argo CD does.
func testTakeoverWithoutHelm(t *testing.T, r release) {
	apply := func(chart string) {
		cmd := r.cp.Kubectl(t.Context(), "apply", "-n", r.name, "-f", "-")
		cmd.Stdin = strings.NewReader(namespace(r.name, "privileged") + r.mustHelm(t, "template", chart, "--skip-tests", "--set", raftValues+",injector.enabled=true,server.takeover=true"))
		if out, err := cmd.CombinedOutput(); err != nil {
			t.Fatalf("apply %s: %v\n%s", chart, err, out)
		}
	}
	apply(previousChart)
	kept := r.fields(t, keptFields)
	for _, chart := range []string{vault.dir(), previousChart} {
		apply(chart)
		r.checkFields(t, "applying "+chart, keptFields, kept)
	}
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
