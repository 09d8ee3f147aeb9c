//go:build charts

package charts

import (
	"maps"
	"strings"
	"testing"
)

// upgradedValues render both claims, the TLS jobs and a rolling StatefulSet.
const upgradedValues = raftValues + ",server.auditStorage.enabled=true,server.tls.enabled=true,server.peerUnseal.enabled=true"

// testVaultReleases runs on a control plane without nodes, so it leaves out hooks. Each subtest uninstalls its release.
func testVaultReleases(t *testing.T, r release) {
	t.Run("values", func(t *testing.T) { testVaultInstall(t, r) })
	t.Run("peer unseal", func(t *testing.T) { testUpdateStrategy(t, r) })
	t.Run("egress", func(t *testing.T) { testEgressUpgrade(t, r) })
	t.Run("scale", func(t *testing.T) { testScale(t, r) })

	t.Run("from the release", func(t *testing.T) {
		r.mustHelm(t, "install", vault.released(t), "--no-hooks", "--set", upgradedValues)
		kept := r.fields(t, keptFields)

		// An upgrade rolls, even if the release was installed with OnDelete. See testUpdateStrategy.
		upgraded := maps.Clone(kept)
		upgraded["StatefulSet/vault.spec.updateStrategy"] = `{"type":"RollingUpdate"}`
		r.mustHelm(t, "upgrade", vault.dir(), "--no-hooks", "--reuse-values")
		r.checkFields(t, "the upgrade", keptFields, upgraded)

		r.mustHelm(t, "rollback", "1")
		r.checkFields(t, "the rollback", keptFields, kept)
		r.mustHelm(t, "uninstall")
	})
}

// wantStatefulSet checks a field of the release's StatefulSet.
func (r release) wantStatefulSet(t *testing.T, when, path, want string) {
	t.Helper()
	if got := r.kubectl(t, "get", "statefulset", r.name, "-o", "jsonpath={"+path+"}"); got != want {
		t.Errorf("after %s, %s is %q, want %q", when, path, got, want)
	}
}

// testUpdateStrategy: --wait must not wait for servers that only a person can unseal, and upgrades must roll. test/integration/e2e runs it with pods.
func testUpdateStrategy(t *testing.T, r release) {
	const strategy = ".spec.updateStrategy.type"
	peers := []string{vault.dir(), "--set", raftValues + ",server.peerUnseal.enabled=true"}
	const initialize, seal = `server.initialize=initialize "a" {}`, `server.ha.raft.config=seal "static" {}`
	for values, want := range map[string]string{
		initialize: "OnDelete", initialize + "," + seal: "RollingUpdate", "server.updateStrategyType=RollingUpdate": "RollingUpdate",
	} {
		if out := r.mustHelm(t, "install", with(peers, "--dry-run=server", "--set", values)...); !strings.Contains(out, "updateStrategy:\n    type: "+want) {
			t.Errorf("an install with %s is not %s", values, want)
		}
	}
	if notes := r.mustHelm(t, "install", peers...); !strings.Contains(notes, "Unseal all servers before the first helm upgrade") {
		t.Errorf("the notes do not mention the first upgrade:\n%s", notes)
	}
	r.wantStatefulSet(t, "the install", strategy, "OnDelete")
	r.mustHelm(t, "upgrade", peers...)
	r.wantStatefulSet(t, "an upgrade", strategy, "RollingUpdate")
	r.mustHelm(t, "rollback", "1")
	r.wantStatefulSet(t, "a rollback to the install", strategy, "OnDelete")
	r.mustHelm(t, "uninstall")
}

// testScale checks what docs/operations/nodes.md says about scaling, and about the recovery from kubectl scale.
func testScale(t *testing.T, r release) {
	upgrade := func(want string, args ...string) {
		t.Helper()
		r.mustHelm(t, "upgrade", with([]string{vault.dir(), "--reuse-values"}, args...)...)
		r.wantStatefulSet(t, "helm upgrade "+strings.Join(args, " "), ".spec.replicas", want)
	}
	conflicts := func(args ...string) {
		t.Helper()
		if _, err := r.helm(t, "upgrade", with([]string{vault.dir(), "--reuse-values"}, args...)...); err == nil || !strings.Contains(err.Error(), `conflict with "kubectl"`) {
			t.Fatalf("helm upgrade %v after kubectl scale: %v", args, err)
		}
	}
	r.mustHelm(t, "install", vault.dir(), "--set", raftValues, "--set", "server.includeConfigAnnotation=true")
	pods := r.kubectl(t, "get", "statefulset", r.name, "-o", "jsonpath={.spec.template}")
	upgrade("5", "--set=server.ha.replicas=5")
	if got := r.kubectl(t, "get", "statefulset", r.name, "-o", "jsonpath={.spec.template}"); got != pods {
		t.Errorf("scaling changed the pod template, which starts a rolling update\nfrom %s\nto   %s", pods, got)
	}
	upgrade("5")
	upgrade("3", "--set=server.ha.replicas=3")

	r.kubectl(t, "scale", "statefulset", r.name, "--replicas=5")
	if r.binary.major(t) == "3" {
		upgrade("3") // silently
		r.kubectl(t, "scale", "statefulset", r.name, "--replicas=5")
		upgrade("5", "--set=server.ha.replicas=5")
	} else {
		conflicts()
		upgrade("5", "--set=server.ha.replicas=5")
		conflicts("--set=server.ha.replicas=7") // kubectl still shares the field
		upgrade("7", "--set=server.ha.replicas=7", "--force-conflicts")
	}
	upgrade("3", "--set=server.ha.replicas=3")
	r.mustHelm(t, "uninstall")
}

// testEgressUpgrade adds and removes egress rules. They apply only while the policy has the type Egress, which denies all traffic without rules.
func testEgressUpgrade(t *testing.T, r release) {
	const policy = "server.networkPolicy.enabled=true"
	r.mustHelm(t, "install", vault.dir(), "--set", policy)
	for _, step := range []struct{ set, want string }{
		{policy + ",server.networkPolicy.egress[0].to[0].ipBlock.cidr=10.0.0.0/24", "Ingress Egress"},
		{policy, "Ingress"},
	} {
		r.mustHelm(t, "upgrade", vault.dir(), "--set", step.set)
		if got := r.kubectl(t, "get", "networkpolicy/vault", "-o=jsonpath={.spec.policyTypes[*]}"); got != step.want {
			t.Errorf("with %s, the policy types are %q, want %q", step.set, got, step.want)
		}
	}
	r.mustHelm(t, "uninstall")
}

// testVaultInstall installs the chart as the guide does, and upgrades the release to other values: nothing may change that Kubernetes lets nobody change.
func testVaultInstall(t *testing.T, r release) {
	release := func(command string, args ...string) (string, error) {
		return r.helm(t, command, with([]string{vault.dir()}, args...)...)
	}

	_, err := release("install", "--dry-run=server", "--set", "server.ha.enabled=true")
	if err == nil || !strings.Contains(err.Error(), "server.ha.enabled needs server.ha.raft.enabled=true") {
		t.Errorf("ha without raft was not refused by its reason: %v", err)
	}
	if _, err := release("install", "--dry-run=server", "--set", "server.ha.enabled=true", "--set", `server.ha.config=storage "raft" { path = "/d" }`); err != nil {
		t.Errorf("ha with a configuration of the user's: %v", err)
	}
	for seals, says := range map[string]string{
		`[{"type":"tpm"},{"type":"shamir"}]`: "the TPM unseals the server. Unseal each of the other servers once with three of the keys",
		`[{"type":"tpm"},{"type":"awskms"}]`: "The servers then unseal themselves.",
	} {
		notes, err := release("install", "--dry-run=server", "--set", "server.ha.enabled=true,server.ha.raft.enabled=true,server.tpm.privileged=true", "--set-json", "server.seals="+seals)
		if err != nil || !strings.Contains(notes, says) || strings.Contains(notes, "Then unseal each server") {
			t.Errorf("with %s, the notes should say %q: %v\n%s", seals, says, err, notes)
		}
	}

	notes, err := release("install", "--set", "server.ha.enabled=true", "--set", "server.ha.raft.enabled=true", "--set", "ui.serviceNodePort=30123", "--set", "global.psp.enable=true")
	if err != nil {
		t.Fatal(err)
	}
	for _, says := range []string{"STATUS: deployed", "ui.serviceNodePort: ignored, because ui.serviceType is not NodePort", "global.psp.enable: ignored", "The agent injector is off", "kubectl exec -it -n vault vault-0 -- vault operator init", "kubectl exec -it -n vault vault-0 -- vault operator unseal"} {
		if !strings.Contains(notes, says) {
			t.Errorf("the notes do not say %q:\n%s", says, notes)
		}
	}
	if out, err := r.cp.Kubectl(t.Context(), "get", "-n", "vault",
		"statefulset/vault", "service/vault", "service/vault-internal", "service/vault-active", "service/vault-standby", "configmap/vault-config", "configmap/vault-chart-warnings",
		"serviceaccount/vault", "role/vault-discovery-role", "poddisruptionbudget/vault", "clusterrolebinding/vault-server-binding").CombinedOutput(); err != nil {
		t.Errorf("%s", out)
	}
	const turnOff = "server: {ha: {replicas: 3}, peerUnseal: {enabled: false}, tls: {enabled: false}}"
	base := valuesFlags(t, turnOff)
	for _, set := range []string{"peer-unseal", "tls-generated", "tls-cert-manager", "walkthrough"} {
		if _, err := release("upgrade", with(base, "--no-hooks", "--values", vault.path(set, "values.yaml"))...); err != nil {
			t.Errorf("from the guide's values to those of %s: %v", set, err)
		}
	}
	r.mustHelm(t, "rollback", "1")
	r.mustHelm(t, "uninstall")
	if left := r.kubectl(t, "get", "statefulset,service,cronjob,pdb,role", "-o", "name"); left != "" {
		t.Errorf("the uninstall left %s", left)
	}
}
