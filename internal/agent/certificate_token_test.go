package agent

import (
	"crypto/rand"
	"fmt"
	"net/http"
	"os"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/strongroom/strongroom/internal/agent/agenttest"
	"github.com/strongroom/strongroom/test/helpers/poll"
)

func TestReloadKeepsALeasedCertificateOnlyWithItsToken(t *testing.T) {
	t.Chdir(t.TempDir())
	server := &agenttest.Server{Secret: agenttest.Leased(agenttest.Certificate(0, time.Hour), 3600)}

	previous := &Agent{}
	for _, step := range []struct {
		name, method string
		issued       int
	}{
		{"start", "", 1},
		{"same login", "", 1},
		{"another login", "# this file is also the role ID", 2},
	} {
		t.Setenv("STEP", step.name)
		next, stop := launch(t, server, previous, step.method, `}
template {
  destination = "out"
  contents    = "{{ with pkiCert \"pki/issue/web\" }}{{ .Cert }}{{ .Key }}{{ end }}{{ env \"STEP\" }}"
}`)
		poll.Until(t, step.name, func() bool {
			text, _ := os.ReadFile("out")
			return strings.HasSuffix(string(text), step.name)
		})
		stop()
		previous = next

		if _, issued, _ := server.Counts(); issued != step.issued {
			t.Errorf("%s: %d requests for a certificate, want %d", step.name, issued, step.issued)
		}
	}
}

// This server never reports a revocation, so the agent must act on the new token alone, while the previous one is still valid.
func TestEachLoginReplacesALeasedCertificate(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		server := &agenttest.Server{
			Secret: agenttest.Leased(agenttest.Certificate(0, time.Hour), 3600),
			Login: func() (int, any) {
				return http.StatusOK, fmt.Sprintf(`{"auth":{"client_token":%q,"lease_duration":240}}`, rand.Text())
			}}
		runAgainst(t, server, `{{ with pkiCert "pki/issue/web" }}{{ .Cert }}{{ .Key }}{{ end }}`, false)

		if logins, issued, _ := server.Counts(); logins < 2 || issued != logins {
			t.Errorf("%d certificates for %d logins", issued, logins)
		}
	})
}
