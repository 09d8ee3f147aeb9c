//go:build integration

package charts

import (
	"encoding/json"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"sigs.k8s.io/yaml"
)

const raftValues = "server.ha.enabled=true,server.ha.raft.enabled=true"

const configFile = "server-config-configmap.yaml"

// Paths of the pod and the server's container.
const (
	pod       = ".spec.template.spec"
	container = pod + ".containers[0]"
)

var (
	ha   = []string{"server.ha.enabled=true", `server.ha.config=storage "inmem" {}`} // without Raft
	raft = []string{"server.ha.enabled=true", "server.ha.raft.enabled=true"}
	dev  = []string{"server.dev.enabled=true"}
)

func with(base []string, more ...string) []string {
	return append(append([]string{}, base...), more...)
}

func statefulSet(name string, set []string, want map[string]string) behaviour {
	return behaviour{name: name, set: set, file: "server-statefulset.yaml", want: want}
}

// everything switches on what most values belong to.
const everything = `
server:
  ha: {enabled: true, raft: {enabled: true}}
  ingress: {enabled: true}
  httproute: {enabled: true}
  networkPolicy: {enabled: true}
  livenessProbe: {enabled: true}
  auditStorage: {enabled: true}
  service: {type: LoadBalancer, active: {type: NodePort}, standby: {type: NodePort}}
  serviceAccount: {createSecret: true}
  peerUnseal: {enabled: true}
  statefulSet: {annotations: {a: b}}
csi: {enabled: true, driver: {enabled: true}}
injector: {enabled: true}
ui: {enabled: true, serviceType: LoadBalancer}
serverTelemetry:
  serviceMonitor: {enabled: true}
  prometheusRules: {enabled: true, rules: [{alert: a}]}
`

// valuesFlags writes values files, and returns the flags that name them.
func valuesFlags(t *testing.T, files ...string) (flags []string) {
	t.Helper()
	dir := t.TempDir()
	for i, text := range files {
		file := filepath.Join(dir, fmt.Sprintf("%d.yaml", i))
		if err := os.WriteFile(file, []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
		flags = append(flags, "--values", file)
	}
	return flags
}

// renderValues returns the manifests, or the error: leaving out a value may be an error too.
func renderValues(t *testing.T, c chart, values map[string]any) string {
	text, err := json.Marshal(values)
	if err != nil {
		t.Fatal(err)
	}

	rendered, err := c.template(t, valuesFlags(t, string(text))...)
	if err != nil {
		_, message, _ := strings.Cut(err.Error(), "\n") // the command line names a temporary file
		return message
	}
	return rendered
}

type omitted struct{}

// withValue returns a copy of values that has value at path, or nothing if value is omitted{}.
func withValue(values map[string]any, path []string, value any) map[string]any {
	copied := map[string]any{}
	maps.Copy(copied, values)
	inner, exists := values[path[0]].(map[string]any)
	switch omit := value == (omitted{}); {
	case len(path) > 1 && (exists || !omit):
		copied[path[0]] = withValue(inner, path[1:], value)
	case !omit:
		copied[path[0]] = value
	case len(path) == 1:
		delete(copied, path[0])
	}
	return copied
}

func parseValues(t *testing.T, text string) (values map[string]any) {
	t.Helper()
	if err := yaml.UnmarshalStrict([]byte(text), &values); err != nil {
		t.Fatal(err)
	}
	return values
}
