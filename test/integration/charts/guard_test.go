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

// guarded is a release with the admission policy. It applies the chart as Argo CD does: rendered without lookup, and continuing after a refusal.
type guarded struct {
	release
	t *testing.T
}

func (s guarded) sync(dir string, args ...string) (string, error) {
	s.t.Helper()
	rendered, err := run(s.t, with([]string{"template", s.name, dir, "--namespace", s.name, kubeVersion, "--no-hooks"}, args...)...)
	if err != nil {
		s.t.Fatal(err)
	}

	apply := s.cp.Kubectl(s.t.Context(), "apply", "--server-side", "--force-conflicts", "-f", "-")
	apply.Stdin = strings.NewReader(rendered)
	out, err := apply.CombinedOutput()
	return string(out), err
}

func (s guarded) applies(args ...string) {
	s.t.Helper()
	if out, err := s.sync(vault.dir(), args...); err != nil {
		s.t.Fatalf("sync %q: %v\n%s", args, err, out)
	}
}

// refuses requires that the StatefulSet and the ConfigMap are both refused.
func (s guarded) refuses(loss string, args ...string) {
	s.t.Helper()
	out, _ := s.sync(vault.dir(), args...)

	refusals := 0
	for line := range strings.Lines(out) {
		if strings.Contains(line, s.name+"-guard") && strings.Contains(line, loss) {
			refusals++
		}
	}
	if refusals != 2 {
		s.t.Fatalf("sync %q: %d objects were refused for %q, want 2:\n%s", args, refusals, loss, out)
	}
}

// guardRefuses reports whether the policy would refuse a kubectl command.
func (r release) guardRefuses(t *testing.T, args ...string) bool {
	out, _ := r.cp.Kubectl(t.Context(), with(args, "-n", r.name, "--dry-run=server")...).CombinedOutput()
	return strings.Contains(string(out), r.name+"-guard")
}

// awaitGuard waits until the API server has noticed that the policy is on or off.
func (r release) awaitGuard(t *testing.T, on bool) {
	t.Helper()
	poll.Until(t, "the API server has the policy's new state", func() bool {
		return r.guardRefuses(t, "annotate", "configmap", r.name+"-config", "--overwrite", "strongroom/protected=", "strongroom/removable=") == on
	})
}

// liftGuard is the owner's way to make a refused change.
func (r release) liftGuard(t *testing.T) {
	t.Helper()
	r.kubectl(t, "delete", "validatingadmissionpolicybinding", r.name+"-guard."+r.name)
	r.awaitGuard(t, false)
}

func TestGuardPolicy(t *testing.T) {
	t.Parallel()
	cp := kubetest.New(t)

	for name, test := range map[string]func(guarded){
		"typo":    guardRecommended,
		"scale":   guardServers,
		"trial":   guardTrial,
		"seals":   guardSeals,
		"bare":    guardWithoutAnnotations,
		"keyid":   guardKeyID,
		"off":     guardExplicitFalse,
		"stale":   guardStaleConfirmation,
		"orphan":  guardOrphanedServers,
		"undo":    guardRefusedRollback,
		"undoall": guardRefusedRollbackOfObjects,
		"tenant":  guardNamespaceAdmin,
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			s := guarded{release{cp, "vault-" + name, helmBinary(helm)}, t}
			s.kubectl(t, "create", "namespace", s.name)
			test(s)
		})
	}
}

func (s guarded) install(args ...string) {
	s.t.Helper()
	s.applies(args...)
	s.awaitGuard(s.t, true)
}

func guardRecommended(s guarded) {
	s.install(recommended)
	s.refuses("remove recommended=true", "--set=recomended=true")
	s.refuses("remove recommended=true", "--set=recommended=false,server.tls.enabled=true,"+raftValues)
	s.refuses("production into a trial", recommended, "--set=server.trial=true")
	s.applies(recommended, "--set=server.logLevel=debug")

	s.liftGuard(s.t)
	s.applies("--set=server.admissionPolicy=true," + raftValues)
	s.awaitGuard(s.t, true)
}

func guardServers(s guarded) {
	s.install(recommended, "--set=server.ha.replicas=5")
	s.refuses("server.ha.replicas", recommended, "--set=server.ha.replica=5")

	for command, want := range map[string]bool{
		"scale --replicas=7":               false,
		"scale --replicas=0":               false,
		"scale --replicas=3":               true,
		`patch -p {"spec":{"replicas":1}}`: true,
		`patch --type=json -p [{"op":"add","path":"/spec/template/spec/containers/0/args/-","value":"vault\u0020-trial"}]`: true,
	} {
		if got := s.guardRefuses(s.t, with(strings.Fields(command), "statefulset", s.name)...); got != want {
			s.t.Errorf("kubectl %s: refused is %v, want %v", command, got, want)
		}
	}

	s.kubectl(s.t, "rollout", "restart", "statefulset", s.name)
	for _, replicas := range []string{"3", "0", "3"} {
		s.applies(recommended, "--set=server.ha.replicas="+replicas)
	}
	s.kubectl(s.t, "scale", "statefulset", s.name, "--replicas=0")
	for command, want := range map[string]bool{
		"scale --replicas=1":               true,
		`patch -p {"spec":{"replicas":1}}`: true,
		"scale --replicas=3":               false,
	} {
		poll.Until(s.t, "the policy decides kubectl "+command+" from 0", func() bool {
			return s.guardRefuses(s.t, with(strings.Fields(command), "statefulset", s.name)...) == want
		})
	}
	s.applies(recommended)
}

func guardTrial(s guarded) {
	s.install(recommended, "--set=server.trial=true")
	s.refuses("server.trial=false", recommended)
	s.applies(recommended, "--set=server.trial=false")
	s.applies(recommended)
}

func guardSeals(s guarded) {
	const (
		static  = `{"type":"static","secretName":"key","secretKeys":["current_key"],"config":{"current_key_id":"1"}}`
		rotated = `{"type":"static","secretName":"key","secretKeys":["current_key","previous_key"],"config":{"current_key_id":"2","previous_key_id":"1"}}`
		transit = `{"type":"transit"}`
		token   = "--set=server.extraEnvironmentVars.VAULT_TOKEN=secret-token"
	)
	seals := func(list ...string) string {
		return `--set-json=server.seals=[` + strings.Join(list, ",") + `,{"type":"shamir"}]`
	}

	s.install(recommended, seals(static))
	s.refuses("file /vault/seals/static/current_key", recommended)
	s.applies(recommended, seals(static, transit), token)
	s.refuses("seal static", recommended, seals(transit), token)
	s.refuses("variable VAULT_TOKEN", recommended, seals(static, transit))

	s.applies(recommended, seals(rotated, transit), token)
	s.applies(recommended, seals(transit, `{"disabled":true,`+rotated[1:]), token)
	s.applies(recommended, seals(transit), token)
}

// A rollback can apply objects that lack the policy's annotations.
func guardWithoutAnnotations(s guarded) {
	bare := vault.released(s.t)
	const noAnnotations = `{{ define "vault.guard.annotations" }}{{ end }}`
	file := filepath.Join(bare, "templates", "_guard.tpl")
	templates := strings.Replace(read(s.t, file), `define "vault.guard.annotations"`, `define "unused"`, 1) + noAnnotations
	if err := os.WriteFile(file, []byte(templates), 0o600); err != nil {
		s.t.Fatal(err)
	}

	s.install(recommended)
	if out, _ := s.sync(bare); strings.Count(out, "denied request") != 2 {
		s.t.Errorf("a rollback without recommended=true:\n%s", out)
	}
	if out, err := s.sync(bare, recommended); err != nil {
		s.t.Errorf("the rollback: %s", out)
	}
}

func guardKeyID(s guarded) {
	const seals = `--set-json=server.seals=[{"type":"static","config":{"current_key_id":"2","current_key":"file:///vault/recovery/UNSEAL_KEY"}},{"type":"shamir"}]`
	s.install(recommended, seals)
	s.refuses("seal key ID 2", recommended)
}

func guardExplicitFalse(s guarded) {
	const base = "--set=server.admissionPolicy=true," + raftValues
	s.install(base, "--set=server.peerUnseal.enabled=true,server.tls.enabled=true")
	s.refuses("seal peer", base, "--set=server.tls.enabled=true")
	s.applies(base, "--set=server.peerUnseal.enabled=false,server.tls.enabled=true")
	s.refuses("TLS", base)
	s.applies(base, "--set=server.tls.enabled=false")
}

// helmApplies runs helm install or helm upgrade.
func (s guarded) helmApplies(command string, args ...string) {
	s.t.Helper()
	s.mustHelm(s.t, command, with([]string{vault.dir(), "--no-hooks"}, args...)...)
	s.awaitGuard(s.t, true)
}

func (s guarded) refusesRollback(revision, message string) {
	s.t.Helper()
	if _, err := s.helm(s.t, "rollback", revision, "--no-hooks"); err == nil || !strings.Contains(err.Error(), message) {
		s.t.Fatalf("the rollback to %s must be refused with %q: %v", revision, message, err)
	}
}

func guardStaleConfirmation(s guarded) {
	const five = "--set=server.ha.replicas=5"
	s.helmApplies("install", recommended, five)
	s.helmApplies("upgrade", recommended, "--set=confirmRevision=2")
	s.helmApplies("upgrade", recommended, five)
	s.refusesRollback("2", "remove servers")
}

func guardOrphanedServers(s guarded) {
	refusesTrial := func() {
		_, err := s.helm(s.t, "upgrade", vault.dir(), "--no-hooks", reuse, "--set=server.trial=true")
		if err == nil || !strings.Contains(err.Error(), "confirmRevision") {
			s.t.Fatalf("a trial on production's volumes: %v", err)
		}
	}

	s.helmApplies("install", recommended)
	refusesTrial()
	s.helmApplies("upgrade", reuse, "--set=server.trial=true,confirmRevision=2")

	s.kubectl(s.t, "delete", "statefulset", s.name)
	_, err := s.helm(s.t, "upgrade", vault.dir(), "--no-hooks", recommended)
	if err == nil || !strings.Contains(err.Error(), "server.trial=false") {
		s.t.Fatalf("production on a trial's volumes: %v", err)
	}
	s.helmApplies("upgrade", reuse, "--set=server.trial=false")

	s.kubectl(s.t, "delete", "statefulset", s.name)
	refusesTrial()
}

// upgradeWithValuesOf follows the refusal's advice, because Helm has applied all other objects.
func (s guarded) upgradeWithValuesOf(revision string) {
	s.t.Helper()
	values, err := s.binary.run(s.t, "get", "values", s.name, "--revision", revision, "-o=yaml", "--kubeconfig", s.cp.Kubeconfig, "--namespace", s.name)
	if err != nil {
		s.t.Fatal(err)
	}
	s.helmApplies("upgrade", valuesFlags(s.t, values)...)
}

func guardRefusedRollback(s guarded) {
	s.helmApplies("install", recommended, "--set=server.trial=true")
	s.helmApplies("upgrade", recommended, "--set=server.trial=false")
	s.refusesRollback("1", "helm get values --revision")

	s.upgradeWithValuesOf("2")
	if job := s.kubectl(s.t, "get", "cronjob,role", "-o=yaml"); strings.Contains(job, "-tls-trial") {
		s.t.Errorf("the job still renews the trial's certificate:\n%s", job)
	}
}

// guardRefusedRollbackOfObjects undoes a rollback to a revision that has fewer objects. Helm 3 cannot roll forward from that.
func guardRefusedRollbackOfObjects(s guarded) {
	s.mustHelm(s.t, "install", vault.dir(), "--set", raftValues)
	s.helmApplies("upgrade", recommended)
	s.refusesRollback("1", "remove recommended=true")

	s.upgradeWithValuesOf("2")
	if port := s.kubectl(s.t, "get", "service", s.name, "-o=jsonpath={.spec.ports[0].name}"); port != "https" {
		s.t.Errorf("the Service's port is named %s", port)
	}
}

func guardNamespaceAdmin(s guarded) {
	s.kubectl(s.t, "create", "rolebinding", "tenant", "--clusterrole=cluster-admin", "--user=tenant")
	flags := []string{"--kube-as-user=tenant", "--no-hooks", recommended,
		"--set=server.priorityClassName=mine,server.authDelegator.enabled=false,server.serviceAccount.serviceDiscovery.enabled=false"}

	s.mustHelm(s.t, "install", with([]string{vault.released(s.t)}, flags...)...)
	s.mustHelm(s.t, "upgrade", with([]string{vault.dir()}, flags...)...)
}

// Argo CD prunes before it applies, and stops only between waves.
func TestGuardSurvivesPruning(t *testing.T) {
	const options, wave = `.metadata.annotations.argocd\.argoproj\.io/sync-options`, `.metadata.annotations.argocd\.argoproj\.io/sync-wave`
	on, kept := []string{"recommended=true"}, map[string]string{options: "Prune=false"}

	testBehaviours(t, vault, []behaviour{
		{name: "the policy", set: on, file: "server-guard-policy.yaml", kind: "ValidatingAdmissionPolicy", want: kept},
		{name: "the binding", set: on, file: "server-guard-policy.yaml", kind: "ValidatingAdmissionPolicyBinding", want: kept},
		statefulSet("the servers", on, kept),
		{name: "the first wave, whatever the values", file: configFile, want: map[string]string{options: "Prune=false", wave: "-1"}},
		{name: "the pods' names", file: "server-headless-service.yaml", want: kept},
		{name: "the pods' account", file: "server-serviceaccount.yaml", want: kept},
		{
			name:   "the user's own options",
			values: "server: {statefulSet: {annotations: {argocd.argoproj.io/sync-options: Delete=false}}}",
			file:   "server-statefulset.yaml",
			want:   map[string]string{options: "Delete=false,Prune=false"},
		},
		{name: "no policy if it is off", set: with(on, "server.admissionPolicy=false"), file: "server-guard-policy.yaml", none: true},
		{name: "no policy before 1.30", set: on, args: []string{"--kube-version=1.29.0"}, file: "server-guard-policy.yaml", none: true},
	})
}
