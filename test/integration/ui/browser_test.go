//go:build integration

// Package ui_test uses the web UI in Chromium, against real servers. browser/core.mjs and browser/suite.mjs list the steps,
// and each is a subtest here.
//
// STRONGROOM_UI_ONLY, a regular expression, selects steps. STRONGROOM_UI_SHOTS names a directory for screenshots in both themes.
//
// STRONGROOM_UI_AXE=all runs every accessibility check. The default, sample, checks colour contrast once for each route,
// and does not check how pages look in a namespace. Outside the walks, it runs axe only on dialogs, errors, and pages
// without the navigation.
package ui_test

import (
	"bufio"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/strongroom/strongroom/test/helpers/apt"
	"github.com/strongroom/strongroom/test/helpers/cluster"
	"github.com/strongroom/strongroom/test/helpers/gobuild"
)

// browser runs the steps in browser/.
type browser struct {
	root, binDir string
	node         string
	env          []string
}

// newBrowser installs the missing Debian packages and npm modules, and builds the server.
func newBrowser(t *testing.T) *browser {
	root, err := gobuild.Root()
	if err != nil {
		t.Fatal(err)
	}

	install(t, "make", "make")
	node := installNode(t, root)
	run(t, root, "make", "ui/node_modules/.package-lock.json")

	// The headless shell halves the CPU time of a page.
	shell := install(t, "chromium-headless-shell", "chromium-headless-shell")

	binDir, err := cluster.Build(t.Context(), t.Output())
	if err != nil {
		t.Fatal(err)
	}

	env := append(os.Environ(), "SHELL_OF_CHROMIUM="+shell, "VAULT_BIN="+filepath.Join(binDir, "vault"))
	return &browser{root: root, binDir: binDir, node: node, env: env}
}

// newCluster starts the servers of one part.
func newCluster(t *testing.T, nodes int, nodeConfig func(int) string, env ...string) *cluster.Cluster {
	return cluster.NewWith(t, cluster.Options{
		Nodes:    nodes,
		Patience: 3,
		Config:   "ui = true\n",
		Node:     nodeConfig,
		Env:      append(env, "GOMAXPROCS=1"), // the browser needs the other core
	})
}

// withAuditLog returns a configuration that gives each node an audit device.
func withAuditLog(t *testing.T) func(int) string {
	return func(int) string {
		return fmt.Sprintf("audit \"file\" \"main\" {\n  file_path = %q\n}", filepath.Join(t.TempDir(), "audit.log"))
	}
}

// runPart runs the steps that script lists for part, on c.
func (b *browser) runPart(t *testing.T, script, part string, c *cluster.Cluster, env ...string) {
	ctx := t.Context()
	if end, ok := t.Deadline(); ok { // in time to say which step it was that took so long
		var cancel context.CancelFunc
		ctx, cancel = context.WithDeadline(ctx, end.Add(-30*time.Second))
		defer cancel()
	}

	var addresses []string
	for _, n := range c.Nodes {
		addresses = append(addresses, n.Addr)
	}
	answers := filepath.Join(t.TempDir(), "answers")

	cmd := exec.CommandContext(ctx, b.node, filepath.Join(b.root, "test/integration/ui/browser", script))
	cmd.Env = append(slices.Concat(b.env, env), "PART="+part, "NODES="+strings.Join(addresses, " "), "ANSWERS="+answers, "HOME="+t.TempDir())
	cmd.Stderr = t.Output()
	cmd.SysProcAttr = &syscall.SysProcAttr{Pdeathsig: syscall.SIGKILL}
	cmd.Cancel = func() error { return cmd.Process.Signal(syscall.SIGTERM) } // it closes its browser
	cmd.WaitDelay = 10 * time.Second
	out, err := cmd.StdoutPipe()
	if err != nil {
		t.Fatal(err)
	}
	if err := startWithoutNetlink(cmd); err != nil {
		t.Fatal(err)
	}

	steps := report(t, bufio.NewScanner(out))
	if err := cmd.Wait(); err != nil {
		t.Errorf("the browser's steps: %v", errors.Join(err, context.Cause(ctx)))
	}

	described := checkAnswers(t, answers)
	t.Logf("%d steps; %d responses were checked against the OpenAPI document", steps, described)

	tooFew := steps < 4 || described < 200
	if tooFew && os.Getenv("STRONGROOM_UI_ONLY") == "" {
		t.Error("these are too few")
	}
}

// step is what browser/steps.mjs reports of one, on a line of JSON.
type step struct {
	Name  string
	Error string   // empty: it passed
	Notes []string // figures
	MS    int
}

// report makes a subtest of each step, as it comes.
func report(t *testing.T, lines *bufio.Scanner) (steps int) {
	lines.Buffer(nil, 1<<20)
	for lines.Scan() {
		var s step
		if err := json.Unmarshal(lines.Bytes(), &s); err != nil {
			t.Logf("browser: %s", lines.Text())
			continue
		}
		steps++
		t.Run(s.Name, func(t *testing.T) {
			t.Logf("%d ms %s", s.MS, strings.Join(s.Notes, "; "))
			if s.Error != "" {
				t.Error(s.Error)
			}
		})
	}
	return steps
}

// install returns the path of binary. If that is missing, it first installs the Debian package.
func install(t *testing.T, debianPackage, binary string) string {
	t.Helper()
	isInstalled := func() bool {
		_, err := exec.LookPath(binary)
		return err == nil
	}
	if err := apt.Install(debianPackage, "", isInstalled); err != nil {
		t.Fatal(err)
	}

	path, err := exec.LookPath(binary)
	if err != nil {
		t.Fatal(err)
	}
	return path
}

// installNode returns the path of Node.js. If Debian's is too old, .ci/tools installs another, which this adds to PATH.
func installNode(t *testing.T, root string) string {
	t.Helper()
	install(t, "gcc", "gcc")
	install(t, "npm", "npm")

	cmd := exec.CommandContext(t.Context(), filepath.Join(root, ".ci", "tools"))
	cmd.Stderr = t.Output()
	out, err := cmd.Output()
	if err != nil {
		t.Fatalf(".ci/tools: %v", err)
	}
	if dir := strings.TrimSpace(string(out)); dir != "" {
		t.Setenv("PATH", dir+string(filepath.ListSeparator)+os.Getenv("PATH"))
	}

	node, err := exec.LookPath("node")
	if err != nil {
		t.Fatal(err)
	}
	return node
}

func run(t *testing.T, dir, name string, args ...string) {
	t.Helper()
	cmd := exec.CommandContext(t.Context(), name, args...)
	cmd.Dir = dir
	if out, err := cmd.CombinedOutput(); err != nil {
		t.Fatalf("%s %s: %v\n%s", name, strings.Join(args, " "), err, out)
	}
}
