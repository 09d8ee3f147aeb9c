//go:build clients

package takeover

import (
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"testing"
	"time"

	"github.com/hashicorp/vault/api"

	"github.com/strongroom/strongroom/test/helpers/cluster"
	"github.com/strongroom/strongroom/test/helpers/poll"
)

// agent is Vault's own agent, with auto-auth and a template.
type agent struct {
	*cluster.Process
	dir   string
	token string // the token from the agent's first login
}

const agentConfig = `
vault {
  address = %q
  ca_cert = %q
}
auto_auth {
  method "approle" {
    config = { role_id_file_path = "role_id", secret_id_file_path = "secret_id", remove_secret_id_file_after_reading = false }
  }
  sink "file" { config = { path = "token" } }
}
template_config { static_secret_render_interval = "2s" }
template {
  contents    = "{{ with secret \"secret/data/agent\" }}{{ .Data.data.value }}{{ end }}"
  destination = "rendered"
}
`

// startAgent starts an agent that renews its token about every two minutes.
func startAgent(t *testing.T, s *servers, address string) *agent {
	root := s.root(t)
	write(t, root, "auth/approle/role/agent", fields{"token_policies": "app", "token_ttl": "3m"})
	a := &agent{dir: t.TempDir()}
	files := appRoleCredentials(t, root, "agent")
	files["agent.hcl"] = fmt.Sprintf(agentConfig, address, s.tlsDir+"/tls.crt")
	for name, content := range files {
		check(t, os.WriteFile(filepath.Join(a.dir, name), []byte(content.(string)), 0o600))
	}
	cmd := exec.Command(s.vault, "agent", "-config=agent.hcl")
	cmd.Dir, cmd.Env = a.dir, append(cluster.CleanEnv(), "HOME="+a.dir)
	a.Process = must(s.Run("agent", cmd))(t)
	t.Cleanup(func() {
		a.Kill()
		if t.Failed() {
			t.Logf("the end of the agent's log:\n%s", a.Tail())
		}
	})
	a.awaitRender(t, root, "from Vault")
	a.token = string(must(os.ReadFile(filepath.Join(a.dir, "token")))(t))
	return a
}

// awaitRender changes the agent's secret, and waits until the rendered file has the new value.
func (a *agent) awaitRender(t *testing.T, root *api.Client, value string) {
	t.Helper()
	check(t, put(root, "agent", value))
	poll.Within(t, pollTimeout, func() error { // until the agent renders its template
		if got, err := os.ReadFile(filepath.Join(a.dir, "rendered")); string(got) != value {
			return errors.Join(err, fmt.Errorf("the file has %q", got))
		}
		return nil
	})
}

// awaitRenewal waits until the agent's first token has been renewed after the given time. It checks that the agent has
// not logged in again.
func (a *agent) awaitRenewal(t *testing.T, root *api.Client, after time.Time) {
	t.Helper()
	poll.Within(t, pollTimeout, func() error { // until the agent renews its token
		renewed, _ := must(root.Auth().Token().Lookup(a.token))(t).Data["last_renewal_time"].(json.Number)
		if seconds, _ := renewed.Int64(); seconds <= after.Unix() {
			return fmt.Errorf("the last renewal was at %q", renewed)
		}
		return nil
	})
	if string(must(os.ReadFile(filepath.Join(a.dir, "token")))(t)) != a.token {
		t.Error("the agent logged in again")
	}
}
