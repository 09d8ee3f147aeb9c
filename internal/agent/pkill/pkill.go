// Package pkill implements pkill and pgrep for the container image, because Debian's busybox has neither. Templates use them to signal an
// application. They select processes like Alpine's versions in Vault's image.
package pkill

import (
	"cmp"
	"fmt"
	"io"
	"io/fs"
	"os"
	"slices"
	"strconv"
	"strings"
	"syscall"
)

// The exit codes are those of procps.
const (
	exitMatched = iota
	exitNoMatch
	exitUsage
)

// Main runs the named command (pkill or pgrep) and returns its exit code.
func Main(name string, args []string, stdout, stderr io.Writer) int {
	c := command{name: name, proc: os.DirFS("/proc"), self: os.Getpid(), kill: syscall.Kill, stdout: stdout, stderr: stderr}
	return c.run(args)
}

type command struct {
	name           string
	proc           fs.FS
	self           int
	kill           func(pid int, s syscall.Signal) error
	stdout, stderr io.Writer
}

func (c command) run(args []string) int {
	if slices.Equal(args, []string{"-h"}) || slices.Equal(args, []string{"--help"}) {
		fmt.Fprint(c.stdout, usage)
		return 0
	}

	o, err := parse(c.name == "pkill", args)
	if err != nil {
		fmt.Fprintf(c.stderr, "%s: %v\n%s", c.name, err, usage)
		return exitUsage
	}

	code := exitNoMatch
	for _, p := range o.selectProcesses(readProcesses(c.proc, c.self)) {
		if c.name == "pgrep" {
			fmt.Fprintln(c.stdout, o.format(p))
			code = exitMatched
			continue
		}

		if err := c.kill(p.pid, o.signal); err != nil {
			hint := ""
			if err == syscall.EPERM {
				hint = ": run the agent as the application's user, with the annotation vault.hashicorp.com/agent-run-as-same-user"
			}
			fmt.Fprintf(c.stderr, "pkill: cannot signal %s (pid %d): %v%s\n", p.name, p.pid, err, hint)
			continue
		}
		if o.hasSwitch('e') {
			fmt.Fprintf(c.stdout, "%s killed (pid %d)\n", p.name, p.pid)
		}
		code = exitMatched
	}
	return code
}

func (o *options) selectProcesses(all []process) []process {
	inverted := o.hasSwitch('v')
	chosen := slices.DeleteFunc(all, func(p process) bool {
		if inverted {
			return o.matches(p)
		}
		return !o.matches(p)
	})

	byAge := func(a, b process) int { return cmp.Or(cmp.Compare(a.started, b.started), cmp.Compare(a.pid, b.pid)) }
	switch {
	case len(chosen) > 0 && o.hasSwitch('n'):
		return []process{slices.MaxFunc(chosen, byAge)}
	case len(chosen) > 0 && o.hasSwitch('o'):
		return []process{slices.MinFunc(chosen, byAge)}
	}
	return chosen
}

func (o *options) matches(p process) bool {
	switch {
	case o.parent >= 0 && p.parent != o.parent:
		return false
	case o.user >= 0 && p.user != o.user:
		return false
	case o.pattern == nil, o.pattern.MatchString(p.name):
		return true
	case o.hasSwitch('f'):
		return o.pattern.MatchString(strings.Join(p.args, " "))
	}
	return o.pattern.MatchString(p.args[0])
}

// format returns pgrep's line for a process.
func (o *options) format(p process) string {
	line := strconv.Itoa(p.pid)
	switch {
	case o.hasSwitch('a'), o.hasSwitch('l') && o.hasSwitch('f'):
		return line + " " + strings.Join(p.args, " ")
	case o.hasSwitch('l'):
		return line + " " + p.name
	}
	return line
}
