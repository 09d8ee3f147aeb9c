// Command runner runs the linters and tests for `make test` and `make check`.
// .ci/test installs the tools that they need, and then starts it in the root of the repository.
package main

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"os"
	"os/exec"
	"os/signal"
	"path/filepath"
	"slices"
	"syscall"
	"time"
)

func main() {
	check := flag.Bool("check", false, "test only what has changed, and retry nothing")
	base := flag.String("base", "", "with -check: the commit to compare with (default: the upstream branch, or else HEAD)")
	binaries := flag.String("binaries", "", "directory that caches the linked binaries (required)")
	elapsed := flag.Duration("elapsed", 0, "time spent before this command, to include in the total")
	flag.Parse()
	if *binaries == "" || flag.NArg() > 0 {
		flag.Usage()
		os.Exit(2)
	}
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM, syscall.SIGHUP)
	defer stop()
	r := &runner{dir: ".", binaries: *binaries, out: os.Stdout, retry: !*check, began: time.Now().Add(-*elapsed)}
	if err := planAndRun(ctx, r, *check, *base); err != nil {
		if !errors.Is(err, errFailed) {
			fmt.Fprintln(os.Stderr, "runner:", err)
		}
		os.Exit(1)
	}
}

func planAndRun(ctx context.Context, r *runner, check bool, base string) error {
	all, err := loadPackages(ctx, r.dir)
	if err != nil {
		return err
	}
	selected, lint := all.names(), []string{"lint"}
	if check {
		changed, since, err := changedFiles(ctx, r.dir, base)
		if err != nil {
			return err
		}
		if len(changed) == 0 {
			fmt.Fprintf(r.out, "== nothing has changed since %s; to check the last commit: make check BASE=HEAD~1\n", since)
			return nil
		}
		var linted []string
		selected, linted = all.affectedBy(changed)
		lint = lintTargets(changed, linted)
		fmt.Fprintf(r.out, "== files changed since %s: %d; packages to check: %d. Only make test runs all browser and cluster suites.\n",
			since, len(changed), len(selected))
	}
	if err := buildPrerequisites(ctx, r, all, selected); err != nil {
		return err
	}
	return r.run(ctx, plan(all, selected, lint))
}

// buildPrerequisites builds the test Kubernetes and our own binaries, if the selected tests use them.
func buildPrerequisites(ctx context.Context, r *runner, all packages, selected []string) error {
	needed := func(helper string) bool {
		return slices.ContainsFunc(selected, func(name string) bool { return name == helper || all.testDeps(name)[helper] })
	}
	goCommand := func(args ...string) error {
		cmd := r.command(ctx, 0, []string{"CGO_ENABLED=0"}, append([]string{"go"}, args...))
		cmd.Stderr = os.Stderr
		return cmd.Run()
	}
	if needed(kubernetesHelper) {
		if err := goCommand("run", "./test/helpers/kubetest/cmd/kubeup", "build"); err != nil {
			return fmt.Errorf("build the test Kubernetes: %w", err)
		}
	}
	if !needed(serversHelper) {
		return nil
	}
	dir := filepath.Join(r.binaries, "bin")
	if err := goCommand("build", "-buildvcs=false", "-o", dir+"/", "./cmd/strongroom", "./cmd/strongroom-operator"); err != nil {
		return fmt.Errorf("build the server and the operator: %w", err)
	}
	if err := os.Symlink("strongroom", filepath.Join(dir, "vault")); err != nil && !errors.Is(err, os.ErrExist) {
		return err
	}
	return os.Setenv("STRONGROOM_BIN_DIR", dir)
}

// output runs a command in dir and returns its standard output.
func output(ctx context.Context, dir, name string, args ...string) ([]byte, error) {
	cmd := exec.CommandContext(ctx, name, args...)
	cmd.Dir = dir
	out, err := cmd.Output()
	if exit, ok := errors.AsType[*exec.ExitError](err); ok {
		err = fmt.Errorf("%s %s: %w\n%s", name, args[0], err, exit.Stderr)
	}
	return out, err
}
