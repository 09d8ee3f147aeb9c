package main

import (
	"cmp"
	"fmt"
	"regexp"
	"slices"
	"strings"
	"time"
)

// The size of an excerpt from a failure. The full output is further up.
const (
	excerptTests = 5
	excerptLines = 8
	excerptWidth = 300
)

var resultLine = regexp.MustCompile(`(?m)^ *--- FAIL: .*\n`)

// summarize prints the last lines of a run. They repeat each failure, because logs often keep only their end.
func (r *runner) summarize() error {
	fmt.Fprintln(r.out, "\n== what each job took")
	slices.SortFunc(r.costs, func(a, b cost) int { return cmp.Compare(b.wall, a.wall) })
	for _, c := range r.costs {
		fmt.Fprintf(r.out, "%4.0f s, %4.0f s of CPU time\t%.120s\n", c.wall.Seconds(), c.cpu.Seconds(), c.job)
	}
	var skipped, flaky, failed []string
	passed := 0
	for _, o := range r.outcomes {
		for _, test := range o.skipped {
			reason, _, _ := strings.Cut(strings.TrimSpace(test.text), "\n")
			skipped = append(skipped, fmt.Sprintf("== skipped: %s %s: %s\n", o.name, test.name, reason))
		}
		switch {
		case o.passed && o.job.lint != nil:
		case o.passed:
			passed++
		case o.second != nil && o.second.passed:
			flaky = append(flaky, fmt.Sprintf("== FLAKY: %s passed on its second run. Its first failure:\n%s", o.title(), o.excerpt()))
		case o.second != nil:
			failed = append(failed, fmt.Sprintf("== FAILED twice: %s\n%s   On its second run: %s\n%s", o.title(), o.excerpt(), o.second.title(), o.second.excerpt()))
		case r.retry:
			failed = append(failed, fmt.Sprintf("== FAILED: %s (not retried: %s)\n%s", o.title(), o.noRetry, o.excerpt()))
		default:
			failed = append(failed, fmt.Sprintf("== FAILED: %s\n%s", o.title(), o.excerpt()))
		}
	}
	fmt.Fprint(r.out, "\n", strings.Join(slices.Concat(skipped, flaky, failed), ""))
	seconds := int(time.Since(r.began).Seconds())
	fmt.Fprintf(r.out, "== %d package runs passed, %d of them flaky, %d failed; %d min %d s\n",
		passed+len(flaky), len(flaky), len(failed), seconds/60, seconds%60)
	if len(failed) > 0 {
		return errFailed
	}
	return nil
}

// title names a failed package and its failed top-level tests.
func (r result) title() string {
	words := []string{r.name}
	for _, test := range r.failed {
		if name, _, _ := strings.Cut(test.name, "/"); !slices.Contains(words, name) {
			words = append(words, name)
		}
	}
	return strings.Join(words, " ")
}

// excerpt has the first lines of the first failed tests, or of the whole output if no test failed.
func (r result) excerpt() string {
	if len(r.failed) == 0 {
		return firstLines(r.output)
	}
	var text string
	for _, test := range r.failed[:min(len(r.failed), excerptTests)] {
		text += firstLines("--- " + test.name + "\n" + resultLine.ReplaceAllString(test.text, ""))
	}
	return text
}

func firstLines(text string) string {
	var out strings.Builder
	for i, line := range strings.Split(strings.TrimRight(text, "\n"), "\n") {
		if i == excerptLines {
			out.WriteString("   …\n")
			break
		}
		fmt.Fprintf(&out, "   %.*s\n", excerptWidth, line)
	}
	return out.String()
}
