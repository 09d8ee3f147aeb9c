//go:build integration

package takeover

import (
	"os"
	"os/exec"
	"regexp"
	"strings"
	"testing"

	"github.com/strongroom/strongroom/test/helpers/cluster"
)

// A section is the part of a guide under one heading. commands is the number of command lines that the tests expect there.
type section struct {
	page, heading string
	commands      int
}

const inPlaceGuide, importGuide = "../../../docs/guides/take-over-in-place.md", "../../../docs/guides/coming-from-vault.md"

var (
	prepare           = section{inPlaceGuide, "Prepare", 3}
	upgradeRelease    = section{inPlaceGuide, "Upgrade the release", 1}
	replacePods       = section{inPlaceGuide, "Replace the pods", 2}
	importInPod       = section{inPlaceGuide, "Import", 1}
	unsealPods        = section{inPlaceGuide, "Unseal the others", 2}
	withoutKubernetes = section{inPlaceGuide, "Without Kubernetes", 3}
	goBack            = section{inPlaceGuide, "Go back to Vault", 2}
	tryAgain          = section{inPlaceGuide, "Try again", 1}
	deleteVaultFiles  = section{inPlaceGuide, "Delete Vault's files", 2}
	switchOver        = section{importGuide, "Switch to the new cluster", 2}
	importDirectory   = section{importGuide, "If you cannot block the clients", 1}
)

var shellBlock = regexp.MustCompile("(?s)```sh\n(.*?)\n *```")

// lines returns the command lines in the section, from its heading to the next heading.
func (s section) lines(t *testing.T) (lines []string) {
	t.Helper()
	_, text, _ := strings.Cut(string(must(os.ReadFile(s.page))(t)), "# "+s.heading+"\n")
	text, _, _ = strings.Cut(text, "\n##")
	for _, block := range shellBlock.FindAllStringSubmatch(text, -1) {
		for line := range strings.Lines(block[1]) {
			lines = append(lines, strings.TrimSpace(line))
		}
	}
	if len(lines) != s.commands {
		t.Fatalf("%s has %d commands under %q, and the tests type %d: change them together, and run make takeover", s.page, len(lines), s.heading, s.commands)
	}
	return lines
}

// TestGuidesHaveTheTypedCommands needs no Vault. It fails if a guide gains or loses a command. The failure is a reminder to update
// the tests that run the guides' commands.
func TestGuidesHaveTheTypedCommands(t *testing.T) {
	switchOver.lines(t)
	importDirectory.lines(t)
	typed := 0
	for _, s := range []section{prepare, upgradeRelease, replacePods, importInPod, unsealPods, withoutKubernetes, goBack, tryAgain, deleteVaultFiles} {
		typed += len(s.lines(t))
	}
	for _, block := range shellBlock.FindAllStringSubmatch(string(must(os.ReadFile(inPlaceGuide))(t)), -1) {
		typed -= strings.Count(block[1], "\n") + 1
	}
	if typed != 0 {
		t.Errorf("%s has %d commands that no test types", inPlaceGuide, -typed)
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
