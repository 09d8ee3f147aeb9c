//go:build clients

package takeover

import (
	"os"
	"os/exec"
	"regexp"
	"strings"
	"testing"

	"github.com/strongroom/strongroom/test/helpers/cluster"
)

// A section is the part of the guide under one heading. commands is the number of command lines that the tests expect there.
type section struct {
	heading  string
	commands int
}

const guide = "../../../docs/guides/coming-from-vault.md"

var (
	prepare           = section{"Prepare the takeover", 2}
	upgradeRelease    = section{"Upgrade the release", 1}
	replacePods       = section{"Replace the pods", 2}
	importInPod       = section{"Import Vault's data", 1}
	unsealPods        = section{"Unseal the others", 2}
	withoutKubernetes = section{"Without Kubernetes", 3}
	goBack            = section{"Go back to Vault", 2}
	tryAgain          = section{"Try again", 1}
	deleteVaultFiles  = section{"Delete Vault's files", 2}
	switchOver        = section{"Switch to the new cluster", 2}
	importDirectory   = section{"If you cannot block the clients", 1}
)

var shellBlock = regexp.MustCompile("(?s)```sh\n(.*?)\n *```")

// lines returns the command lines in the section, from its heading to the next heading.
func (s section) lines(t *testing.T) (lines []string) {
	t.Helper()
	_, text, _ := strings.Cut(string(must(os.ReadFile(guide))(t)), "# "+s.heading+"\n")
	text, _, _ = strings.Cut(text, "\n##")
	for _, block := range shellBlock.FindAllStringSubmatch(text, -1) {
		for line := range strings.Lines(block[1]) {
			lines = append(lines, strings.TrimSpace(line))
		}
	}
	if len(lines) != s.commands {
		t.Fatalf("%s has %d commands under %q, and the tests type %d: change them together, and run make takeover", guide, len(lines), s.heading, s.commands)
	}
	return lines
}

// TestGuidesHaveTheTypedCommands needs no Vault. It fails if the guide gains or loses a command. The failure is a reminder to update
// the tests that run the guide's commands.
func TestGuidesHaveTheTypedCommands(t *testing.T) {
	switchOver.lines(t)
	importDirectory.lines(t)
	typed := 0
	for _, s := range []section{prepare, upgradeRelease, replacePods, importInPod, unsealPods, withoutKubernetes, goBack, tryAgain, deleteVaultFiles} {
		typed += len(s.lines(t))
	}
	_, inPlace, _ := strings.Cut(string(must(os.ReadFile(guide))(t)), "\n## Take over in place\n")
	inPlace, _, _ = strings.Cut(inPlace, "\n## ")
	for _, block := range shellBlock.FindAllStringSubmatch(inPlace, -1) {
		typed -= strings.Count(block[1], "\n") + 1
	}
	if typed != 0 {
		t.Errorf("%s has %d takeover commands that no test types", guide, -typed)
	}
}

// A terminal runs command lines in a shell, and enters the unseal keys when a command prompts for them.
type terminal struct {
	dir  string
	env  []string
	keys *cluster.Keys
}

func (term terminal) command(line string) *exec.Cmd {
	cmd := exec.Command("/bin/sh", "-ec", line)
	cmd.Dir, cmd.Env = term.dir, term.env
	return cmd
}

// run runs a command line that must succeed, and returns its output.
func (term terminal) run(t *testing.T, line string) (output string) {
	t.Helper()
	shares, inputs := term.keys.Shares[:term.keys.Threshold], []string{""}
	if strings.HasSuffix(line, "operator unseal") {
		inputs = shares
	} else if strings.Contains(line, "operator import") {
		inputs[0] = strings.Join(shares, "\n")
	}
	for _, input := range inputs {
		cmd := term.command(line)
		cmd.Stdin = strings.NewReader(input + "\n")
		out, err := cmd.CombinedOutput()
		if output = string(out); err != nil {
			t.Fatalf("$ %s\n%s%v", line, out, err)
		}
	}
	t.Logf("$ %s\n%s", line, output)
	return output
}

// terminal returns a terminal whose VAULT_ADDR points to n. In that terminal, "vault" runs the real Vault and
// "strongroom" runs Strongroom.
func (s *servers) terminal(t *testing.T, n *cluster.Node) terminal {
	dir := t.TempDir()
	check(t, os.Symlink(s.vault, dir+"/vault"))
	return terminal{dir, append(n.Env(), "PATH="+dir+":"+s.BinDir+":"+os.Getenv("PATH")), s.Keys}
}
