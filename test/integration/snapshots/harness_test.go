//go:build integration

// Package snapshots_test runs the commands of 'operator raft snapshot' against real servers and buckets.
package snapshots_test

import (
	"bytes"
	"errors"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/strongroom/strongroom/test/helpers/cluster"
)

// snapshot is the start of every command under test.
const snapshot = "operator raft snapshot "

// shell runs commands against one server, in a directory of its own.
type shell struct {
	t       *testing.T
	cluster *cluster.Cluster
	dir     string
	env     []string
	stdin   string
}

type result struct {
	code           int
	stdout, stderr string
}

// newServer starts a server that is not initialized.
func newServer(t *testing.T, config string) shell {
	return shell{t: t, cluster: cluster.NewWith(t, cluster.Options{Config: config, Patience: 3}), dir: t.TempDir()}
}

// newReadyServer starts an unsealed server. Its shell has the root token, and its unseal keys are in keys.txt.
func newReadyServer(t *testing.T) shell {
	s := newServer(t, "")
	if err := s.cluster.Ready(t.Context()); err != nil {
		t.Fatal(err)
	}
	s.write("keys.txt", strings.Join(s.cluster.Keys.Shares, "\n"))
	return s.with("VAULT_TOKEN=" + s.cluster.Keys.Root)
}

func (s shell) with(env ...string) shell {
	s.env = slices.Concat(s.env, env)
	return s
}

func (s shell) piping(lines ...string) shell {
	s.stdin = strings.Join(lines, "\n")
	return s
}

func (s shell) write(name, content string) {
	s.t.Helper()
	if err := os.WriteFile(filepath.Join(s.dir, name), []byte(content), 0o600); err != nil {
		s.t.Fatal(err)
	}
}

func (s shell) read(name string) string {
	s.t.Helper()
	content, err := os.ReadFile(filepath.Join(s.dir, name))
	if err != nil {
		s.t.Fatal(err)
	}
	return string(content)
}

// command prepares a command line, whose arguments are separated by spaces. It gets none of the developer's AWS settings.
func (s shell) command(line string) *exec.Cmd {
	cmd := s.cluster.Vault(s.t.Context(), s.cluster.Nodes[0], strings.Fields(line)...)
	cmd.Env = slices.DeleteFunc(cmd.Env, func(variable string) bool { return strings.HasPrefix(variable, "AWS_") })
	cmd.Env = slices.Concat(cmd.Env, []string{"AWS_EC2_METADATA_DISABLED=true", "TZ=UTC"}, s.env)
	cmd.Dir, cmd.Stdin = s.dir, strings.NewReader(s.stdin)
	return cmd
}

func (s shell) run(line string) result {
	s.t.Helper()
	var stdout, stderr bytes.Buffer
	cmd := s.command(line)
	cmd.Stdout, cmd.Stderr = &stdout, &stderr
	if err := cmd.Run(); err != nil && !errors.As(err, new(*exec.ExitError)) {
		s.t.Fatal(err)
	}
	s.t.Logf("$ vault %s\n%s%s", line, &stderr, &stdout)
	return result{cmd.ProcessState.ExitCode(), stdout.String(), stderr.String()}
}

// exits runs a command, and checks its exit code and that each pattern matches its output.
func (s shell) exits(code int, line string, patterns ...string) result {
	s.t.Helper()
	got := s.run(line)
	if got.code != code {
		s.t.Fatalf("%s: exit code %d, want %d", line, got.code, code)
	}
	for _, pattern := range patterns {
		if !regexp.MustCompile("(?m)" + pattern).MatchString(got.stderr + got.stdout) {
			s.t.Errorf("%s: the output does not match %s", line, pattern)
		}
	}
	return got
}

func (s shell) ok(line string, patterns ...string) result {
	s.t.Helper()
	return s.exits(0, line, patterns...)
}

// awaitActive waits until the server serves requests.
func (s shell) awaitActive() {
	s.t.Helper()
	if _, err := s.cluster.Leader(s.t.Context()); err != nil {
		s.t.Fatal(err)
	}
}
