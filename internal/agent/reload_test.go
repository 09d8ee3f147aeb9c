package agent

import (
	"context"
	"net/http"
	"os"
	"testing"
	"time"

	"github.com/hashicorp/go-hclog"

	"github.com/strongroom/strongroom/internal/agent/agenttest"
	"github.com/strongroom/strongroom/internal/agent/config"
	"github.com/strongroom/strongroom/test/helpers/poll"
)

// launch runs an agent in the current directory. In a reload, "before" is the agent being replaced. The HCL in "method" goes
// inside the method block, and the HCL in "rest" goes after the block. The returned function stops the agent as a reload would.
func launch(t *testing.T, server *agenttest.Server, before *Agent, method, rest string) (a *Agent, stop func()) {
	t.Helper()
	text := "auto_auth {\nmethod \"approle\" {\nconfig = { role_id_file_path = \"agent.hcl\" }\n" + method + "\n}\n" + rest
	if err := os.WriteFile("agent.hcl", []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
	c, _, err := config.Load([]string{"agent.hcl"}, nil)
	if err != nil {
		t.Fatal(err)
	}
	c.Server.Connections = server
	if a, err = newAgent(t.Context(), "agent", c, before, hclog.NewNullLogger()); err != nil {
		t.Fatal(err)
	}
	ctx, cancel := context.WithCancel(t.Context())
	done := make(chan error)
	go func() { done <- a.run(ctx) }()
	return a, func() {
		cancel()
		if err := <-done; err != nil {
			t.Error(err)
		}
	}
}

func exists(path string) func() bool {
	return func() bool { _, err := os.Stat(path); return err == nil }
}

// The token must not expire while a reload waits for a slow command.
func TestReloadKeepsTheLoginWorkingDuringACommand(t *testing.T) {
	t.Chdir(t.TempDir())
	server := &agenttest.Server{}
	a, stop := launch(t, server, &Agent{}, "", "}\n"+`template {
destination = "a"
contents = "{{ secret \"db/a\" }}"
command = "touch begun; until [ -e go ]; do sleep 0.05; done"
command_timeout = "2m"
}`)
	poll.Until(t, "the command", exists("begun"))
	stopped := make(chan struct{})
	go func() { stop(); close(stopped) }()
	time.Sleep(200 * time.Millisecond) // if this wait is too short, the test may miss a bug, but it cannot fail by mistake
	a.session.RecheckToken()
	poll.Until(t, "a check of the token", func() bool { _, _, checks := server.Counts(); return checks > 0 })
	if err := os.WriteFile("go", nil, 0o600); err != nil {
		t.Error(err)
	}
	<-stopped
}

// A wrapped token that has not reached its sink is delivered after a reload.
func TestReloadDeliversAWrappedToken(t *testing.T) {
	t.Chdir(t.TempDir())
	server := &agenttest.Server{Login: func() (int, any) { return http.StatusOK, `{"wrap_info":{"token":"wrapped"}}` }}
	const method, sink = `wrap_ttl = "5m"`, `sink "file" { config = { path = "late/token" } } }`
	first, stop := launch(t, server, &Agent{}, method, sink)
	poll.Until(t, "the login", func() bool { logins, _, _ := server.Counts(); return logins > 0 })
	stop()
	if err := os.Mkdir("late", 0o700); err != nil {
		t.Fatal(err)
	}
	_, stop = launch(t, server, first, method, sink)
	defer stop()
	poll.Until(t, "the token", exists("late/token"))
	if logins, _, _ := server.Counts(); logins != 1 {
		t.Errorf("%d logins, want 1", logins)
	}
}

func TestSinkInADirectoryThatATemplateCreates(t *testing.T) {
	t.Chdir(t.TempDir())
	_, stop := launch(t, &agenttest.Server{}, &Agent{}, "", `sink "file" { config = { path = "out/token" } } }
exit_after_auth = true
template { destination = "out/a", contents = "x" }`)
	defer stop()
	poll.Until(t, "the token", exists("out/token"))
}
