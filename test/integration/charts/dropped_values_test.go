//go:build integration

package charts

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/strongroom/strongroom/test/helpers/kubetest"
	"github.com/strongroom/strongroom/test/helpers/poll"
)

const (
	reuse       = "--reuse-values"
	keepValues  = "--reset-then-reuse-values"
	otherValue  = "--set=global.skipImageCheck=true"
	recommended = "--set=recommended=true"
)

// upgrader upgrades one release to the current chart.
type upgrader struct {
	release
	t     *testing.T
	chart chart
	flags []string // for every upgrade
}

func (u *upgrader) install(dir string, args ...string) {
	u.t.Helper()
	u.mustHelm(u.t, "install", with(args, dir, "--create-namespace", "--no-hooks", "--disable-openapi-validation")...)
}

func (u *upgrader) upgrade(args ...string) (string, error) {
	u.t.Helper()
	return u.helm(u.t, "upgrade", with(with(u.flags, args...), u.chart.dir(), "--no-hooks", "--disable-openapi-validation")...)
}

func (u *upgrader) applies(args ...string) {
	u.t.Helper()
	out, err := u.upgrade(args...)
	if err != nil {
		u.t.Fatal(err)
	}

	if _, notes, _ := strings.Cut(out, "\nNOTES:"); strings.Contains(notes, "operator init") {
		u.t.Errorf("the notes of an upgrade advise init:%s", notes)
	}
}

// allows leaves the release as it is.
func (u *upgrader) allows(args ...string) {
	u.t.Helper()
	u.applies(with(args, "--dry-run=server")...)
}

func (u *upgrader) refuses(loss string, args ...string) {
	u.t.Helper()
	u.refusesAll([]string{loss}, args...)
}

func (u *upgrader) refusesAll(losses []string, args ...string) {
	u.t.Helper()
	_, err := u.upgrade(args...)
	if err == nil {
		u.t.Fatalf("helm upgrade %q succeeded, want a refusal with %q", args, losses)
	}

	for _, want := range with(losses, keepValues, "confirmRevision=") {
		if !strings.Contains(helmMessage(err), want) {
			u.t.Errorf("the refusal lacks %q: %v", want, err)
		}
	}
}

// limitRights upgrades as a user who may get and patch only these resources, and Helm's own records.
func (u *upgrader) limitRights(resources string) {
	u.kubectl(u.t, "create", "role", "records", "--verb=get,list,create,update", "--resource=secrets")
	u.kubectl(u.t, "create", "role", "objects", "--verb=get,patch", "--resource="+resources)
	for _, role := range []string{"records", "objects"} {
		u.kubectl(u.t, "create", "rolebinding", role, "--role="+role, "--user=deployer")
	}

	poll.Until(u.t, "the roles apply", func() bool {
		return u.cp.Kubectl(u.t.Context(), "auth", "can-i", "patch", "serviceaccounts", "-n", u.name, "--as=deployer").Run() == nil
	})
	u.flags = []string{"--kube-as-user=deployer"}
}

// TestDangerousUpgradesAreRefused needs a real API server, because the charts compare the new values with the live objects.
func TestDangerousUpgradesAreRefused(t *testing.T) {
	t.Parallel()
	cp := kubetest.New(t)
	run := func(t *testing.T, h helmBinary, c chart, name string, test func(*upgrader)) {
		r := release{cp, "vault-" + name + h.major(t), h}
		test(&upgrader{release: r, t: t, chart: c})
		r.mustHelm(t, "uninstall", "--no-hooks")
	}

	// The versions differ in how they merge null and reused values.
	for _, scenario := range []struct {
		name  string
		chart chart
		test  func(*upgrader)
	}{
		{"recommended", vault, dropRecommended},
		{"failed", vault, reuseAfterFailure},
		{"operator", operatorChart, dropOperatorValues},
		{"trial", vault, upgradeToTrial},
	} {
		t.Run(scenario.name, func(t *testing.T) {
			t.Parallel()
			withEachHelm(t, func(t *testing.T, h helmBinary) { run(t, h, scenario.chart, scenario.name, scenario.test) })
		})
	}

	for name, test := range map[string]func(*upgrader){
		"quorum":   dropQuorum,
		"seals":    dropSeals,
		"blocks":   dropSealBlocks,
		"inputs":   dropSealInputs,
		"names":    dropNames,
		"rights":   upgradeWithFewRights,
		"external": upgradeWithoutServers,
		"subchart": addAsSubchart,
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			run(t, helmBinary(helm), vault, name, test)
		})
	}

	t.Run("takeover", func(t *testing.T) {
		t.Parallel()
		testTakeoverRefusals(t, cp)
	})
}

func dropRecommended(u *upgrader) {
	u.install(vault.released(u.t), recommended)
	u.refuses("drop recommended", otherValue)
	u.refuses("drop recommended", "--reset-values")
	u.allows(reuse, "--set=recommended=false")
	u.applies(reuse, "--set=server.ha.replicas=1")

	u.applies(keepValues, "--set=confirmRevision=3,server.restore=null") // install.md sets this null, and --reuse-values must accept it
	u.refuses("drop recommended", keepValues, "--set=recommended=null")
	if config := u.kubectl(u.t, "get", "configmap", "-o=yaml"); strings.Contains(config, "confirmRevision") {
		u.t.Error("the kit or a warning names confirmRevision")
	}

	u.kubectl(u.t, "delete", "statefulset", u.name)
	u.refuses("drop recommended", otherValue)
	u.applies(reuse)
	u.awaitGuard(u.t, true)
	u.applies("--set=recommended=false")
}

// releasedWithReusedDefaults returns the released chart with the defaults that --reuse-values carries over from a chart without confirmRevision.
func releasedWithReusedDefaults(t *testing.T) string {
	dir := vault.released(t)
	defaults := strings.Replace(read(t, filepath.Join(dir, "files", "defaults.yaml")), "confirmRevision: 0\n", "", 1)
	if err := os.WriteFile(filepath.Join(dir, "values.yaml"), []byte(defaults), 0o600); err != nil {
		t.Fatal(err)
	}
	return dir
}

// reuseAfterFailure: the failed upgrade changes the servers, but Helm reuses the revision before it.
func reuseAfterFailure(u *upgrader) {
	u.install(releasedWithReusedDefaults(u.t), "--set", raftValues)
	if _, err := u.upgrade(reuse, recommended, "--set=server.ha.replicas=5", "--wait", "--timeout=1s"); err == nil {
		u.t.Fatal("the servers became ready without nodes")
	}

	u.refuses("drop recommended", reuse)
	u.refuses("drop recommended", keepValues)
	u.refuses("5 servers to 3", reuse, recommended)
	u.applies(reuse, recommended, "--set=server.ha.replicas=5")
	u.applies(reuse, "--set=server.ha.replicas=3")

	u.awaitGuard(u.t, true)
	if _, err := u.helm(u.t, "rollback", "1", "--no-hooks"); err == nil || !strings.Contains(err.Error(), "remove recommended=true") {
		u.t.Fatalf("a rollback that drops the seal: %v", err)
	}
	u.liftGuard(u.t)
	u.mustHelm(u.t, "rollback", "1", "--no-hooks")
}

func dropOperatorValues(u *upgrader) {
	u.flags = []string{"--set=crds.install=false"}
	u.install(operatorChart.released(u.t), with(u.flags, recommended, "--set=fullnameOverride=own")...)
	u.refuses("recommended=false")
	u.allows("--set=recommended=false")

	u.applies(reuse, "--set=serverTLSSecret=a/b")
	u.refuses("drop serverTLSSecret=a/b", recommended)
	u.refuses("drop recommended", "--set=serverTLSSecret=a/b,fullnameOverride=own")
	u.applies(recommended, "--set=serverTLSSecret=")

	u.applies("--set=recommended=false,serverTLSSecret=vault/vault-tls")
	u.refuses("drop serverTLSSecret=vault/vault-tls", "--set=recommended=false")
	u.allows(recommended)
}

// upgradeToTrial checks that a trial can become production, but not the reverse.
func upgradeToTrial(u *upgrader) {
	u.mustHelm(u.t, "install", vault.dir(), "--create-namespace", "--set=server.trial=true")
	u.mustHelm(u.t, "upgrade", vault.dir(), reuse)
	if notes := u.mustHelm(u.t, "upgrade", vault.dir(), "--set=server.trial=false"); !strings.Contains(notes, "kubectl delete pod") {
		u.t.Errorf("with OnDelete, the notes must say how to replace the trial's pods:\n%s", notes)
	}

	_, err := u.helm(u.t, "upgrade", vault.dir(), "--set=server.trial=true")
	if err == nil || !strings.Contains(err.Error(), "may be production") {
		u.t.Errorf("an upgrade from production to a trial: %v", err)
	}
}

func dropQuorum(u *upgrader) {
	const ha, five = "--set=" + raftValues, "--set=server.ha.replicas=5"
	u.install(vault.released(u.t), ha, five, "--set=server.tls.enabled=true,server.tls.secretName=own,server.peerUnseal.enabled=true")
	u.refuses("certificate in the Secret own", ha, "--set=server.tls.enabled=true")
	u.refuses("one standalone server", five)
	u.refuses("development server", "--set=server.dev.enabled=true")
	u.refusesAll([]string{"5 servers to 3", "turn off TLS", "turn off peer unseal"}, ha)
	u.applies(ha, "--set=server.ha.replicas=0,server.tls.enabled=false,server.peerUnseal.enabled=false")

	u.refuses("from raft to file", otherValue)
	u.applies(otherValue, "--set=confirmRevision=3")
}

func dropSeals(u *upgrader) {
	const (
		static = `{"type":"static","secretName":"key","secretKeys":["current_key"],"config":{"current_key_id":"1"}}`
		shamir = `{"type":"shamir"}`
		kms    = `{"type":"awskms"}`
	)
	seals := func(list ...string) string { return "--set-json=server.seals=[" + strings.Join(list, ",") + "]" }

	u.install(vault.dir(), seals(static, shamir))
	u.refuses("remove the seal static", otherValue)
	u.refuses("remove the seal static", seals(kms))
	u.refuses("remove current_key", seals(`{"type":"static"}`, shamir))
	u.refuses("replace the key", recommended)
	u.allows(reuse, seals()) // the doctor's advice for a seal that was not approved
	u.allows(reuse, seals(), "--set=server.peerUnseal.enabled=true,"+raftValues)

	u.applies(reuse, seals(kms, `{"disabled":true,`+static[1:]))
	u.applies(reuse, seals(kms))
	u.refuses("remove the seal awskms", reuse, seals())
}

func dropSealBlocks(u *upgrader) {
	const config = "--set-literal=server.standalone.config="
	const transit = "seal transit {\n address = \"https://a/*}\" # disabled = true\n}"

	u.install(vault.dir(), config+transit)
	u.refuses("remove the seal transit", config+"/*\n"+transit+"\n*/")
	u.applies(config + `{"seal": [{"transit": [{"disabled": "true"}]}, {"awskms": {}}]}`)
	u.refuses("remove the seal awskms", otherValue)
	u.applies(config + `{"seal": {"awskms": {}}}`)
	u.applies("--set=server.extraEnvironmentVars.VAULT_SEAL_TYPE=awskms", config+`seal "transit" { disabled = "true" }`)
	u.refuses("remove the seal awskms", otherValue)
	u.applies(config + `seal "awskms" { disabled = "true" }`)
	u.applies(otherValue)
}

func dropSealInputs(u *upgrader) {
	u.install(vault.dir(), valuesFlags(u.t, `
global: {tlsDisable: false}
server:
  trial: true
  dataStorage: {enabled: false}
  volumes: [{name: own, persistentVolumeClaim: {claimName: own}}]
  volumeMounts: [{name: own, mountPath: /vault/data}]
  extraArgs: -config=/own.hcl
  extraEnvironmentVars: {OLD_KEY: a, UNUSED: b}
  extraSecretEnvironmentVars: [{envName: VAULT_TOKEN, secretName: a, secretKey: b}]
  extraVolumes: [{type: secret, name: key}, {type: secret, name: unused}]
  seals:
    - {type: transit}
    - {type: static, config: {current_key: "file:///vault/userconfig/key/a", previous_key: "env://OLD_KEY"}}`)...)

	u.refusesAll([]string{"end the trial", "turn off TLS", "-config file", "data volume own"}, "--set=server.dataStorage.enabled=false")
	u.refusesAll([]string{"variable VAULT_TOKEN", "variable OLD_KEY", "volume userconfig-key"}, keepValues,
		"--set-json=server.extraSecretEnvironmentVars=[],server.extraVolumes=[]", "--set=server.extraEnvironmentVars.OLD_KEY=null")
	u.applies(keepValues, "--set=server.extraEnvironmentVars.UNUSED=null", `--set-json=server.extraVolumes=[{"type":"secret","name":"key"}]`)
}

func dropNames(u *upgrader) {
	u.install(vault.dir(), "--set=fullnameOverride=own,global.enabled=false,server.enabled=true,server.standalone.enabled=true")
	u.refuses("start new servers", otherValue)
	u.refuses("replace the servers own", "--set=server.enabled=true")
	u.refuses("remove all servers", "--set=fullnameOverride=own,global.enabled=false")
	u.refuses("remove all servers", reuse, "--set=injector.enabled=true,injector.externalVaultAddr=https://vault.example.com")
	u.applies(reuse, "--set=server.enabled=false")
	u.applies(reuse, "--set=server.enabled=true")
}

func upgradeWithFewRights(u *upgrader) {
	u.install(vault.dir(), "--set=server.authDelegator.enabled=false,injector.enabled=false,server.seals[0].type=awskms")
	u.limitRights("statefulsets,configmaps,services,serviceaccounts")
	u.applies(reuse, "--set=server.logLevel=debug")
	u.refuses("remove the seal awskms", "--set=injector.enabled=false")
}

func upgradeWithoutServers(u *upgrader) {
	u.install(vault.dir(), "--set=server.authDelegator.enabled=false,injector.enabled=false,global.externalVaultAddr=https://vault.example.com")
	u.refuses("start new servers", otherValue)
	u.limitRights("serviceaccounts")
	u.applies(reuse, otherValue)
}

func addAsSubchart(u *upgrader) {
	parent := u.t.TempDir()
	if err := os.WriteFile(filepath.Join(parent, "Chart.yaml"), []byte("{apiVersion: v2, name: parent, version: 1.0.0}"), 0o600); err != nil {
		u.t.Fatal(err)
	}
	u.install(parent)

	if err := os.CopyFS(filepath.Join(parent, "charts", "vault"), os.DirFS(vault.dir())); err != nil {
		u.t.Fatal(err)
	}
	const advice = "--set vault.confirmRevision=2"
	if _, err := u.helm(u.t, "upgrade", parent); err == nil || !strings.Contains(helmMessage(err), advice) {
		u.t.Fatalf("want a refusal with %q, got: %v", advice, err)
	}
	u.mustHelm(u.t, "upgrade", with(strings.Fields(advice), parent, "--dry-run=server", "--disable-openapi-validation")...)
}
