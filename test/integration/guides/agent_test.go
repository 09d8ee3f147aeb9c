//go:build clients

package guides_test

import (
	"os"
	"strings"
	"testing"

	"github.com/strongroom/strongroom/test/helpers/poll"
)

// agentGuideApp is the reader's application. It prints the secret that it received, and exits.
const agentGuideApp = `echo "app got $DB_PASSWORD and $1"`

func agentGuideSetup(t *testing.T, s *session) {
	engineScript(t, s, "/usr/local/bin/systemctl", `echo "$@" >> /run/systemctl.log`)
	engineScript(t, s, "/usr/local/bin/app", agentGuideApp)
	s.before["Secrets as environment variables"] = func() {
		s.run(t, "vault kv put secret/app password=second")
		poll.Until(t, "the service is reloaded once for each value", func() bool {
			log, _ := os.ReadFile("/run/systemctl.log")
			return string(log) == "reload app\nreload app\n"
		})
		s.run(t, "grep -x password=second /run/app/secrets.env")
	}
	t.Cleanup(func() {
		// The agent and `vault run` start the application with different ports. The last line comes from the proxy.
		for _, want := range []string{"app got second and --port=80", "app got second and --port=81", `"password":"second"`} {
			if !strings.Contains(s.transcript, want) {
				t.Errorf("the page's output lacks %q", want)
			}
		}
	})
}
