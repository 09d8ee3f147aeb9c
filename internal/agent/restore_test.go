package agent_test

import (
	"bytes"
	"os"
	"strings"
	"testing"

	"github.com/strongroom/strongroom/internal/agent/remote"
	"github.com/strongroom/strongroom/test/helpers/poll"
)

// snapshot takes a snapshot, and returns a function that restores it.
func (w *testEnv) snapshot(t *testing.T) (restore func()) {
	t.Helper()
	var snapshot bytes.Buffer
	if err := w.root.Sys().RaftSnapshotWithContext(t.Context(), &snapshot); err != nil {
		t.Fatal(err)
	}
	return func() {
		t.Helper()
		if err := w.root.Sys().RaftSnapshotRestoreWithContext(t.Context(), &snapshot, false); err != nil {
			t.Fatal(err)
		}
		if _, err := w.Leader(t.Context()); err != nil {
			t.Fatal(err)
		}
	}
}

// TestRestore restores snapshots that are older than the agent's token.
func TestRestore(t *testing.T) {
	w := newTestEnv(t)
	t.Run("template", func(t *testing.T) { testTemplateAfterRestore(t, w) })
	t.Run("sink", func(t *testing.T) { testSinkAfterRestore(t, w) })
	t.Run("cached login", func(t *testing.T) { testCachedLoginAfterRestore(t, w) })
}

func testTemplateAfterRestore(t *testing.T, w *testEnv) {
	config := w.configure(t, "}"+appTemplate)
	restore := w.snapshot(t)
	a := start(t, "-log-level=debug", "-config="+config)
	awaitFile(t, w.path("out/app"), "ada:one")
	a.awaitLog(t, ": subscribed to events")
	w.put(t, "two")
	awaitFile(t, w.path("out/app"), "ada:two")
	restore()
	w.put(t, "three")
	awaitFile(t, w.path("out/app"), "ada:three")
	if strings.Contains(a.log.String(), "events are not available") {
		t.Error("the agent mistook its invalid token for a server without events")
	}
}

const sinkOnly = `
  sink "file" { config = { path = "DIR/token" } }
}
template_config { static_secret_render_interval = "1s" }
`

func testSinkAfterRestore(t *testing.T, w *testEnv) {
	config := w.configure(t, sinkOnly)
	restore := w.snapshot(t)
	start(t, "-config="+config)
	sinkIsValid := func() error {
		token, err := os.ReadFile(w.path("token"))
		if err == nil {
			_, err = w.root.Auth().Token().LookupWithContext(t.Context(), string(token))
		}
		return err
	}
	poll.Within(t, poll.Timeout, sinkIsValid)
	restore()
	poll.Within(t, poll.Timeout, sinkIsValid)
}

func testCachedLoginAfterRestore(t *testing.T, w *testEnv) {
	w.write(t, "sys/auth/userpass", map[string]any{"type": "userpass"})
	w.write(t, "auth/userpass/users/ada", map[string]any{"password": "correct horse", "token_policies": "app"})
	restore := w.snapshot(t)
	start(t, "-config="+w.configure(t, `}
cache {}
listener "unix" {
  address     = "DIR/socket"
  tls_disable = true
}`))
	client := w.proxyClient(t)
	login := func() {
		client.ClearToken()
		secret, err := client.Logical().Write("auth/userpass/login/ada", map[string]any{"password": "correct horse"})
		if err != nil {
			t.Fatal(err)
		}
		client.SetToken(secret.Auth.ClientToken)
	}
	login()
	restore()
	if _, err := client.Logical().Read("secret/data/app"); !remote.IsInvalidToken(err) {
		t.Fatalf("read with the lost token: %v", err)
	}
	login()
	if _, err := client.Logical().Read("secret/data/app"); err != nil {
		t.Errorf("read after a new login: %v", err)
	}
}

// A token without the default policy may not look itself up. That is no reason to replace it.
func TestDeniedTokenIsKept(t *testing.T) {
	w := newTestEnv(t)
	w.write(t, "auth/approle/role/app", map[string]any{"token_no_default_policy": true})
	a := start(t, "-config="+w.configure(t, "}"+strings.Replace(appTemplate, "secret/app", "secret/data/denied", 1)))
	poll.Until(t, "three denied reads", func() bool { return strings.Count(a.log.String(), "failed to read a secret") >= 3 })
	if n := strings.Count(a.log.String(), "logged in"); n != 1 {
		t.Errorf("%d logins, want 1", n)
	}
}
