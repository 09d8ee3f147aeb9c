package commands

import (
	"strings"
	"testing"

	"github.com/strongroom/strongroom/test/helpers/clitest"
)

func TestReportsUseColour(t *testing.T) {
	mount := clitest.OK(`{"data":{"path":"kv/","type":"kv"}}`)
	server := clitest.Serve(t, map[string]clitest.Response{
		"GET sys/internal/ui/mounts/kv/a": mount,
		"GET sys/internal/ui/mounts/kv/b": mount,
		"GET kv/a":                        clitest.OK(`{"data":{"both":"1","old\u001b[2J":"1"}}`),
		"GET kv/b":                        clitest.OK(`{"data":{"both":"2","new":"1"}}`),
		"GET sys/doctor": clitest.OK(`{"data":{"status":"critical","summary":"Not safe.","checks":[
			{"status":"ok","question":"Disks ok?"},
			{"status":"critical","question":"Backups?",
				"findings":[{"code":"c","severity":"warning","message":"Old.","fix":"a\u001b[2J"}]}]}}`),
	})
	toEscapes := strings.NewReplacer("<red>", "\x1b[31m", "<green>", "\x1b[32m", "<yellow>", "\x1b[33m", "</>", "\x1b[0m")
	toPlain := strings.NewReplacer("<red>", "", "<green>", "", "<yellow>", "", "</>", "")

	for line, want := range map[string]string{
		"kv diff kv/a kv/b": `kv/a and kv/b differ
<yellow>  ~ both</>
<green>  + new</>
<red>  - "old\x1b[2J"</>
`,
		"operator doctor": `<red>Not safe.</>

<green>ok</>        Disks ok?
<red>critical</>  Backups?
          (<yellow>warning</>) Old. [c]
"              a\x1b[2J"
`,
	} {
		args := strings.Fields(line)
		term := clitest.NewTerminal(t, server)
		term.ErrIsTTY = true
		if got := term.Run(args...); got.Stdout != toPlain.Replace(want) {
			t.Errorf("%s on a pipe: %+v", line, got)
		}

		term.OutIsTTY = true
		if got := term.Run(args...); got.Stdout != toEscapes.Replace(want) {
			t.Errorf("%s on a terminal: %q", line, got.Stdout)
		}

		for name, value := range map[string]string{"NO_COLOR": "1", "VAULT_CLI_NO_COLOR": "1", "TERM": "dumb"} {
			term.Env[name] = value
			if got := term.Run(args...); got.Stdout != toPlain.Replace(want) {
				t.Errorf("%s with %s: %q", line, name, got.Stdout)
			}
			if got := term.Run("read", "none"); got.Stderr != "No value found at none\n" {
				t.Errorf("an error with %s: %q", name, got.Stderr)
			}
			delete(term.Env, name)
		}
	}
}
