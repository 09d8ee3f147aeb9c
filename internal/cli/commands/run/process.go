package run

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"os/signal"
	"syscall"

	"github.com/strongroom/strongroom/internal/agent/child"
	"github.com/strongroom/strongroom/internal/cli"
)

const exitCannotRun = 126 // the code that shells use

// findProgram returns the path of the program's executable.
func (r *runner) findProgram() (string, error) {
	program, err := exec.LookPath(r.Args[0])
	if err == nil {
		return program, nil
	}

	code := exitCannotRun
	if errors.Is(err, exec.ErrNotFound) || errors.Is(err, os.ErrNotExist) {
		code = cli.ExitUnknown
	}
	return "", &cli.Error{Code: code, Err: fmt.Errorf("the command cannot be run: %w", err)}
}

// replaceProcess replaces this process with the program. It returns only if that fails.
func (r *runner) replaceProcess(program string) error {
	err := syscall.Exec(program, r.Args, child.Environment(r.variables())) //nolint:gosec // the user chose this command
	return r.startError(fmt.Errorf("the command %s cannot be run: %w", program, err))
}

// startError explains the system's "argument list too long", which names neither the variable nor the limit.
func (r *runner) startError(err error) error {
	if errors.Is(err, syscall.E2BIG) {
		if cause := child.CheckSize(r.Args, r.variables()); cause != nil {
			err = fmt.Errorf("%w, because %w", err, cause)
		}
	}
	return &cli.Error{Code: exitCannotRun, Err: err}
}

// runChild runs the program once as a child process, and revokes the leases when it exits.
func (r *runner) runChild(ctx context.Context) error {
	signals, release := catchSignals(!r.hasLeases()) // -mask must not undo nohup
	defer release()

	output := maskedOutput{enabled: r.masked}
	output.addSecrets(r.IO, r.secretVariables)
	process, err := output.start(r.Args, r.variables(), child.Options{})
	if err != nil {
		r.revoke(r.leases())
		return r.startError(err)
	}

	stopRenewals := func() {}
	if r.hasLeases() {
		stopRenewals = r.startRenewals(ctx)
	}
	for {
		select {
		case s := <-signals:
			if !child.SentByTerminal(s) {
				process.Signal(s)
			}
		case <-process.Done():
			stopRenewals()
			r.revoke(r.leases())
			return output.finish(r.IO, process.Code(), signals)
		}
	}
}

// catchSignals catches the signals that are meant for the program, until release is called.
func catchSignals(keepsNohup bool) (signals <-chan os.Signal, release func()) {
	ignoresHangup := signal.Ignored(syscall.SIGHUP)
	signals, releaseSignals := child.Signals()
	if ignoresHangup && keepsNohup {
		signal.Ignore(syscall.SIGHUP)
	}

	// A closed reader must not kill this process before it has revoked the leases.
	brokenPipe := make(chan os.Signal, 1)
	signal.Notify(brokenPipe, syscall.SIGPIPE)

	return signals, func() {
		signal.Stop(brokenPipe)
		releaseSignals()
	}
}
