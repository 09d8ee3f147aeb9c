//go:build charts

package charts

import (
	"encoding/json"
	"strings"
	"testing"
)

// A waiting server restarts for a new configuration, and asks for a new pod only if it needs one.
func TestVaultRevision(t *testing.T) {
	t.Parallel()
	type release struct {
		Config, Pod string
		Trial       bool
		template    string
	}

	render := func(value string) (r release) {
		rendered, err := vault.template(t, "--set", "recommended=true", "--set", value)
		if err != nil {
			t.Fatal(err)
		}

		var mounted, annotated string
		for _, o := range objects(t, rendered) {
			if o.template == configFile {
				mounted = field(t, o, ".data.revision")
			} else if o.GetKind() == "StatefulSet" {
				annotated = o.GetAnnotations()["vault.hashicorp.com/settings-revision"]
				r.template = field(t, o, ".spec.template")
			}
		}

		if err := json.Unmarshal([]byte(mounted), &r); err != nil {
			t.Fatal(err)
		}
		if mounted != annotated || !strings.Contains(r.template, "VAULT_K8S_POD_CHECKSUM="+r.Pod+`\ncp `) {
			t.Errorf("%s: the ConfigMap, the StatefulSet and the pod disagree, so no server would restore", value)
		}
		return r
	}

	type effect struct{ config, pod, trial, rollout bool }
	before := render("server.ha.replicas=3")
	for value, want := range map[string]effect{
		"server.ha.replicas=1":                   {config: true},
		"server.restore.at=2026-01-02T03:04:05Z": {config: true, rollout: true},
		"server.restore.url=s3://backups/a.snap": {config: true, rollout: true},
		"server.nodeSelector.disk=ssd":           {rollout: true},
		"server.image.tag=other":                 {pod: true, rollout: true},
		"server.trial=true":                      {pod: true, trial: true, rollout: true},
	} {
		after := render(value)
		got := effect{after.Config != before.Config, after.Pod != before.Pod, after.Trial, after.template != before.template}
		if got != want {
			t.Errorf("%s: %+v, want %+v", value, got, want)
		}
	}
}
