package agent

import (
	"context"
	"crypto/rand"
	"fmt"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/hashicorp/go-hclog"

	"github.com/strongroom/strongroom/internal/agent/agenttest"
	"github.com/strongroom/strongroom/internal/agent/config"
	"github.com/strongroom/strongroom/test/helpers/poll"
)

// runAgainst runs an agent for agenttest.Duration with one template, optionally under a flood of events for the template's
// secret. It returns a directory with two files. "out" is the rendered file. Each run of the template's command appends a copy of
// "out" to "ran".
func runAgainst(t *testing.T, server *agenttest.Server, template string, flood bool) (dir string) {
	t.Helper()
	dir = t.TempDir()
	path := filepath.Join(dir, "agent.hcl")
	text := fmt.Sprintf(`vault { address = "http://127.0.0.1:1" }
auto_auth {
  method "approle" { config = { role_id_file_path = %q } }
}
template {
  contents    = %q
  destination = "%[3]s/out"
  command     = "(cat %[3]s/out; echo) >> %[3]s/ran"
}`, path, template, dir)
	if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
	c, _, err := config.Load([]string{path}, nil)
	if err != nil {
		t.Fatal(err)
	}
	c.Server.Connections = server
	ctx, cancel := context.WithTimeout(t.Context(), agenttest.Duration)
	defer cancel()
	a, err := newAgent(ctx, "agent", c, &Agent{}, hclog.NewNullLogger())
	if err != nil {
		t.Fatal(err)
	}
	go func() {
		for flood && ctx.Err() == nil {
			a.store.Wake("db/app")
			time.Sleep(20 * time.Millisecond)
		}
	}()
	if err := a.run(ctx); err != nil {
		t.Error(err)
	}
	a.store.Close()
	time.Sleep(time.Second) // let the flood stop
	return dir
}

func countLines(path string) int {
	text, _ := os.ReadFile(path)
	return strings.Count(string(text), "\n")
}

func TestAgentNeverLoops(t *testing.T) {
	for _, fault := range agenttest.Faults() {
		templates := map[string]string{"secret": `{{ with secret "db/app" }}{{ .Data }}{{ end }}`}
		if fault.Write {
			templates["secret"] = `{{ with secret "db/app" "a=b" }}{{ .Data }}{{ end }}`
		}
		if fault.Certificate {
			templates["pkiCert"] = `{{ with pkiCert "db/app" }}{{ .Cert }}{{ .Key }}{{ end }}`
		}
		for function, template := range templates {
			t.Run(fault.Name+"/"+function, func(t *testing.T) {
				synctest.Test(t, func(t *testing.T) {
					server := &agenttest.Server{Fault: fault}
					runAgainst(t, server, template, true)
					server.Check(t)
				})
			})
		}
	}
}

// The secret's value changes on every read. The agent reads the secret only once a second, and runs the template's command only
// twice a minute.
func TestAgentUnderAFloodOfChanges(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		server := &agenttest.Server{MaxSecrets: 630, Secret: func() (int, any) {
			return 200, `{"data":{"password":"` + rand.Text() + `"}}`
		}}
		dir := runAgainst(t, server, `{{ with secret "db/app" }}{{ .Data.password }}{{ end }}`, true)
		server.Check(t)
		if runs := countLines(dir + "/ran"); runs < 20 || runs > 32 {
			t.Errorf("the command ran %d times, want 20 to 32", runs)
		}
		out, _ := os.ReadFile(dir + "/out")
		if ran, _ := os.ReadFile(dir + "/ran"); !strings.HasSuffix(string(ran), "\n"+string(out)+"\n") {
			t.Errorf("the agent exited before its postponed command saw %q", out)
		}
	})
}

// A postponed command eventually runs, even if nothing else changes.
func TestPostponedCommandRuns(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		began := time.Now()
		server := &agenttest.Server{Secret: func() (int, any) {
			return 200, fmt.Sprintf(`{"data":{"password":"%d"}}`, min(time.Since(began)/time.Second, 100))
		}}
		dir := runAgainst(t, server, `{{ with secret "db/app" }}{{ .Data.password }}{{ end }}`, true)
		if ran, _ := os.ReadFile(dir + "/ran"); !strings.HasSuffix(string(ran), "\n100\n") {
			t.Errorf("the command saw %q, and not the last value, 100", ran)
		}
	})
}

// If the server does not support events, the agent polls a static role. If only the role's ttl has changed, the agent does not
// rewrite the file.
func TestStaticRoleWithoutEvents(t *testing.T) {
	for _, schedule := range []string{`"rotation_period":86400`, `"rotation_schedule":"0 0 * * *"`} {
		synctest.Test(t, func(t *testing.T) {
			began := time.Now()
			server := &agenttest.Server{Secret: func() (int, any) {
				password := "old"
				if time.Since(began) > time.Minute {
					password = "new"
				}
				return 200, fmt.Sprintf(`{"data":{"password":%q,"last_vault_rotation":"x","ttl":%d,%s}}`, password, 86400-int(time.Since(began).Seconds()), schedule)
			}}
			dir := runAgainst(t, server, `{{ with secret "db/app" }}{{ .Data }}{{ end }}`, false)
			if out, _ := os.ReadFile(dir + "/out"); !strings.Contains(string(out), "password:new") || countLines(dir+"/ran") != 2 {
				t.Errorf("the file has %q after %d runs of its command, want the new password after 2", out, countLines(dir+"/ran"))
			}
		})
	}
}

// If an env_template keeps changing, the exec process restarts at growing intervals. The final restart uses the latest value. This
// test runs in real time, because synctest's clock stands still while a goroutine waits for a process.
func TestProcessRestartsAreThrottled(t *testing.T) {
	seen := filepath.Join(t.TempDir(), "seen")
	s, err := newExecProcess(&config.Config{
		Exec: &config.Exec{Command: []string{"/bin/sh", "-c", "echo $A >> " + seen + "; exec sleep 1000"}, RestartSignal: "SIGTERM"},
		Env:  []config.Template{{Variable: "A"}},
	}, hclog.NewNullLogger())
	if err != nil {
		t.Fatal(err)
	}
	ctx, cancel := context.WithCancel(t.Context())
	done := make(chan struct{})
	go func() { defer close(done); _ = s.run(ctx) }()
	defer func() { cancel(); <-done }()
	began := time.Now()
	for i := 1; i <= 8; i++ {
		s.set("A", strconv.Itoa(i))
		poll.Until(t, fmt.Sprint("the process to get value ", i), func() bool { return countLines(seen) >= i })
	}
	if took := time.Since(began); took < 3*time.Second { // no delay for the first six starts, then 1s and 2s
		t.Errorf("8 starts took %s, want 3s or more", took)
	}
}
