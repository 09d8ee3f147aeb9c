package pkill

import (
	"fmt"
	"strings"
	"syscall"
	"testing"
	"testing/fstest"
)

// These tests send no signals. The tests in test/integration/charts do: they run the real pkill in a PID namespace.

func podProcesses() fstest.MapFS {
	proc := fstest.MapFS{"self/stat": {}, "99/cmdline": {}} // process 99 exits while its files are being read
	add := func(pid, parent, user, started int, state, name string, args ...string) {
		file := func(base, text string) { proc[fmt.Sprint(pid, "/", base)] = &fstest.MapFile{Data: []byte(text)} }
		file("stat", fmt.Sprintf("%d (%s) %s %d%s %d 0\n", pid, name, state, parent, strings.Repeat(" 0", 17), started))
		file("status", fmt.Sprintf("Name:\tx\nUid:\t5\t%d\t5\t5\nGid:\t0\n", user))
		file("cmdline", strings.Join(args, "\x00")+"\x00")
	}
	add(1, 0, 65535, 1, "S", "pause", "/pause")
	add(7, 0, 100, 30, "S", "nginx", "nginx: master process")
	add(12, 7, 100, 20, "R", "nginx", "nginx: worker process")
	add(13, 7, 100, 40, "Z", "nginx")
	add(20, 0, 100, 50, "S", "a) (b", "/opt/a-very-long-program-name", "-jar", "app.jar")
	add(30, 0, 0, 60, "S", "rooted", "rooted")
	add(40, 0, 100, 70, "R", "pkill", "pkill", "-f", "app.jar")
	return proc
}

func runCommand(proc fstest.MapFS, name string, args []string) string {
	var out strings.Builder
	kill := func(pid int, s syscall.Signal) error {
		if pid == 30 {
			return syscall.EPERM
		}
		fmt.Fprintf(&out, "%d<%d ", pid, s)
		return nil
	}
	code := command{name, proc, 40, kill, &out, &out}.run(args)
	return fmt.Sprint(strings.ReplaceAll(strings.TrimSuffix(out.String(), usage), "\n", " "), "exit ", code)
}

func TestCommands(t *testing.T) {
	for line, want := range map[string]string{
		"pkill nginx":             "7<15 12<15 exit 0",
		"pkill -HUP nginx":        "7<1 12<1 exit 0",
		"pkill -SIGHUP -o nginx":  "12<1 exit 0",
		"pkill -n nginx -9":       "7<9 exit 0",
		"pkill -0 -P 7":           "12<0 exit 0",
		"pkill -ef app.jar":       "20<15 a) (b killed (pid 20) exit 0",
		"pkill app.jar":           "exit 1",
		"pkill -x ngin|pause":     "1<15 exit 0",
		"pkill rooted":            "pkill: cannot signal rooted (pid 30): operation not permitted: run the agent as the application's user, with the annotation vault.hashicorp.com/agent-run-as-same-user exit 1",
		"pgrep long-program-name": "20 exit 0",
		"pgrep -l -u100 n.+x":     "7 nginx 12 nginx exit 0",
		"pgrep -af -- -jar":       "20 /opt/a-very-long-program-name -jar app.jar exit 0",
		"pgrep -v -u 100":         "1 30 exit 0",
		"pkill":                   "pkill: specify exactly one pattern exit 2",
		"pkill -HUP ":             "pkill: specify exactly one pattern exit 2",
		"pkill a b":               "pkill: specify exactly one pattern exit 2",
		"pkill -HOP nginx":        "pkill: -HOP: unknown option or signal exit 2",
		"pkill -P -1 nginx":       `pkill: -P: "-1" is not a process ID exit 2`,
		"pkill nginx -u":          `pkill: -u: unknown user "" exit 2`,
		"pgrep -HUP nginx":        "pgrep: -HUP: unknown option or signal exit 2",
		"pkill -x a)|(.*":         "pkill: error parsing regexp: unexpected ): `a)|(.*` exit 2",
	} {
		args := strings.Split(line, " ")
		if got := runCommand(podProcesses(), args[0], args[1:]); got != want {
			t.Errorf("%s\ngot  %s\nwant %s", line, got, want)
		}
	}
}

func FuzzCommand(f *testing.F) {
	f.Add("-HUP -fx -P1 a", "50 (a) S 1")
	f.Fuzz(func(t *testing.T, args, stat string) {
		proc := podProcesses()
		proc["50/stat"] = &fstest.MapFile{Data: []byte(stat)}
		if got := runCommand(proc, "pkill", strings.Split(args, " ")); strings.HasPrefix(got, "40<") || strings.Contains(got, " 40<") && !strings.HasSuffix(got, "exit 2") {
			t.Errorf("pkill signals itself: %s", got)
		}
	})
}
