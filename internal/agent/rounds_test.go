package agent

import (
	"context"
	"fmt"
	"net/http"
	"os"
	"path"
	"path/filepath"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/hashicorp/go-hclog"

	"github.com/strongroom/strongroom/internal/agent/agenttest"
	"github.com/strongroom/strongroom/internal/agent/config"
)

// scriptedServer responds to a read of db/NAME by calling its data function. The server counts the reads of each name.
type scriptedServer struct {
	data func(name string, elapsed time.Duration) string // returns JSON, or "" if the secret does not exist

	began time.Time
	mu    sync.Mutex
	reads map[string]int
}

func (s *scriptedServer) RoundTrip(r *http.Request) (*http.Response, error) {
	return (&agenttest.Server{Secret: func() (int, any) {
		name := path.Base(r.URL.Path)
		s.mu.Lock()
		s.reads[name]++
		s.mu.Unlock()
		if data := s.data(name, time.Since(s.began)); data != "" {
			return http.StatusOK, `{"data":` + data + `}`
		}
		return http.StatusNotFound, `{"errors":[]}`
	}}).RoundTrip(r)
}

// run runs an agent for ten minutes with extra configuration, and calls during(agent) meanwhile. It returns the content of the
// file "ran" in the test's directory.
func (s *scriptedServer) run(t *testing.T, more string, during func(*Agent)) string {
	t.Helper()
	s.began, s.reads = time.Now(), map[string]int{}
	dir := t.TempDir()
	file := filepath.Join(dir, "agent.hcl")
	text := `auto_auth { method "approle" { config = { role_id_file_path = "DIR/agent.hcl" } } }` + "\n" + more
	if err := os.WriteFile(file, []byte(strings.ReplaceAll(text, "DIR", dir)), 0o600); err != nil {
		t.Fatal(err)
	}
	c, _, err := config.Load([]string{file}, nil)
	if err != nil {
		t.Fatal(err)
	}
	c.Server.Connections = s
	ctx, cancel := context.WithTimeout(t.Context(), agenttest.Duration)
	defer cancel()
	a, err := newAgent(ctx, "agent", c, &Agent{}, hclog.NewNullLogger())
	if err != nil {
		t.Fatal(err)
	}
	go during(a)
	if err := a.run(ctx); err != nil {
		t.Errorf("the agent exited: %v", err)
	}
	cancel()
	a.store.Close()
	ran, _ := os.ReadFile(filepath.Join(dir, "ran"))
	return string(ran)
}

func templateBlock(name, contents, command string) string {
	return fmt.Sprintf("template {\ndestination = \"DIR/%s\"\ncontents = %q\ncommand = %q\n}\n", name, contents, command)
}

// A certificate and its key are stored as separate secrets. The server returns the key two seconds after the certificate.
func TestCommandWaitsForReadsInFlight(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		server := &scriptedServer{data: func(name string, elapsed time.Duration) string {
			time.Sleep(time.Millisecond) // fake time passes only once both reads have started
			if name == "key" {
				time.Sleep(2 * time.Second)
			}
			return fmt.Sprintf(`{"v":%d}`, min(elapsed/time.Minute, 1))
		}}
		const command = "cat DIR/cert DIR/key >> DIR/ran; echo >> DIR/ran"
		ran := server.run(t, `template_config { static_secret_render_interval = "1h" }`+"\n"+
			templateBlock("cert", `{{ (secret "db/cert").Data.v }}`, command)+templateBlock("key", `{{ (secret "db/key").Data.v }}`, command),
			func(a *Agent) {
				time.Sleep(time.Minute)
				a.store.Wake("")
			})
		if want := "00\n11\n"; ran != want {
			t.Errorf("the command saw %q, want %q", ran, want)
		}
	})
}

// A template ranges over a list of secrets, and one of them is deleted. Reading that secret fails while the agent's cached list
// still includes it.
func TestDeletedSecretLeavesAList(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		server := &scriptedServer{data: func(name string, elapsed time.Duration) string {
			deleted := elapsed >= time.Minute
			switch {
			case name == "db" && deleted:
				return `{"keys":["a"]}`
			case name == "db":
				return `{"keys":["a","b"]}`
			case name == "b" && deleted:
				return ""
			}
			return `{"v":"` + name + `"}`
		}}
		ran := server.run(t, "vault { retry { num_retries = -1 } }\ntemplate_config {\nexit_on_retry_failure = true\nstatic_secret_render_interval = \"1h\"\n}\n"+
			templateBlock("all", `{{ range secrets "db" }}{{ with secret (print "db/" .) }}{{ .Data.v }}{{ end }}{{ end }};`, "cat DIR/all >> DIR/ran"),
			func(a *Agent) {
				time.Sleep(time.Minute)
				a.store.Wake("db/b")
			})
		// Wake schedules rereads of both the list and the secret. If the list's reread finishes first, the secret's is skipped.
		if ran != "ab;a;" || server.reads["b"] > 2 {
			t.Errorf("the command saw %q after %d reads of the deleted secret, want \"ab;a;\" after at most 2", ran, server.reads["b"])
		}
	})
}

// If a template function modifies a secret's data, other templates still see the original data.
func TestTemplatesDoNotShareData(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		server := &scriptedServer{data: func(string, time.Duration) string { return `{"v":"original"}` }}
		ran := server.run(t, templateBlock("a", `{{ with secret "db/a" }}{{ sprig_set .Data "v" "changed" }}{{ end }}`, "")+
			templateBlock("b", `{{ (secret "db/a").Data.v }}`, "cat DIR/b >> DIR/ran"), func(*Agent) {})
		if ran != "original" {
			t.Errorf("the second template saw %q", ran)
		}
	})
}
