package admin

import (
	"strings"
	"testing"

	"github.com/strongroom/strongroom/internal/cli"
	"github.com/strongroom/strongroom/internal/core/policy"
	"github.com/strongroom/strongroom/test/helpers/clitest"
)

func TestReportHelpListsEveryCapability(t *testing.T) {
	var names []string
	for _, op := range policy.Operations() {
		names = append(names, string(op))
	}
	if want := strings.Join(names, ", "); reportCapabilities != want {
		t.Errorf("the help lists %q, but the server takes %q", reportCapabilities, want)
	}
}

func TestAccessReports(t *testing.T) {
	clitest.RunGolden(t, []clitest.GoldenCase{
		{
			Name: "names are escaped", Args: []string{"policy", "who", "-mount=secret", "team/"},
			Responses: map[string]clitest.Response{"GET sys/access/who": clitest.OK(`{"data":{"path":"secret/metadata/team/","capability":"list","total":1,"grants":[
				{"kind":"token","name":"a\u001b[2J\nb","tokens":2,"accessor":"x","restrictions":["wrapping"],"rules":[{"path":"secret/*","capabilities":["list"],"policy":"p","line":3}]}]}}`)},
			Stdout: `Who can list secret/metadata/team/:

token a\x1b[2J\nb (2 tokens, such as the one with accessor x)
  rule    "secret/*" [list] in p, line 3
  only    with response wrapping
`,
		},
		{
			Name: "a denial has its own exit code", Args: []string{"policy", "explain", "a"}, Code: exitDenied,
			Responses: map[string]clitest.Response{"GET sys/access/explain-self": clitest.OK(`{"data":{"path":"a","capability":"read","summary":"No rule matches a."}}`)},
			Stdout:    "Denied: read a\n\nNo rule matches a.\n",
		},
		{
			Name: "a dry run writes nothing to Vault", Args: []string{"policy", "write", "-dry-run", "p", "-"}, Stdin: "rules", Code: cli.ExitAPI,
			Responses: map[string]clitest.Response{"PUT sys/access/dry-run/p": {Status: 404, Body: `{"errors":["unsupported path"]}`}},
			Stderr:    "The server has no endpoint sys/access/dry-run/p. Check the namespace. Vault does not have this report\n",
			Sent:      []string{`PUT sys/access/dry-run/p {"policy":"rules"}`},
		},
		{
			Name: "a dry run states its limits, and warns on stderr", Args: []string{"policy", "write", "-dry-run", "p", "-"}, Stdin: "rules",
			Responses: map[string]clitest.Response{"PUT sys/access/dry-run/p": clitest.OK(`{"warnings":["No plugins."],"data":{"policy":"p","rules":[{"path":"a","after":["read"]}],"omissions":["No plugins."]}}`)},
			Stdout: `Dry run: the policy p would be created. Nothing was written.

+ "a" [read]

Nobody gains or loses access to an existing KV secret, within the limits below.

Limits of this report:
  - No plugins.
`,
			Stderr: "WARNING! The server says:\n\n  * No plugins.\n\n",
		},
		{
			Name: "a dry run stays on its route", Args: []string{"policy", "write", "-dry-run", "../../policy/p", "-"}, Stdin: "rules", Code: cli.ExitUsage,
			Stderr: `Invalid policy name "../../policy/p": remove any path segment that is empty, "." or ".."` + "\n", Sent: []string{},
		},
	})
}

func TestReportHelpNamesItsCapabilities(t *testing.T) {
	for command, want := range map[string]string{
		"who":     `"read" and "sudo" on sys/access/who`,
		"explain": `"update" and "sudo" on sys/access/explain`,
	} {
		if got := clitest.NewTerminal(t, nil).Run("policy", command, "-h"); !strings.Contains(got.Stdout+got.Stderr, want) {
			t.Errorf("%s: %+v", command, got)
		}
	}
}
