package repository_test

import (
	"os"
	"os/exec"
	"strings"
	"testing"
)

// Go fails at the end of -fuzztime only after a rare race, so a script replays the output of go test.
func TestFuzzScriptReportsOnlyFindings(t *testing.T) {
	t.Chdir(root)
	const (
		progress   = "fuzz: elapsed: 3s, execs: 9000 (3000/sec), new interesting: 1 (total: 4)\n"
		failure    = progress + "--- FAIL: FuzzParse (3.01s)\n"
		input      = "    \n    Failing input written to testdata/fuzz/FuzzParse/0a1b\n"
		minimizing = "fuzz: minimizing 51-byte failing input file\n"
		end        = "FAIL\nexit status 1\nFAIL\texample\t3.020s\n"
	)
	tests := []struct {
		name, output, status string
		passes               bool
	}{
		{"no finding", progress + "PASS\n", "0", true},
		{"the time ended", failure + "    context deadline exceeded\n" + end, "1", true},
		{"the target timed out", failure + "    --- FAIL: FuzzParse (1.00s)\n        a_test.go:9: context deadline exceeded\n" + input + end, "1", false},
		{"a finding as the time ended", minimizing + failure + "    context deadline exceeded\n" + end, "1", false},
		{"the fuzzer never ran", "PASS\n", "0", false},
	}

	script, err := os.ReadFile(".ci/fuzz")
	if err != nil {
		t.Fatal(err)
	}
	const fakes = `go() { printf %s "$OUTPUT"; return "$STATUS"; }; git() { echo 'a/a_test.go:func FuzzParse'; }` + "\n"

	for _, test := range tests {
		cmd := exec.CommandContext(t.Context(), "bash", "-c", fakes+string(script), ".ci/fuzz", "3s")
		cmd.Env = append(os.Environ(), "OUTPUT="+test.output, "STATUS="+test.status)
		out, err := cmd.CombinedOutput()

		want := "0 passed, 1 failed\n"
		if test.passes {
			want = "1 passed, 0 failed\n"
		}
		if (err == nil) != test.passes || !strings.HasSuffix(string(out), want) {
			t.Errorf("%s: error %v, want %q in:\n%s", test.name, err, want, out)
		}
	}
}
