// Package child runs a child process, forwards signals to it, and stops it together with its descendants.
package child

import (
	"cmp"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"os/signal"
	"slices"
	"strings"
	"syscall"
	"time"

	"golang.org/x/sys/unix"
)

// GracePeriod is how long a process may take to exit before it is killed.
const GracePeriod = 30 * time.Second

const pollInterval = 20 * time.Millisecond

// Process is a running or exited child process.
type Process struct {
	cmd     *exec.Cmd
	grouped bool // the process has its own process group
	shell   bool // the process is a shell, which does not forward signals
	done    chan struct{}
	code    int

	treeAtSignal  tree // the process tree just before the last forwarded signal, so that Stop finds processes that the signal orphaned
	signalledAt   time.Time
	treeSignalled bool // every process of the tree was told to exit
}

// Options configures how a process is started.
type Options struct {
	Tree           bool     // create a process group, so that Stop also finds orphaned descendants
	Shell          bool     // the command is a shell command line, so Signal also signals all descendants
	Stdout, Stderr *os.File // if nil, the child inherits this process's stream
}

// Start runs command with this process's stdin, and with variables added to its environment.
func Start(command []string, variables map[string]string, o Options) (*Process, error) {
	cmd := exec.Command(command[0], command[1:]...) //nolint:gosec // the user chooses the command
	cmd.Env = Environment(variables)
	cmd.Stdin = os.Stdin
	cmd.Stdout = cmp.Or(o.Stdout, os.Stdout)
	cmd.Stderr = cmp.Or(o.Stderr, os.Stderr)
	cmd.SysProcAttr = &syscall.SysProcAttr{Setpgid: o.Tree && !inForeground() && !stdinIsTerminal()}
	if err := cmd.Start(); err != nil {
		return nil, fmt.Errorf("cannot start the command: %w", err)
	}

	p := &Process{cmd: cmd, grouped: cmd.SysProcAttr.Setpgid, shell: o.Shell, done: make(chan struct{})}
	go func() {
		defer close(p.done)
		err := cmd.Wait()
		p.code = exitCode(err, cmd.ProcessState)
	}()
	return p, nil
}

// Environment returns this process's environment, with variables added or replaced.
func Environment(variables map[string]string) []string {
	env := slices.DeleteFunc(os.Environ(), func(entry string) bool {
		name, _, _ := strings.Cut(entry, "=")
		_, replaced := variables[name]
		return replaced
	})
	for name, value := range variables {
		env = append(env, name+"="+value)
	}
	return env
}

// exitCode returns the exit code as a shell reports it. For a process killed by a signal, that is 128 plus the signal number.
func exitCode(err error, state *os.ProcessState) int {
	if status, ok := state.Sys().(syscall.WaitStatus); ok && status.Signaled() {
		return 128 + int(status.Signal())
	}

	var exit *exec.ExitError
	if err != nil && !errors.As(err, &exit) {
		return 1
	}
	return state.ExitCode()
}

// Done returns a channel that is closed when the process has exited.
func (p *Process) Done() <-chan struct{} { return p.done }

// Code returns the exit code. It is valid only after the process has exited.
func (p *Process) Code() int { return p.code }

// Signal sends a signal to the process, unless it has exited.
func (p *Process) Signal(s os.Signal) {
	if number, ok := s.(syscall.Signal); ok && p.isShell() {
		newTree(p.cmd.Process.Pid, p.grouped).signal(number)
		if number == syscall.SIGTERM || number == syscall.SIGINT {
			p.treeSignalled = true
		}
		return
	}
	_ = p.cmd.Process.Signal(s)
}

// Forward passes a signal from this process on to the child. It sends nothing if the child already got the signal from the terminal.
func (p *Process) Forward(s os.Signal) {
	if !p.exited() {
		p.treeAtSignal = newTree(p.cmd.Process.Pid, p.grouped)
		p.signalledAt = time.Now()
	}

	isReload := s == syscall.SIGHUP || s == syscall.SIGUSR1 || s == syscall.SIGUSR2
	switch {
	case !p.grouped && SentByTerminal(s):
		if p.shell && s == syscall.SIGINT {
			p.treeSignalled = true
		}
	case isReload && p.isShell():
		// These signals ask an application to reload. Sending them to the whole process tree would kill the shell and the application's
		// workers.
		number := s.(syscall.Signal)
		recipients(p.cmd.Process.Pid, number).signal(number)
	default:
		p.Signal(s)
	}
}

// isShell reports whether the process was started as a shell and is still that shell. It reports false once the shell
// has replaced itself through exec.
func (p *Process) isShell() bool {
	if !p.shell || p.exited() {
		return false
	}

	cmdline, _ := os.ReadFile(fmt.Sprintf("/proc/%d/cmdline", p.cmd.Process.Pid))
	if len(cmdline) == 0 {
		return true // an exec cannot be detected, for example without /proc
	}
	return string(cmdline) == strings.Join(p.cmd.Args, "\x00")+"\x00"
}

func (p *Process) exited() bool {
	select {
	case <-p.done:
		return true
	default:
		return false
	}
}

// Stop sends s and waits until the process and all its descendants have exited. The process gets the signal first, so that it can
// stop its own descendants. If the process is a shell, the descendants get the signal at the same time. Processes that are still
// running after the grace period are killed.
func (p *Process) Stop(s syscall.Signal) {
	all := p.treeAtSignal
	if !p.exited() || p.grouped {
		all = newTree(p.cmd.Process.Pid, p.grouped)
	} else if time.Since(p.signalledAt) > GracePeriod {
		return // the recorded process IDs may have been reused by now
	}

	signalled := p.isShell() || p.treeSignalled // do not signal descendants twice: that would interrupt their graceful shutdown
	p.Signal(s)

	for deadline := time.Now().Add(GracePeriod); time.Now().Before(deadline); time.Sleep(pollInterval) {
		if !p.exited() {
			continue
		}
		if !all.running() {
			return
		}
		if !signalled {
			all.signal(s)
			signalled = true
		}
	}

	all.signal(syscall.SIGKILL)
	_ = p.cmd.Process.Kill() // the process may have left its process group
	<-p.done
}

// Signals starts catching the signals that should be forwarded to a child. The returned release function stops catching them.
func Signals() (signals <-chan os.Signal, release func()) {
	all := []os.Signal{
		syscall.SIGINT, syscall.SIGTERM, syscall.SIGHUP, syscall.SIGQUIT,
		syscall.SIGUSR1, syscall.SIGUSR2, syscall.SIGWINCH, syscall.SIGCONT,
	}
	signal.Reset(all...) // remove other handlers, which could make this process exit before its child does

	received := make(chan os.Signal, 16)
	signal.Notify(received, all...)
	return received, func() { signal.Stop(received) }
}

// SentByTerminal reports whether the child has already received s from the terminal, which signals all its foreground processes.
func SentByTerminal(s os.Signal) bool {
	isTerminalSignal := s == syscall.SIGINT || s == syscall.SIGQUIT || s == syscall.SIGWINCH
	return isTerminalSignal && inForeground()
}

// inForeground reports whether this process is in the foreground of a terminal.
func inForeground() bool {
	terminal, err := os.Open("/dev/tty")
	if err != nil {
		return false
	}
	defer terminal.Close()

	foreground, err := unix.IoctlGetInt(int(terminal.Fd()), unix.TIOCGPGRP)
	return err == nil && foreground == syscall.Getpgrp()
}

// stdinIsTerminal reports whether a child could read from our terminal. Only the foreground process group may read from a
// terminal. A child that needs to read must therefore stay in our process group.
func stdinIsTerminal() bool {
	_, err := unix.IoctlGetInt(syscall.Stdin, unix.TIOCGPGRP)
	return err == nil
}

// ParseSignal parses a name such as SIGTERM, TERM or HUP.
func ParseSignal(name string) (syscall.Signal, error) {
	upper := strings.ToUpper(name)
	if !strings.HasPrefix(upper, "SIG") {
		upper = "SIG" + upper
	}

	if s := unix.SignalNum(upper); s != 0 {
		return s, nil
	}
	return 0, fmt.Errorf("unknown signal %q: use a name such as SIGTERM", name)
}
