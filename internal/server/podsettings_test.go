package server

import (
	"context"
	"os"
	"path/filepath"
	"testing"

	"github.com/hashicorp/go-hclog"

	"github.com/strongroom/strongroom/internal/kube"
)

// testDesiredRevision changes the StatefulSet while the pod's volume still has the old values.
func testDesiredRevision(t *testing.T, client *kube.Client, annotate func(string)) {
	const old = `{"config":"1","pod":"1"}`
	p := &podSettings{namespace: "vault", name: "vault-2", configDir: t.TempDir(), client: client, logger: hclog.NewNullLogger()}
	p.started = parseRevision(old)
	if err := os.WriteFile(filepath.Join(p.configDir, "revision"), []byte(old), 0o600); err != nil {
		t.Fatal(err)
	}

	failing, cancel := context.WithCancel(t.Context())
	cancel()
	if got := p.check(failing); got.Text != "" {
		t.Errorf("a server without access to the API cannot restore: %+v", got)
	}

	for _, desired := range []string{`{"config":"2","pod":"1"}`, `{"config":"1","pod":"2"}`, `{"config":"1","pod":"2","trial":true}`, old} {
		annotate(desired)
		got := p.check(t.Context())
		mayRestore := got.Text == ""
		if mayRestore != (desired == old) || got.Restart || got.Trial != parseRevision(desired).Trial {
			t.Errorf("%s: %+v", desired, got)
		}
	}

	if got := p.check(failing); got.Text == "" {
		t.Error("an outage of the API lets the server restore")
	}
}
