package agent

import (
	"os"
	"strings"
	"testing"
	"time"

	"github.com/strongroom/strongroom/internal/agent/agenttest"
	"github.com/strongroom/strongroom/test/helpers/poll"
)

func TestReloadKeepsALeasedCertificateOnlyWithItsToken(t *testing.T) {
	t.Chdir(t.TempDir())
	server := &agenttest.Server{Fault: agenttest.Fault{Secret: agenttest.Leased(agenttest.Certificate(0, time.Hour), 3600)}}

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
