//go:build integration

package guides_test

import (
	"os"
	"strings"
	"testing"

	"github.com/strongroom/strongroom/test/helpers/poll"
)

const agentGuideAppRoleSection = "Create an AppRole for the agent"

// agentGuideApp is the reader's application. It prints the secret that it received, and exits.
const agentGuideApp = `echo "app got $DB_PASSWORD and $1"`

func agentGuideSetup(t *testing.T, s *session) {
	engineScript(t, s, "/usr/local/bin/systemctl", `echo "$@" >> /run/systemctl.log`)
	engineScript(t, s, "/usr/local/bin/app", agentGuideApp)
	s.before["Reload the configuration"] = func() {
		poll.Until(t, "the service is reloaded once for each value", func() bool {
			log, _ := os.ReadFile("/run/systemctl.log")
			return string(log) == "reload app\nreload app\n"
		})
		s.run(t, "test ! -e /etc/agent/secret-id")
	}
	s.before["Stop the agent"] = func() {
		poll.Until(t, "the agent reloads", func() bool {
			return strings.Contains(readFile(t, "/run/job1.log"), "reloaded the configuration")
		})
	}
	s.before["Write the files once"] = func() {
		poll.Until(t, "the agent exits", func() bool { _, err := os.Stat("/run/job1.exited"); return err == nil })
		check(t, os.Remove("/run/app/secrets.env"))
	}
	s.before["Secrets as environment variables"] = func() { s.run(t, "grep -x password=second /run/app/secrets.env") }
	t.Cleanup(func() { agentGuideCheckApp(t, s, "second") })
}

func agentGuideCheckApp(t *testing.T, s *session, password string) {
	if !strings.Contains(s.transcript, "app got "+password+" and --port=80") {
		t.Error("the application did not receive the password")
	}
}

func runGuideSetup(t *testing.T, s *session) {
	pg := postgresGuideStart(t, s)
	s.follow(t, "guides/database", "Prepare the database", "Connect", "Create dynamic users")
	engineScript(t, s, "app", agentGuideApp)
	t.Cleanup(func() {
		agentGuideCheckApp(t, s, "s3cret")
		poll.Until(t, "only the database guide's user remains", func() bool {
			return len(pg.Query(t, "SELECT rolname FROM pg_roles WHERE rolname LIKE 'v-%'")) == 1
		})
	})
}
