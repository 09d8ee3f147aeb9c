//go:build charts

package charts

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	batchv1 "k8s.io/api/batch/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/strongroom/strongroom/test/helpers/cluster"
	"github.com/strongroom/strongroom/test/helpers/kubetest"
)

const (
	operatorSpace = string(operatorChart)
	upgradeJob    = operatorSpace + "-upgrade-crds"
	pkiDefinition = "vaultpkisecrets.secrets.hashicorp.com"
)

// installation runs helm and kubectl on a control plane, and the chart's Job in place of a node.
type installation struct {
	*testing.T
	cp      *kubetest.ControlPlane
	client  client.Client // for polling, where kubectl costs too much CPU time
	program string        // the operator
	binary  helmBinary
}

func (in installation) kubectl(args ...string) string {
	in.Helper()
	out, err := in.cp.Kubectl(in.Context(), append([]string{"--namespace", operatorSpace}, args...)...).CombinedOutput()
	if err != nil {
		in.Fatalf("kubectl %s: %v\n%s", strings.Join(args, " "), err, out)
	}
	return string(out)
}

// helm runs a command on the release, and reports whether it needed the Job.
func (in installation) helm(command string, args ...string) (ranJob bool) {
	in.Helper()
	done := make(chan error, 1)
	go func() {
		_, err := in.binary.run(in.T, append([]string{command, operatorSpace, "--kubeconfig", in.cp.Kubeconfig, "--namespace", operatorSpace}, args...)...)
		done <- err
	}()
	for {
		select {
		case err := <-done:
			if err != nil {
				in.Fatal(err)
			}
			return ranJob
		case <-time.After(200 * time.Millisecond):
			ranJob = ranJob || in.runJob()
		}
	}
}

// runJob runs the Job, if it exists, with its own arguments and rights.
func (in installation) runJob() bool {
	in.Helper()
	var job batchv1.Job
	err := in.client.Get(in.Context(), client.ObjectKey{Namespace: operatorSpace, Name: upgradeJob}, &job)
	if apierrors.IsNotFound(err) {
		return false
	}
	if err != nil {
		in.Fatal(err)
	}

	args := append(job.Spec.Template.Spec.Containers[0].Args, "--kubeconfig="+impersonate(in.T, in.cp, operatorSpace, upgradeJob))
	if out, err := exec.CommandContext(in.Context(), in.program, args...).CombinedOutput(); err != nil {
		in.Fatalf("the Job: %v\n%s", err, out)
	}
	in.kubectl("patch", "job", upgradeJob, "--subresource=status", "--type=merge", "-p", fmt.Sprintf(`{"status": {"succeeded": 1, "startTime": %[1]q, "completionTime": %[1]q,
		"conditions": [{"type": "SuccessCriteriaMet", "status": "True"}, {"type": "Complete", "status": "True"}]}}`, time.Now().UTC().Format(time.RFC3339)))
	return true
}

// narrow lets another field manager remove a field of ours, as the definitions of HashiCorp's operator do.
func (in installation) narrow() {
	in.Helper()
	in.kubectl("patch", "crd", pkiDefinition, "--type=json", "-p",
		`[{"op": "remove", "path": "/spec/versions/0/schema/openAPIV3Schema/properties/status/properties/targetResourceVersion"}]`)
}

// wantOurs checks that the cluster has every definition, and the field that narrow removes.
func (in installation) wantOurs(when string) {
	in.Helper()
	in.kubectl("get", "-f", "../../../config/crd")
	if !strings.Contains(in.kubectl("get", "crd", pkiDefinition, "-o", "json"), `"targetResourceVersion": {`) {
		in.Fatalf("%s the definitions lack our fields", when)
	}
}

// The life of the definitions under Helm 3 and Helm 4.
func TestOperatorDefinitionsUnderHelm(t *testing.T) {
	t.Parallel()
	bin, err := cluster.Build(t.Context(), os.Stderr)
	if err != nil {
		t.Fatal(err)
	}
	cp := kubetest.New(t)
	in := installation{T: t, cp: cp, client: adminClient(t, cp), program: filepath.Join(bin, "strongroom-operator")}
	in.kubectl("create", "namespace", operatorSpace)
	in.kubectl("create", "namespace", "longhorn-system")
	withEachHelm(t, func(t *testing.T, h helmBinary) {
		in.T, in.binary = t, h
		in.testDefinitions()

		in.helm("install", operatorChart.released(t))
		before := in.kubectl("get", "crd", pkiDefinition, "-o", "jsonpath={.metadata.uid}")
		in.helm("upgrade", operatorChart.dir(), "--reuse-values")
		in.wantOurs("after an upgrade from the release")
		in.helm("rollback", "1")
		in.helm("uninstall")
		if in.kubectl("get", "crd", pkiDefinition, "-o", "jsonpath={.metadata.uid}") != before {
			t.Error("the upgrade from the release replaced a definition")
		}
		in.kubectl("delete", "-f", "../../../config/crd")
	})
}

// testDefinitions starts and ends without definitions.
func (in installation) testDefinitions() {
	t := in.T
	withDefaults := []string{operatorChart.dir(), "--set", "defaultVaultConnection.enabled=true,defaultVaultConnection.address=http://vault:8200",
		"--set", "defaultAuthMethod.enabled=true,defaultAuthMethod.kubernetes.role=app"}
	uids := func(objects ...string) string {
		return in.kubectl(append([]string{"get", "-o", "jsonpath={.items[*].metadata.uid}"}, objects...)...)
	}

	if in.helm("install", withDefaults...) {
		t.Error("a new cluster waits for the Job")
	}
	in.wantOurs("after the first install")
	defaults := uids("vaultconnection/default", "vaultauth/default")
	in.narrow()
	in.helm("upgrade", withDefaults...)
	in.wantOurs("after an upgrade")
	if uids("vaultconnection/default", "vaultauth/default") != defaults {
		t.Error("the upgrade replaced the default VaultConnection or VaultAuth")
	}

	in.kubectl("create", "--namespace", "longhorn-system", "-f", "testdata/connection.yaml")
	kept := func() string { return uids("crd") + uids("vaultconnections", "--namespace", "longhorn-system") }
	before := kept()
	in.helm("rollback", "1")
	in.kubectl("get", "vaultconnection/default", "vaultauth/default")
	in.helm("uninstall")
	if kept() != before {
		t.Fatal("a rollback or an uninstall deleted a definition or a resource")
	}

	// HashiCorp's operator leaves narrower definitions, and none of VaultSecret.
	in.narrow()
	in.kubectl("delete", "crd", "vaultsecrets.secrets.hashicorp.com")
	in.helm("install", withDefaults...)
	in.wantOurs("after an install over other definitions")
	in.helm("uninstall")

	in.kubectl("delete", "-f", "../../../config/crd")
	in.helm("install", operatorChart.dir(), "--set", "watchNamespaces={longhorn-system}")
	in.wantOurs("with watchNamespaces")
	in.helm("uninstall")
	in.wantOurs("after the last uninstall")
	in.kubectl("delete", "-f", "../../../config/crd")
}

// Argo CD runs helm template with the cluster's API versions. It runs the Job before each sync, and deletes every hook
// before it creates it again, so a definition must never be one.
func TestOperatorDefinitionsUnderArgoCD(t *testing.T) {
	t.Parallel()
	all, err := filepath.Glob("../../../config/crd/*.yaml")
	if err != nil {
		t.Fatal(err)
	}
	const version = "--api-versions=secrets.hashicorp.com/v1beta1"
	for served, args := range [][]string{nil, {version, version + "/VaultPKISecret"}} {
		rendered, err := operatorChart.template(t, append(args, "--include-crds")...)
		if err != nil {
			t.Fatal(err)
		}
		definitions, job := 0, ""
		for _, o := range objects(t, rendered) {
			switch annotations := o.GetAnnotations(); o.GetKind() {
			case "Job":
				job = annotations["helm.sh/hook"]
			case "CustomResourceDefinition":
				definitions++
				if annotations["helm.sh/hook"] != "" || annotations["argocd.argoproj.io/sync-options"] != "Prune=false,Delete=false" {
					t.Errorf("Argo CD may delete %s: %v", o.GetName(), annotations)
				}
			}
		}
		if definitions != len(all) || job != "pre-install,pre-upgrade" {
			t.Errorf("with %d kinds served: %d definitions, and the Job runs at %q", served, definitions, job)
		}
	}
}
