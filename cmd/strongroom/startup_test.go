//go:build !race

package main

import (
	"os"
	"os/exec"
	"regexp"
	"strconv"
	"testing"
)

// Every server, agent and command pays for the globals of all linked packages. Regular expressions with counted
// repeats are the usual cause: {1,253} allocates 230 KB. With -v, the test lists what each package allocates.
func TestStartupAllocations(t *testing.T) {
	const budget = 4400 << 10
	cmd := exec.CommandContext(t.Context(), os.Args[0], "-test.run=^$")
	cmd.Env = []string{"GODEBUG=inittrace=1"}
	trace, err := cmd.CombinedOutput()
	if err != nil {
		t.Fatalf("%v\n%s", err, trace)
	}
	total := 0
	for _, m := range regexp.MustCompile(`(?m)^init (\S+) .* (\d+) bytes`).FindAllStringSubmatch(string(trace), -1) {
		size, _ := strconv.Atoi(m[2])
		if total += size; size >= 16<<10 {
			t.Logf("%4d KiB %s", size>>10, m[1])
		}
	}
	if total == 0 || total > budget {
		t.Errorf("initializing packages allocates %d KiB, want 1 to %d: build large globals on first use", total>>10, budget>>10)
	}
}
