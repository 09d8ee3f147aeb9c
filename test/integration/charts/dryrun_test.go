//go:build charts

package charts

import (
	"bytes"
	"cmp"
	"encoding/json"
	"path/filepath"
	"strings"
	"testing"

	"github.com/strongroom/strongroom/test/helpers/kubetest"
)

// TestDryRun gives every value set of every chart to a real API server. Each chart's namespace enforces Pod Security's restricted profile, and warns by it:
// what is rendered must be accepted, and without a warning, for those name pod templates that would be refused later, and fields that are deprecated or unknown.
func TestDryRun(t *testing.T) {
	t.Parallel()
	cp := kubetest.New(t)
	apply := func(t *testing.T, manifests string, args ...string) {
		t.Helper()
		cmd := cp.Kubectl(t.Context(), append([]string{"apply", "-f", "-"}, args...)...)
		var problems bytes.Buffer
		cmd.Stdin, cmd.Stderr = strings.NewReader(manifests), &problems
		if err := cmd.Run(); err != nil || problems.Len() > 0 {
			t.Errorf("the API server says: %v\n%s", err, problems.String())
		}
	}
	charts := []chart{"vault", "vault-secrets-operator"}
	// Namespaces csi and openshift are for sets that ask for more; the full set puts its dashboard in monitoring.
	given := foreignKinds() + namespace("openshift", "privileged") + namespace("csi", "privileged") + namespace("monitoring", "privileged")
	for _, c := range charts {
		given += namespace(string(c), "restricted")
		crds, err := filepath.Glob(filepath.Join(c.dir(), "files", "crds", "*.yaml"))
		if err != nil {
			t.Fatal(err)
		}
		for _, file := range crds {
			given += "\n---\n" + read(t, file)
		}
	}
	apply(t, given)
	if out, err := cp.Kubectl(t.Context(), "wait", "--for=condition=Established", "--timeout=60s", "crd", "--all").CombinedOutput(); err != nil {
		t.Fatalf("%v: %s", err, out)
	}
	var version struct{ GitVersion string }
	if out, err := cp.Kubectl(t.Context(), "get", "--raw", "/version").Output(); err != nil || json.Unmarshal(out, &version) != nil {
		t.Fatalf("the version of Kubernetes: %v: %s", err, out)
	}

	// The sets come before anything is installed. As parallel subtests, they would hold up the rest until all other tests have finished.
	t.Run("sets", func(t *testing.T) {
		for _, c := range charts {
			for _, set := range c.sets(t) {
				t.Run(string(c)+"/"+set, func(t *testing.T) {
					args := c.setArguments(set, version.GitVersion)
					rendered, err := c.template(t, args...)
					if err != nil {
						t.Fatal(err)
					}
					apply(t, rendered, "--dry-run=server", "--validate=strict")
				})
			}
		}
	})
	t.Run("server-side apply", func(t *testing.T) { testServerSideApply(t, cp, version.GitVersion) })
	t.Run("install", func(t *testing.T) {
		withEachHelm(t, func(t *testing.T, h helmBinary) { testVaultReleases(t, release{cp, "vault", h}) })
	})
	t.Run("server account", func(t *testing.T) { testServerAccount(t, cp, version.GitVersion) })
	t.Run("injector", func(t *testing.T) { testInjector(t, cp) })
}

// setArguments render a value set for the control plane of [TestDryRun].
func (c chart) setArguments(set, kubeVersion string) []string {
	args := []string{"--values", c.path(set, "values.yaml"), "--kube-version=" + kubeVersion}
	if set == "openshift" || set == "csi" { // OpenShift sets the security contexts itself, and CSI pods mount directories of the node
		args = append(args, "--namespace", set)
	}
	return args
}

// namespace is one with a level of Pod Security.
func namespace(name, level string) string {
	return `
---
apiVersion: v1
kind: Namespace
metadata:
  name: ` + name + `
  labels:
    pod-security.kubernetes.io/enforce: ` + level + `
    pod-security.kubernetes.io/warn: ` + level + `
`
}

const anyFields = "type: object, x-kubernetes-preserve-unknown-fields: true"

// httpRouteSchema has the Gateway API's defaults for the lists that the chart renders.
const httpRouteSchema = `{` + anyFields + `, properties: {spec: {` + anyFields + `, properties: {
        parentRefs: {type: array, items: {` + anyFields + `, properties: {
          group: {type: string, default: gateway.networking.k8s.io}, kind: {type: string, default: Gateway}}}},
        rules: {type: array, items: {` + anyFields + `, properties: {
          matches: {type: array, default: [{}], items: {` + anyFields + `, properties: {path: {type: object, default: {}, properties: {
            type: {type: string, default: PathPrefix}, value: {type: string, default: /}}}}}},
          backendRefs: {type: array, items: {` + anyFields + `, properties: {
            group: {type: string, default: ""}, kind: {type: string, default: Service}, weight: {type: integer, default: 1}}}}}}}}}}}`

// foreignKinds are definitions of the kinds that charts may render and Kubernetes does not have: only that they exist, with any fields.
func foreignKinds() string {
	schemas := map[string]string{"HTTPRoute": httpRouteSchema}
	var all strings.Builder
	for _, k := range []struct{ group, version, kind, plural string }{
		{"monitoring.coreos.com", "v1", "ServiceMonitor", "servicemonitors"},
		{"monitoring.coreos.com", "v1", "PrometheusRule", "prometheusrules"},
		{"cert-manager.io", "v1", "Certificate", "certificates"},
		{"cert-manager.io", "v1", "Issuer", "issuers"},
		{"gateway.networking.k8s.io", "v1", "HTTPRoute", "httproutes"},
		{"route.openshift.io", "v1", "Route", "routes"},
	} {
		all.WriteString(`
---
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  name: ` + k.plural + "." + k.group + `
  annotations:
    api-approved.kubernetes.io: unapproved, for a test
spec:
  group: ` + k.group + `
  scope: Namespaced
  names: {kind: ` + k.kind + `, plural: ` + k.plural + `, singular: ` + strings.ToLower(k.kind) + `}
  versions:
  - name: ` + k.version + `
    served: true
    storage: true
    schema:
      openAPIV3Schema: ` + cmp.Or(schemas[k.kind], "{"+anyFields+"}") + "\n")
	}
	return all.String()
}
