package main

import (
	"context"
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/strongroom/strongroom/test/helpers/violation"
)

// writeFiles writes files below dir.
func writeFiles(t *testing.T, dir string, files map[string]string) {
	t.Helper()
	for name, text := range files {
		path := filepath.Join(dir, name)
		if err := errors.Join(os.MkdirAll(filepath.Dir(path), 0o700), os.WriteFile(path, []byte(text), 0o600)); err != nil {
			t.Fatal(err)
		}
	}
}

// testFile is a test that appends a byte to the file "runs" and then runs body, in which first is true on the first run.
func testFile(body string) string {
	return `package p

import (
	"os"
	"testing"
)

func TestIt(t *testing.T) {
	runs, _ := os.ReadFile("runs")
	os.WriteFile("runs", append(runs, 'x'), 0o600)
	first := len(runs) == 0
	_ = first
	` + body + `
}
`
}

// newRunner runs the real go test in a module with a package for each test body.
func newRunner(t *testing.T, bodies map[string]string) (*runner, *strings.Builder) {
	t.Helper()
	out := &strings.Builder{}
	r := &runner{dir: t.TempDir(), binaries: t.TempDir(), retry: true, began: time.Now(), out: out}
	files := map[string]string{"go.mod": "module m\n\ngo 1.26\n"}
	for name, body := range bodies {
		files[name+"/p_test.go"] = testFile(body)
	}
	writeFiles(t, r.dir, files)
	return r, out
}

func runsOf(r *runner, name string) int {
	runs, _ := os.ReadFile(filepath.Join(r.dir, name, "runs")) // missing if it never ran
	return len(runs)
}

func TestRetry(t *testing.T) {
	const race = `if first { n, done := 0, make(chan bool); go func() { n++; close(done) }(); n++; <-done }`
	for name, c := range map[string]struct {
		body      string
		race      bool
		check     bool
		runs      int
		passes    bool
		lastLines string
	}{
		"passes": {body: `t.Log("chatter")`, runs: 1, passes: true, lastLines: "== 2 package runs passed, 0 of them flaky, 0 failed"},
		"skips":  {body: `t.Skip("no tool")`, runs: 1, passes: true, lastLines: "== skipped: m/p TestIt: p_test.go:13: no tool\n== 2 package runs passed"},
		"flaky": {body: `t.Run("sub", func(t *testing.T) { if first { t.Error("missed a deadline") } })`, runs: 2, passes: true,
			lastLines: "== FLAKY: m/p TestIt passed on its second run. Its first failure:\n   --- TestIt\n   --- TestIt/sub\n" +
				"       p_test.go:13: missed a deadline\n== 2 package runs passed, 1 of them flaky, 0 failed"},
		"prints a stack":       {body: `if first { t.Error("a warning\ngoroutine 7 [running]:") }`, runs: 2, passes: true, lastLines: "== FLAKY"},
		"exits once":           {body: `if first { os.Exit(1) }`, runs: 2, passes: true, lastLines: "== FLAKY: m/p TestIt passed"},
		"fails twice":          {body: `t.Error("wrong")`, runs: 2, lastLines: "== FAILED twice: m/p TestIt\n"},
		"panics on second run": {body: `if first { t.Fatal("slow") }; panic("boom")`, runs: 2, lastLines: "panic: boom"},
		"skips on second run":  {body: `if first { t.Fatal("slow") }; t.Skip("gone")`, runs: 2, lastLines: "== FAILED twice: m/p TestIt\n"},
		"make check":           {body: `if first { t.Error("slow") }`, check: true, runs: 1, lastLines: "== FAILED: m/p TestIt\n"},
		"data race":            {body: race, race: true, runs: 1, lastLines: "(not retried: a data race)"},
		"panic":                {body: `if first { panic("boom") }`, runs: 1, lastLines: "(not retried: a panic)"},
		"panic in a goroutine": {body: `if first { go panic("boom"); select {} }`, runs: 1, lastLines: "(not retried: a panic)"},
		"panic of a server":    {body: `if first { t.Error("its log:\npanic: boom") }`, runs: 1, lastLines: "(not retried: a panic)"},
		"fatal error":          {body: `if first { var f func(); go f() }`, runs: 1, lastLines: "(not retried: a panic)"},
		"lost write": {body: `if first { t.Error("slow"); t.Error("` + violation.Marker + `gone") }`, runs: 1,
			lastLines: "(not retried: a lost write or stale read)"},
		"compile error": {body: `undefined()`, lastLines: "(not retried: it does not compile)"},
	} {
		t.Run(name, func(t *testing.T) {
			r, out := newRunner(t, map[string]string{"p": c.body, "q": ""})
			r.retry = !c.check
			err := r.run(t.Context(), []lane{{1, []job{{id: "job", race: c.race, packages: []string{"./p", "./q"}}}}})
			if c.passes && err != nil || !c.passes && !errors.Is(err, errFailed) {
				t.Errorf("the run returns %v", err)
			}
			if p, q := runsOf(r, "p"), runsOf(r, "q"); p != c.runs || q != 1 {
				t.Errorf("the package ran %d times and its neighbour %d times, want %d and 1", p, q, c.runs)
			}
			_, summary, _ := strings.Cut(out.String(), "== what each job took")
			if !strings.Contains(summary, c.lastLines) || strings.Contains(out.String(), "chatter") {
				t.Errorf("want a summary with %q, and no log of a passed test", c.lastLines)
			}
			if t.Failed() {
				t.Log(out)
			}
		})
	}
}

// The retry comes after all other jobs, and keeps the flags of its own.
func TestRetryRunsAloneWithItsFlags(t *testing.T) {
	r, out := newRunner(t, map[string]string{
		"p":    `if _, err := os.Stat("../slow/done"); first || err != nil || !testing.Short() { t.Error("not alone, or not short") }`,
		"slow": `for { if _, err := os.Stat("../p/runs"); err == nil { break } }; os.WriteFile("done", nil, 0o600)`,
	})
	err := r.run(t.Context(), []lane{
		{1, []job{{id: "a", flags: "-short", packages: []string{"./p"}}}},
		{1, []job{{id: "b", flags: "-timeout=2m", packages: []string{"./slow"}}}},
	})
	if before, _, _ := strings.Cut(out.String(), "once more, alone"); err != nil || !strings.Contains(before, "ok  \tm/slow") {
		t.Errorf("%v\n%s", err, out)
	}
}

func TestFailuresOutsideTestsAreFinal(t *testing.T) {
	for want, j := range map[string]job{
		"not formatted":     {lint: []string{"lint"}},
		"-count":            {id: "job", flags: "-count=x", packages: []string{"./p"}},
		"m/missing":         {id: "job", packages: []string{"m/missing"}},
		"No rule to make t": {lint: []string{"other"}},
	} {
		r, out := newRunner(t, map[string]string{"p": ""})
		t.Setenv("LC_ALL", "C")
		writeFiles(t, r.dir, map[string]string{"Makefile": "lint:\n\techo not formatted; exit 1\n"})
		err := r.run(t.Context(), []lane{{1, []job{j}}})
		if !errors.Is(err, errFailed) || !strings.Contains(out.String(), want) || strings.Contains(out.String(), "once more") {
			t.Errorf("%s: %v\n%s", want, err, out)
		}
	}
}

// If go test dies, as by the OOM killer, a passed retry of the running package must not hide those that never ran.
func TestPackagesThatNeverRanFail(t *testing.T) {
	r, out := newRunner(t, map[string]string{"p": `if first { parent, _ := os.FindProcess(os.Getppid()); parent.Kill() }`, "q": ""})
	err := r.run(t.Context(), []lane{{1, []job{{id: "job", packages: []string{"./p", "./q"}}}}})
	if !errors.Is(err, errFailed) || !strings.Contains(out.String(), "of 2 packages)") {
		t.Errorf("%v\n%s", err, out)
	}
}

func TestPackageWhoseTestsAreExcluded(t *testing.T) {
	r, out := newRunner(t, nil)
	writeFiles(t, r.dir, map[string]string{"p/p.go": "package p\n", "p/p_test.go": "//go:build never\n\npackage p\n"})
	if err := r.run(t.Context(), []lane{{1, []job{{id: "job", packages: []string{"./p"}}}}}); err != nil {
		t.Errorf("%v\n%s", err, out)
	}
}

func TestInterruptedRunFails(t *testing.T) {
	r, out := newRunner(t, map[string]string{"p": ""})
	ctx, cancel := context.WithCancel(t.Context())
	cancel()
	if err := r.run(ctx, []lane{{1, []job{{id: "job", packages: []string{"./p"}}}}}); err == nil || strings.Contains(out.String(), "passed") {
		t.Errorf("%v\n%s", err, out)
	}
}
