//go:build charts

package main

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"sigs.k8s.io/yaml"
)

const k3sGuide = "../../docs/guides/k3s.md"

// helmChart has the fields of K3s' HelmChart and HelmChartConfig that the manifest and the guide use.
type helmChart struct {
	APIVersion, Kind string
	Metadata         struct{ Name, Namespace string }
	Spec             struct {
		TargetNamespace, FailurePolicy, ValuesContent string
		CreateNamespace                               bool
		ChartContent                                  []byte
	}
}

// readHelmChart returns one object of the manifest for K3s.
func readHelmChart(t *testing.T, dist, name string) helmChart {
	t.Helper()
	for document := range strings.SplitSeq(string(readFile(t, filepath.Join(dist, "strongroom-k3s.yaml"))), "\n---\n") {
		var object helmChart
		if err := yaml.UnmarshalStrict([]byte(document), &object); err != nil {
			t.Fatal(err)
		}
		if object.Metadata.Name != name {
			continue
		}
		if spec := object.Spec; object.Kind != "HelmChart" || object.Metadata.Namespace != "kube-system" ||
			spec.TargetNamespace != name || !spec.CreateNamespace || spec.FailurePolicy != "abort" {
			t.Errorf("unexpected object for %s:\n%.600s", name, document[strings.Index(document, "apiVersion"):])
		}
		return object
	}
	t.Fatalf("the manifest has no %s", name)
	return helmChart{}
}

// testK3s runs the Helm commands that K3s runs for the manifest. K3s itself is not installed.
func testK3s(t *testing.T, term terminal, dist string) {
	var config helmChart
	if err := yaml.UnmarshalStrict([]byte(codeBlock(t, k3sGuide, "kind: HelmChartConfig")), &config); err != nil {
		t.Fatal(err)
	}
	spec := readHelmChart(t, dist, "vault").Spec
	// K3s' definition defaults this field to reinstall, and it overrides the HelmChart's.
	if config.Spec.FailurePolicy != spec.FailurePolicy {
		t.Errorf("the guide's HelmChartConfig has failurePolicy %q, want %q", config.Spec.FailurePolicy, spec.FailurePolicy)
	}
	err := errors.Join(os.WriteFile(filepath.Join(term.dir, "vault.tgz"), spec.ChartContent, 0o600),
		os.WriteFile(filepath.Join(term.dir, "values.yaml"), []byte(spec.ValuesContent), 0o600),
		os.WriteFile(filepath.Join(term.dir, "config.yaml"), []byte(config.Spec.ValuesContent), 0o600))
	if err != nil {
		t.Fatal(err)
	}
	if out := term.run(t, "helm template vault vault.tgz -f values.yaml -f config.yaml"); !strings.Contains(out, "\n  replicas: 1\n") {
		t.Errorf("the guide's HelmChartConfig does not give one server:\n%s", out)
	}
	testFailedRelease(t, term)
	testPlacement(t, term)
}

const (
	releaseArguments = " vault vault.tgz --namespace vault --create-namespace --values values.yaml"
	getStatefulSet   = "kubectl get statefulset vault -n vault -o jsonpath="
)

// testFailedRelease follows the guide after a failed installation and a failed upgrade. Neither may replace the StatefulSet.
func testFailedRelease(t *testing.T, term terminal) {
	retry := codeBlock(t, k3sGuide, "status=failed")
	for line := range strings.Lines(retry) {
		if !strings.Contains(strings.ReplaceAll(k3sManifest, "NAME", "vault"), line) {
			t.Errorf("the manifest's comment lacks the guide's command %q", line)
		}
	}
	// K3s installs if Helm lists no release, upgrades a deployed one, and stops at a failed one.
	status := func() string {
		return term.run(t, "helm list --all -n vault -o yaml | sed -n 's/^  status: //p' | tr -d '\\n'")
	}
	for _, step := range []struct{ command, statusAfterRetry string }{{"install", ""}, {"upgrade", "deployed"}} {
		// The API server refuses the Service, and accepts the rest.
		term.run(t, "! helm "+step.command+releaseArguments+" --set server.service.type=NodePort,server.service.nodePort=1")
		if got := status(); got != "failed" {
			t.Fatalf("after a bad %s, the release is %q", step.command, got)
		}
		before := term.run(t, getStatefulSet+"{.metadata.uid}")
		term.run(t, "kubectl create job -n kube-system helm-install-vault --image=unused\n"+retry)
		if got := status(); got != step.statusAfterRetry {
			t.Fatalf("after a bad %s and the guide's commands, the release is %q, want %q", step.command, got, step.statusAfterRetry)
		}
		term.run(t, "helm "+step.command+releaseArguments)
		if got, after := status(), term.run(t, getStatefulSet+"{.metadata.uid}"); got != "deployed" || after != before {
			t.Errorf("after the second %s, the release is %q, and StatefulSet %s is now %s", step.command, got, before, after)
		}
	}
}

// testPlacement checks that each server needs its own node, unless servers already share one.
func testPlacement(t *testing.T, term terminal) {
	// The test creates the pods and claims, because no scheduler runs.
	const pod = `{apiVersion: v1, kind: Pod, metadata: {name: %s}, spec: {nodeName: %q, serviceAccountName: a, containers: [{name: c, image: unused}]}}`
	const claim = `{apiVersion: v1, kind: PersistentVolumeClaim, metadata: {name: %s, annotations: {volume.kubernetes.io/selected-node: %q}},
  spec: {accessModes: [ReadWriteOnce], resources: {requests: {storage: 1Gi}}}}`
	for i, test := range []struct {
		name, template string
		nodes          map[string]string
		want           string
	}{
		{"a new cluster", "", nil, "required"},
		{"one node, two servers waiting", pod, map[string]string{"vault-0": "a", "vault-1": "", "vault-2": "", "vault-agent-injector-1": "a"}, "required"},
		{"pods share a node", pod, map[string]string{"vault-0": "a", "vault-1": "b", "vault-2": "a"}, "preferred"},
		{"a volume on each node", claim, map[string]string{"data-vault-0": "a", "audit-vault-0": "a", "data-vault-1": "b"}, "required"},
		{"volumes share a node", claim, map[string]string{"data-vault-0": "a", "data-vault-1": "a"}, "preferred"},
	} {
		namespace := fmt.Sprint("placement-", i)
		objects := []string{"{apiVersion: v1, kind: Namespace, metadata: {name: " + namespace + "}}", "{apiVersion: v1, kind: ServiceAccount, metadata: {name: a}}"}
		for name, node := range test.nodes {
			objects = append(objects, fmt.Sprintf(test.template, name, node))
		}
		term.run(t, "kubectl create -n "+namespace+" -f - <<'EOF'\n---\n"+strings.Join(objects, "\n---\n")+"\nEOF")
		out := term.run(t, "helm template --dry-run=server"+releaseArguments+" -n "+namespace+" --show-only templates/server-statefulset.yaml | "+
			"kubectl create --dry-run=server -f - -o jsonpath={.spec.template.spec.affinity.podAntiAffinity}")
		const labels = `{"app.kubernetes.io/instance":"vault","app.kubernetes.io/name":"vault","component":"server"}`
		if !strings.HasPrefix(out, `{"`+test.want) || strings.Count(out, "DuringScheduling") != 1 || !strings.Contains(out, labels) {
			t.Errorf("%s: the anti-affinity is %s, want it %s", test.name, out, test.want)
		}
	}
}
