package run_test

import (
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/strongroom/strongroom/internal/cli"
	"github.com/strongroom/strongroom/test/helpers/clitest"
)

func TestGenerateConfigStaysInsideTheFolder(t *testing.T) {
	const listing = "GET kv/team?list=true"
	for _, name := range clitest.UnaddressableNames() {
		server := clitest.Serve(t, map[string]clitest.Response{
			listing:         clitest.OK(`{"data":{"keys":["a","` + name + `"]}}`),
			"GET kv/team/a": clitest.OK(`{"data":{"key":"value"}}`),
		})
		server.MaxRequests = 20
		file := filepath.Join(t.TempDir(), "agent.hcl")

		got := clitest.NewTerminal(t, server).Run("agent", "generate-config", "-type=env-template", "-path=kv/team/*", file)
		if got.Code != cli.ExitAPI || !strings.Contains(got.Stderr, "cannot use kv/team") {
			t.Errorf("%q is not reported: %+v", name, got)
		}
		if sent := server.Lines(); !slices.Equal(sent, []string{listing}) {
			t.Errorf("%q led to the requests %q", name, sent)
		}
		if _, err := os.Stat(file); err == nil {
			t.Errorf("an incomplete configuration was written, despite %q", name)
		}
	}
}
