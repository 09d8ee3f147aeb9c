package repository_test

import (
	"os"
	"slices"
	"strings"
	"testing"

	"github.com/strongroom/strongroom/test/helpers/markdown"
)

// No test runs the README's first sections, so they may only repeat commands from guides that tests run.
func TestReadmeRepeatsTestedCommands(t *testing.T) {
	t.Chdir(root)

	var tested []string
	for _, guide := range []string{"install", "laptop", "move-in"} {
		tested = append(tested, shellCommands(t, readPage(t, "docs/guides/"+guide+".md"))...)
	}

	firstScreens, _, found := strings.Cut(readPage(t, "README.md"), "\n## Add a secret\n")
	commands := shellCommands(t, firstScreens)
	if !found || !slices.Contains(commands, "kubectl strongroom adopt -A") {
		t.Fatalf("the README does not start with the commands that adopt Secrets: %q", commands)
	}

	for _, command := range commands {
		if !slices.Contains(tested, command) {
			t.Errorf("no guide has the README's command %q", command)
		}
	}
}

func readPage(t *testing.T, path string) string {
	t.Helper()
	page, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	return string(page)
}

func shellCommands(t *testing.T, page string) []string {
	t.Helper()
	blocks, err := markdown.Parse(page)
	if err != nil {
		t.Fatal(err)
	}

	var commands []string
	for _, block := range blocks {
		if block.IsShell() {
			commands = append(commands, markdown.Commands(block.Text)...)
		}
	}
	return commands
}
