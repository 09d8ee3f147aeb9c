package main

import (
	"bytes"
	"context"
	"fmt"
	"os/exec"
	"regexp"
	"strings"
	"syscall"
	"time"

	"github.com/strongroom/strongroom/test/helpers/cluster"
)

// shell runs commands before the reader's eyes.
type shell struct {
	*screen
	dir string // where they run, with all files of the demo
}

// step is a command to show and run.
type step struct {
	where string   // workstation, or the name of a server
	text  string   // for sh
	env   []string // on top of the process's own, without what the command line reads
	keep  *regexp.Regexp
}

// run shows the step, runs it and shows what it prints: of its lines those that
// keep matches, as one, when there is a keep.
func (s shell) run(ctx context.Context, do step) (output string, err error) {
	s.command(do.where, do.text)
	var out bytes.Buffer
	cmd := exec.CommandContext(ctx, "sh", "-c", do.text)
	cmd.Dir = s.dir
	cmd.Env = append(cluster.CleanEnv(), do.env...) // people who run Vault have its variables set
	cmd.Stdout, cmd.Stderr = &out, &out
	// A group of its own: a Ctrl-C ends it through ctx, and its complaints are not shown.
	cmd.SysProcAttr = &syscall.SysProcAttr{Setpgid: true}
	cmd.Cancel = func() error { return syscall.Kill(-cmd.Process.Pid, syscall.SIGTERM) }
	cmd.WaitDelay = 5 * time.Second
	err = cmd.Run()
	if ctx.Err() != nil {
		return "", ctx.Err()
	}
	output = out.String()
	if err != nil {
		s.output(output, red)
		return output, fmt.Errorf("the command failed: %w\n    %s", err, do.text)
	}
	s.output(pick(output, do.keep), "")
	return output, nil
}

// pick keeps lines of text, in one line, without their columns.
func pick(text string, keep *regexp.Regexp) string {
	if keep == nil {
		return text
	}
	var kept []string
	for line := range strings.Lines(text) {
		if keep.MatchString(line) {
			fields := regexp.MustCompile(`\s{2,}`).Split(strings.TrimSpace(line), 2)
			kept = append(kept, strings.Join(fields, ": "))
		}
	}
	return strings.Join(kept, ", ")
}

// all runs steps, with an empty line between them.
func (s shell) all(ctx context.Context, steps ...step) error {
	for i, each := range steps {
		if i > 0 {
			s.gap()
		}
		if _, err := s.run(ctx, each); err != nil {
			return err
		}
	}
	return nil
}
