package kubetest

import (
	"bytes"
	"fmt"
	"os"
	"os/exec"
	"testing"

	"github.com/strongroom/strongroom/test/helpers/child"
)

// logTail is how much of a component's log goes into an error, in bytes.
const logTail = 4 << 10

// process is a running component. A goroutine waits for it and ends with it.
type process struct {
	name    string
	cmd     *exec.Cmd
	logPath string
	exited  <-chan struct{} // closed once the process has exited and cmd.ProcessState is set
}

// startProcess starts cmd with its output in a log. kubenode watches lifeline, which is its file descriptor 3.
func startProcess(name string, cmd *exec.Cmd, logPath string, lifeline *os.File) (*process, error) {
	p := &process{name: name, cmd: cmd, logPath: logPath}
	log, err := os.OpenFile(p.logPath, os.O_CREATE|os.O_WRONLY|os.O_APPEND, 0o600)
	if err != nil {
		return nil, err
	}
	defer log.Close()
	cmd.Stdout, cmd.Stderr = log, log
	cmd.ExtraFiles = []*os.File{lifeline}
	cmd.Env = environment()
	// A group of its own, so that a terminal's Ctrl-C reaches only the parent,
	// which may still need the API while it cleans up.
	cmd.SysProcAttr.Setpgid = true
	if p.exited, err = child.Start(cmd); err != nil {
		return nil, fmt.Errorf("start %s: %w", name, err)
	}
	return p, nil
}

// environment is that of Kubernetes' programs, with more variables. In tests each runs Go code on one thread: all cores are
// busy with other tests, and more threads take up to a third more processor time to wait for one another.
// Each also collects garbage less often, which saves a quarter of its CPU time and uses more memory.
func environment(more ...string) []string {
	var env []string
	if testing.Testing() {
		env = []string{"GOMAXPROCS=1", "GOGC=400"} // the caller's environment takes precedence
	}
	return append(append(env, os.Environ()...), more...)
}

// stop ends the process, whose data nobody will read again, and waits for it.
func (p *process) stop() {
	_ = p.cmd.Process.Kill() // it fails only when the process is gone already
	<-p.exited
}

// failure describes the end of a process that should have gone on.
func (p *process) failure() error {
	return fmt.Errorf("%s ended: %v; the end of %s:\n%s", p.name, p.cmd.ProcessState, p.logPath, p.tail())
}

// tail is the end of the log, from the beginning of a line.
func (p *process) tail() []byte {
	log, err := os.ReadFile(p.logPath)
	if err != nil {
		return []byte(err.Error())
	}
	return tail(log)
}

// tail is the end of a text, from the beginning of a line.
func tail(text []byte) []byte {
	if len(text) > logTail {
		text = text[len(text)-logTail:]
		_, text, _ = bytes.Cut(text, []byte("\n"))
	}
	return text
}
