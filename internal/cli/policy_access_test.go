package cli

import (
	"strings"
	"testing"

	"github.com/strongroom/strongroom/internal/core/policy"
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
	runGolden(t, []goldenCase{
		{
			name: "names are escaped", args: []string{"policy", "who", "-mount=secret", "team/"},
			answers: map[string]answer{"GET sys/access/who": ok(`{"data":{"path":"secret/metadata/team/","capability":"list","total":1,"grants":[
				{"kind":"token","name":"a\u001b[2J\nb","tokens":2,"accessor":"x","restrictions":["wrapping"],"rules":[{"path":"secret/*","capabilities":["list"],"policy":"p","line":3}]}]}}`)},
			stdout: `Who can list secret/metadata/team/:

token a\x1b[2J\nb (2 tokens, such as the one with accessor x)
  rule    "secret/*" [list] in p, line 3
  only    with response wrapping
`,
		},
		{
			name: "a denial has its own exit code", args: []string{"policy", "explain", "a"}, code: exitDenied,
			answers: map[string]answer{"GET sys/access/explain-self": ok(`{"data":{"path":"a","capability":"read","summary":"No rule matches a."}}`)},
			stdout:  "Denied: read a\n\nNo rule matches a.\n",
		},
		{
			name: "a dry run writes nothing to an older server", args: []string{"policy", "write", "-dry-run", "p", "-"}, stdin: "rules", code: exitAPI,
			answers: map[string]answer{"PUT sys/access/dry-run/p": {404, `{"errors":["unsupported path"]}`}},
			stderr:  "The server has no endpoint sys/access/dry-run/p. Check the namespace. Vault and earlier releases of Strongroom do not have this report\n",
			sent:    []string{`PUT sys/access/dry-run/p {"policy":"rules"}`},
		},
		{
			name: "a dry run states its limits, and warns on stderr", args: []string{"policy", "write", "-dry-run", "p", "-"}, stdin: "rules",
			answers: map[string]answer{"PUT sys/access/dry-run/p": ok(`{"warnings":["No plugins."],"data":{"policy":"p","rules":[{"path":"a","after":["read"]}],"omissions":["No plugins."]}}`)},
			stdout: `Dry run: the policy p would be created. Nothing was written.

+ "a" [read]

Nobody gains or loses access to an existing KV secret, within the limits below.

Limits of this report:
  - No plugins.
`,
			stderr: "WARNING! The server says:\n\n  * No plugins.\n\n",
		},
		{
			name: "a dry run stays on its route", args: []string{"policy", "write", "-dry-run", "../../policy/p", "-"}, stdin: "rules", code: exitUsage,
			stderr: `Invalid policy name "../../policy/p": remove any path segment that is empty, "." or ".."` + "\n", sent: []string{},
		},
	})
}
