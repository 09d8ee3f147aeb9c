package child

import (
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/strongroom/strongroom/test/helpers/poll"
	"github.com/strongroom/strongroom/test/helpers/testenv"
)

// Stop reaches a grandchild whether or not the child has its own process group. When the agent runs in a terminal, the child
// shares the agent's group.
func TestStopReachesGrandchildren(t *testing.T) {
	for _, o := range []Options{{}, {Shell: true}, {Tree: true}, {Tree: true, Shell: true}} {
		file := filepath.Join(t.TempDir(), "pid")
		p, err := Start([]string{"/bin/sh", "-c", `sh -c 'echo $$ > $PIDFILE; exec sleep 100'; true`}, map[string]string{"PIDFILE": file}, o)
		if err != nil {
			t.Fatal(err)
		}
		pid, _ := strconv.Atoi(awaitLine(t, file))
		running := func() bool { return slices.ContainsFunc(processes(), func(s procStat) bool { return s.pid == pid }) }
		before := running()
		p.Stop(syscall.SIGTERM)
		if !before || running() {
			t.Errorf("%+v: the grandchild ran before Stop: %t, and after it: %t", o, before, running())
		}
	}
}

// startScript runs a shell command line in a directory that contains the script "app". The script starts a worker. On SIGHUP, the
// script writes to the file "hup". The function returns once the worker is running.
func startScript(t *testing.T, line string, o Options) (p *Process, workerRuns func() bool) {
	t.Helper()
	t.Chdir(t.TempDir())
	const app = "trap 'echo app >> hup' HUP\nsh -c 'echo $$ > worker; exec sleep 100' &\nuntil wait; do :; done\n"
	if err := os.WriteFile("app", []byte(app), 0o600); err != nil {
		t.Fatal(err)
	}
	p, err := Start([]string{"/bin/sh", "-c", line}, nil, o)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { p.Stop(syscall.SIGTERM) })
	pid, _ := strconv.Atoi(awaitLine(t, "worker"))
	return p, func() bool { return slices.ContainsFunc(processes(), func(s procStat) bool { return s.pid == pid }) }
}

func awaitLine(t *testing.T, file string) string {
	t.Helper()
	var line []byte
	poll.Until(t, "a line in "+file, func() bool { line, _ = os.ReadFile(file); return len(line) > 0 })
	return strings.TrimSpace(string(line))
}

// If the command runs in a shell, SIGHUP goes to the application, unless the shell traps SIGHUP. The signal kills neither the shell
// nor a worker.
func TestForwardToAShellLine(t *testing.T) {
	testenv.CatchSIGHUP(t)
	for line, want := range map[string]string{
		"sh app; true": "app",
		"exec sh app":  "app",
		"trap 'echo shell >> hup' HUP; sh app & until wait; do :; done": "shell",
	} {
		t.Run(line, func(t *testing.T) {
			p, workerRuns := startScript(t, line, Options{Tree: true, Shell: true})
			p.Forward(syscall.SIGHUP)
			got := awaitLine(t, "hup")
			time.Sleep(200 * time.Millisecond) // if this wait is too short, the test may miss a bug, but it cannot fail by mistake
			if got != want || p.exited() || !workerRuns() {
				t.Errorf("%q got the signal, want %q; the process exited: %t; the worker runs: %t", got, want, p.exited(), workerRuns())
			}
		})
	}
}

// A forwarded signal kills a wrapper process and orphans its children. Stop finds those children even if the wrapper has no
// process group of its own. The wrapper shares the agent's group when the agent runs in a terminal.
func TestStopAfterAForwardedSignal(t *testing.T) {
	p, workerRuns := startScript(t, "sh app; true", Options{})
	before := workerRuns()
	p.Forward(syscall.SIGTERM)
	<-p.Done()
	p.Stop(syscall.SIGTERM)
	if !before || workerRuns() {
		t.Errorf("the worker ran before the signal: %t, and after Stop: %t", before, workerRuns())
	}
}
