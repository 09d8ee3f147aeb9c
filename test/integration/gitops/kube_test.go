//go:build charts

package gitops

import (
	"bytes"
	"encoding/json"
	"fmt"
	"os"
	"os/exec"
	"strings"
	"testing"

	"sigs.k8s.io/yaml"

	"github.com/strongroom/strongroom/test/helpers/kubetest"
)

// kube is a control plane, with Helm.
type kube struct {
	*kubetest.ControlPlane
	helm string
}

// output returns a command's standard output. The error has its standard error.
func output(cmd *exec.Cmd) (string, error) {
	var stderr bytes.Buffer
	cmd.Stderr = &stderr
	out, err := cmd.Output()
	if err != nil {
		return "", fmt.Errorf("%s: %w\n%s", cmd, err, &stderr)
	}
	return string(out), nil
}

func mustOutput(t *testing.T, cmd *exec.Cmd) string {
	t.Helper()
	out, err := output(cmd)
	if err != nil {
		t.Fatal(err)
	}
	return out
}

func (k kube) kubectl(t *testing.T, args ...string) string {
	t.Helper()
	return mustOutput(t, k.Kubectl(t.Context(), args...))
}

// applyCommand prepares a server-side apply as Argo CD does it, with strict validation.
func (k kube) applyCommand(t *testing.T, args ...string) *exec.Cmd {
	return k.Kubectl(t.Context(), append([]string{"apply", "--server-side", "--force-conflicts", "--validate=strict", "--field-manager=argocd-controller"}, args...)...)
}

func (k kube) apply(t *testing.T, manifests string) {
	t.Helper()
	cmd := k.applyCommand(t, "-f", "-")
	cmd.Stdin = strings.NewReader("---\n" + manifests)
	mustOutput(t, cmd)
}

// get decodes what kubectl get returns.
func (k kube) get(t *testing.T, into any, args ...string) {
	t.Helper()
	if err := json.Unmarshal([]byte(k.kubectl(t, append([]string{"get", "-o", "json"}, args...)...)), into); err != nil {
		t.Fatal(err)
	}
}

func (k kube) createNamespace(t *testing.T, name string) {
	t.Helper()
	k.apply(t, "{apiVersion: v1, kind: Namespace, metadata: {name: "+name+"}}")
}

func (k kube) waitForDefinitions(t *testing.T) {
	t.Helper()
	k.kubectl(t, "wait", "--for=condition=Established", "--timeout=3m", "crd", "--all")
}

// defineForeignKinds installs a definition for each entry of testdata/kinds.yaml.
func (k kube) defineForeignKinds(t *testing.T) {
	t.Helper()
	var kinds []struct {
		APIVersion, Kind, Plural string
		Spec                     any
	}
	if err := yaml.UnmarshalStrict([]byte(readFile(t, "testdata/kinds.yaml")), &kinds); err != nil {
		t.Fatal(err)
	}
	var definitions strings.Builder
	for _, kind := range kinds {
		group, version, _ := strings.Cut(kind.APIVersion, "/")
		schema, err := json.Marshal(schemaOf(map[string]any{"spec": kind.Spec}))
		if err != nil {
			t.Fatal(err)
		}
		fmt.Fprintf(&definitions, `{apiVersion: apiextensions.k8s.io/v1, kind: CustomResourceDefinition, metadata: {name: %[1]s.%[2]s},
  spec: {group: %[2]s, scope: Namespaced, names: {plural: %[1]s, kind: %[3]s},
    versions: [{name: %[4]s, served: true, storage: true, schema: {openAPIV3Schema: %[5]s}}]}}
---
`, kind.Plural, group, kind.Kind, version, schema)
	}
	k.apply(t, definitions.String())
	k.waitForDefinitions(t)
}

// schemaOf converts an outline, whose leaves are type names, to an OpenAPI schema.
func schemaOf(outline any) map[string]any {
	switch outline := outline.(type) {
	case map[string]any:
		properties := map[string]any{}
		for name, field := range outline {
			properties[name] = schemaOf(field)
		}
		return map[string]any{"type": "object", "properties": properties}
	case []any:
		return map[string]any{"type": "array", "items": schemaOf(outline[0])}
	}
	return map[string]any{"type": outline}
}

func readFile(t *testing.T, path string) string {
	t.Helper()
	content, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	return string(content)
}

func writeFile(t *testing.T, path, content string) string {
	t.Helper()
	if err := os.WriteFile(path, []byte(content), 0o600); err != nil {
		t.Fatal(err)
	}
	return path
}
