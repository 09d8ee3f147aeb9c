package main

import (
	"encoding/json"
	"regexp"
	"slices"
	"strings"

	"github.com/strongroom/strongroom/test/helpers/violation"
)

// result is the outcome of one package in one job, or of the linters.
type result struct {
	name    string // the package's import path
	passed  bool
	output  string // as go test prints it without -v
	failed  []testOutput
	skipped []testOutput
	noRetry string // why a failure is final; empty if it may be retried
}

// testOutput is what one test logged.
type testOutput struct{ name, text string }

// event is a line of go test -json.
type event struct{ Action, Package, Test, Output, FailedBuild string }

// transcript collects the events of one package.
type transcript struct {
	tests   []string // in the order of their start
	logs    map[string]*strings.Builder
	actions map[string]string // how each test ended; the key "" is the package itself
	noBuild bool
}

// parseResults splits the output of go test -json by package. other is the rest, such as compiler errors.
func parseResults(output string) (results []result, other string) {
	var names []string
	transcripts := map[string]*transcript{}
	for line := range strings.Lines(output) {
		var e event
		if json.Unmarshal([]byte(line), &e) != nil {
			e = event{Output: line}
		}
		if e.Package == "" {
			other += e.Output
			continue
		}
		if transcripts[e.Package] == nil {
			names = append(names, e.Package)
			transcripts[e.Package] = &transcript{logs: map[string]*strings.Builder{"": {}}, actions: map[string]string{}}
		}
		transcripts[e.Package].add(e)
	}
	for _, name := range names {
		results = append(results, transcripts[name].result(name))
	}
	return results, other
}

var progressLine = regexp.MustCompile(`^=== (RUN|PAUSE|CONT|NAME) `)

func (t *transcript) add(e event) {
	if t.logs[e.Test] == nil {
		t.tests, t.logs[e.Test] = append(t.tests, e.Test), &strings.Builder{}
	}
	switch e.Action {
	case "output":
		if !progressLine.MatchString(e.Output) {
			t.logs[e.Test].WriteString(e.Output)
		}
	case "pass", "fail", "skip":
		t.actions[e.Test] = e.Action
		t.noBuild = t.noBuild || e.FailedBuild != ""
	}
}

func (t *transcript) result(name string) result {
	r := result{name: name, passed: t.actions[""] == "pass" || t.actions[""] == "skip"} // skip: build tags exclude all its tests
	var everything strings.Builder
	for _, test := range t.tests {
		logged := testOutput{test, t.logs[test].String()}
		everything.WriteString(logged.text)
		switch action := t.actions[test]; {
		case action == "skip":
			r.skipped = append(r.skipped, logged)
		case action != "pass" && !r.passed: // it failed, or the process exited while it ran
			r.failed = append(r.failed, logged)
			r.output += logged.text
		}
	}
	own := t.logs[""].String()
	if r.passed {
		lines := slices.Collect(strings.Lines(own))
		r.output = strings.Join(lines[max(0, len(lines)-1):], "") // the line that begins with "ok"
		return r
	}
	r.output += own
	r.noRetry = noRetryReason(everything.String() + own)
	if t.noBuild {
		r.noRetry = "it does not compile"
	}
	return r
}

// panicLine matches how Go reports a panic or a fatal error, also inside the log of a server that a test prints.
// A stack trace alone is not one: controller-runtime prints it with a warning.
var panicLine = regexp.MustCompile(`\b(panic|fatal error): |\bpanic serving `)

// noRetryReason names the failure in a package's output that a second run must not hide, if there is one.
// It needs the output of passed tests too: go test attributes a line to whichever test reported last.
func noRetryReason(output string) string {
	switch {
	case strings.Contains(output, "WARNING: DATA RACE"), strings.Contains(output, "race detected during execution of test"):
		return "a data race"
	case strings.Contains(output, violation.Marker):
		return "a lost write or stale read"
	case panicLine.MatchString(output):
		return "a panic"
	}
	return ""
}
