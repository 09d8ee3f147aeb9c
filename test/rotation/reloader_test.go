//go:build release

package rotation_test

import (
	"fmt"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/strongroom/strongroom/test/helpers/poll"
	"github.com/strongroom/strongroom/test/helpers/thirdparty"
)

// TestWithReloader checks that neither controller undoes the other's restart, or responds to it with another.
func TestWithReloader(t *testing.T) {
	reloader := filepath.Join(thirdparty.Reloader(t), "Reloader")
	w := newWorld(t)
	w.put(t, "db", "first")
	w.kubectl(t, vaultSecret("db", "source: {kv: {path: secret/shop/db}}, restartPolicy: {auto: true}")+`---
apiVersion: apps/v1
kind: Deployment
metadata: {name: web, annotations: {reloader.stakater.com/auto: "true"}}
spec:
  selector: {matchLabels: {app: web}}
  template:
    metadata: {labels: {app: web}}
    spec: {containers: [{name: app, image: none, envFrom: [{secretRef: {name: db}}]}]}
`, "apply", "-f", "-")
	check(t, w.StartOperator())
	w.kubectl(t, "", "wait", "vaultsecret/db", "--for=condition=Ready", "--timeout=2m")

	cmd := exec.CommandContext(t.Context(), reloader)
	cmd.Env = []string{"KUBECONFIG=" + w.Plane.Kubeconfig, "KUBERNETES_NAMESPACE=shop"}
	process, err := w.Servers.Run("reloader", cmd)
	check(t, err)
	poll.Within(t, poll.Timeout, func() error {
		if log := process.Tail(); !strings.Contains(log, "Starting Controller") {
			return fmt.Errorf("the log of Reloader is:\n%s", log)
		}
		return nil
	})

	const rotations = 3
	const marks = `jsonpath={.spec.template.metadata.annotations} {.spec.template.spec.containers[0].env[*].value}`
	before := []string{"", ""}
	for i := range rotations {
		w.put(t, "db", fmt.Sprint("rotation ", i))
		poll.Within(t, poll.Timeout, func() error {
			now := strings.Fields(w.kubectl(t, "", "get", "deployment/web", "-o", marks))
			if len(now) != 2 || now[0] == before[0] || now[1] == before[1] {
				return fmt.Errorf("the controllers' marks were %q, and are %q", before, now)
			}
			before = now
			return nil
		})
	}

	got := w.kubectl(t, "", "get", "deployment/web", "-o", "jsonpath={.metadata.generation}")
	if want := 1 + 2*rotations; got != fmt.Sprint(want) {
		t.Errorf("the Deployment has generation %s, want %d", got, want)
	}
	process.Kill()
}
