package cli

import (
	"context"
	"os"
	"os/signal"
	"syscall"
)

// catchSignals keeps a closed pipe, a hangup and repeated interrupts from killing the process, until it exits.
// An interrupt only cancels the returned context.
func catchSignals(ctx context.Context) context.Context {
	signal.Ignore(syscall.SIGPIPE, syscall.SIGHUP, os.Interrupt, syscall.SIGTERM) // also removes main's handler, which exits
	ctx, _ = signal.NotifyContext(ctx, os.Interrupt, syscall.SIGTERM)
	return ctx
}

// CancelOnHangup catches SIGHUP, so that temporary files are removed if the terminal closes.
func CancelOnHangup(ctx context.Context) (_ context.Context, stop func()) {
	if signal.Ignored(syscall.SIGHUP) { // under nohup
		return ctx, func() {}
	}
	return signal.NotifyContext(ctx, syscall.SIGHUP)
}
