package sysapi

import (
	"strings"
	"testing"

	"github.com/strongroom/strongroom/internal/cli"
	"github.com/strongroom/strongroom/test/helpers/clitest"
)

func TestDoctorExplainsAWaitingRestore(t *testing.T) {
	const reason = "the bucket has two histories"
	for state, waits := range map[string]bool{"waiting": true, "no-snapshot": false} {
		r, err := FetchReport(t.Context(), clitest.ClientOf(t, map[string]string{
			"sys/doctor":      `{"errors":["Vault is sealed"]}`,
			"sys/seal-status": `{"sealed":true,"restore":{"state":"` + state + `"},"warnings":["` + reason + `"]}`,
		}))
		if err != nil {
			t.Fatal(err)
		}

		if text := FormatReport(r, cli.Unpainted); strings.Contains(text, reason) != waits || strings.Contains(text, "then join it") == waits {
			t.Errorf("%s:\n%s", state, text)
		}
	}
}
