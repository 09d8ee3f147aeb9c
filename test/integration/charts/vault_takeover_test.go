//go:build charts

package charts

import (
	"encoding/json"
	"strings"
	"testing"

	"github.com/strongroom/strongroom/test/helpers/conda"
	"github.com/strongroom/strongroom/test/helpers/kubetest"
)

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
