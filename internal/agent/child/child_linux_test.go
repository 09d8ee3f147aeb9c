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
)

// Stop reaches a grandchild, with a process group and without one, as in a terminal.
func TestStopReachesGrandchildren(t *testing.T) {
	for _, o := range []Options{{}, {Shell: true}, {Tree: true}, {Tree: true, Shell: true}} {
		file := filepath.Join(t.TempDir(), "pid")
		p, err := StartWith([]string{"/bin/sh", "-c", `sh -c 'echo $$ > $PIDFILE; exec sleep 100'; true`}, map[string]string{"PIDFILE": file}, o)
		if err != nil {
			t.Fatal(err)
		}
		pid := 0
		for deadline := time.Now().Add(time.Minute); pid == 0 && time.Now().Before(deadline); time.Sleep(10 * time.Millisecond) {
			text, _ := os.ReadFile(file)
			pid, _ = strconv.Atoi(strings.TrimSpace(string(text)))
		}
		running := func() bool { return slices.ContainsFunc(processes(), func(s procStat) bool { return s.pid == pid }) }
		before := running()
		p.Stop(syscall.SIGTERM)
		if !before || running() {
			t.Errorf("%+v: the grandchild ran before Stop: %t, and after it: %t", o, before, running())
		}
	}
}
