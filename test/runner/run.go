package main

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"slices"
	"strconv"
	"sync"
	"syscall"
	"time"

	"github.com/strongroom/strongroom/test/helpers/nometadata"
)

// errFailed means that tests or linters failed, and that the summary has named them.
var errFailed = errors.New("failed")

// runner runs jobs and reports their results.
type runner struct {
	dir      string // root of the module
	binaries string // cache of linked binaries
	retry    bool
	began    time.Time

	mu       sync.Mutex // guards the rest while lanes run
	out      io.Writer
	outcomes []*outcome
	costs    []cost
}

// outcome is a result with the job that produced it.
type outcome struct {
	result
	job    job
	second *result // of the retry; nil if there was none
}

// cost is the time that a job took.
type cost struct {
	job       job
	wall, cpu time.Duration
}

// run runs all lanes at once. It then retries each failed package alone, and prints the summary.
func (r *runner) run(ctx context.Context, lanes []lane) error {
	var workers sync.WaitGroup
	for _, l := range lanes {
		queue := make(chan job, len(l.jobs))
		for _, j := range l.jobs {
			queue <- j
		}
		close(queue)
		for range l.workers {
			workers.Go(func() {
				for j := range queue {
					r.record(j, r.runJob(ctx, j))
				}
			})
		}
	}
	workers.Wait()
	for _, o := range r.outcomes {
		if r.retry && !o.passed && o.noRetry == "" && ctx.Err() == nil {
			r.runAgain(ctx, o)
		}
	}
	if ctx.Err() != nil {
		return errors.New("interrupted")
	}
	return r.summarize()
}

func (r *runner) record(j job, results []result) {
	r.mu.Lock()
	defer r.mu.Unlock()
	for _, result := range results {
		r.outcomes = append(r.outcomes, &outcome{result: result, job: j})
	}
}

// runAgain runs a failed package with the flags of its job, at normal priority.
func (r *runner) runAgain(ctx context.Context, o *outcome) {
	fmt.Fprintf(r.out, "\n== running %s once more, alone\n", o.name)
	j := o.job
	j.nice, j.packages = 0, []string{o.name}
	for _, result := range r.runJob(ctx, j) {
		if o.second == nil || o.second.passed {
			o.second = &result
		}
	}
	if o.second == nil || !o.second.passed {
		return
	}
	for _, skipped := range o.second.skipped {
		if slices.ContainsFunc(o.failed, func(failed testOutput) bool { return failed.name == skipped.name }) {
			o.second.passed, o.second.failed = false, append(o.second.failed, skipped) // a skip is not a pass
		}
	}
}

// runJob runs a job and prints its output in one piece. If the job fails, so does at least one of its results.
func (r *runner) runJob(ctx context.Context, j job) []result {
	args, env := j.commandLine(r.binaries)
	cmd := r.command(ctx, j.nice, env, args)
	began := time.Now()
	out, err := cmd.CombinedOutput()
	if ctx.Err() != nil {
		return nil
	}
	results, other := parseResults(string(out))
	failedPackage := slices.ContainsFunc(results, func(r result) bool { return !r.passed })
	fail := func(reason string) {
		text := fmt.Sprintf("%sFAIL\t%s: %v\n", other, j, err)
		results, other = append(results, result{name: j.String(), output: text, noRetry: reason}), ""
	}
	switch {
	case j.lint != nil && err == nil:
		results, other = []result{{name: j.String(), passed: true, output: "ok  \tlinters\n"}}, ""
	case j.lint != nil:
		fail("linters are deterministic")
	case len(results) != len(j.packages):
		fail(fmt.Sprintf("go test started only %d of %d packages", len(results), len(j.packages)))
	case err != nil && !failedPackage:
		fail("go test itself failed")
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	fmt.Fprint(r.out, other)
	for _, result := range results {
		fmt.Fprint(r.out, result.output)
	}
	if state := cmd.ProcessState; state != nil {
		r.costs = append(r.costs, cost{j, time.Since(began), state.UserTime() + state.SystemTime()})
	}
	return results
}

// command prepares a command in its own process group, so that cancelling ctx also stops its children.
func (r *runner) command(ctx context.Context, nice int, env, args []string) *exec.Cmd {
	cmd := exec.CommandContext(ctx, "nice", append([]string{"-n", strconv.Itoa(nice)}, args...)...)
	cmd.Dir, cmd.Env = r.dir, slices.Concat(os.Environ(), nometadata.Env(), env)
	cmd.SysProcAttr = &syscall.SysProcAttr{Setpgid: true}
	cmd.Cancel = func() error { return syscall.Kill(-cmd.Process.Pid, syscall.SIGTERM) }
	cmd.WaitDelay = 10 * time.Second
	return cmd
}
