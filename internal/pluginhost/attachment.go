package pluginhost

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"sync/atomic"
	"time"

	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/metadata"
	"google.golang.org/grpc/status"

	"github.com/strongroom/strongroom/internal/pluginhost/pluginwire"
)

// maxMessage bounds a message from a plugin. It is above the largest request and the largest record.
const maxMessage = 64 << 20

// CallError describes a failed call. If neither flag is set, the plugin crashed or timed out, and the outcome is unknown.
type CallError struct {
	NotSent   bool // the plugin did not get the call
	Responded bool // the plugin itself returned the error
	Err       error
}

func (e *CallError) Error() string { return e.Err.Error() }

func (e *CallError) Unwrap() error { return e.Err }

// Attachment is an Instance in one process, from its setup until it is stopped or the process exits.
type Attachment struct {
	Command Command // of the process
	State   any     // for Spec.Setup to set

	id       string // tells the instances of one process apart
	worker   *worker
	timeouts Timeouts
	calls    sync.WaitGroup // of Instance.Use
	servers  []*grpc.Server // of Serve
	hung     atomic.Bool
}

// usable reports whether the attachment accepts new calls. A hung one also skips its cleanup call, which could block the process.
func (a *Attachment) usable() bool { return !a.hung.Load() && a.worker.usable() }

// Call calls a gRPC method at most once. It keeps ctx's deadline but ignores its cancellation, so that the result is
// not lost. Every error is a *CallError.
func (a *Attachment) Call(ctx context.Context, method string, in, out any) error {
	if err := ctx.Err(); err != nil {
		return &CallError{NotSent: true, Err: err}
	}

	start := time.Now()
	deadline := start.Add(a.timeouts.Call)
	if callerDeadline, ok := ctx.Deadline(); ok && callerDeadline.Before(deadline) {
		deadline = callerDeadline
	}
	ctx, cancel := context.WithDeadline(a.worker.ctx, deadline)
	defer cancel()

	var header, trailer metadata.MD
	err := a.worker.process.Conn.Invoke(metadata.AppendToOutgoingContext(ctx, "multiplex_id", a.id), method, in, out,
		grpc.MaxCallRecvMsgSize(maxMessage), grpc.Header(&header), grpc.Trailer(&trailer))
	if err == nil {
		return nil
	}

	replied := len(header)+len(trailer) > 0
	took := time.Since(start)
	pastDeadline := !time.Now().Before(deadline)
	return a.handleFailure(status.Convert(err), replied, took, pastDeadline)
}

// handleFailure classifies a failed call, and marks a hung instance for restart.
func (a *Attachment) handleFailure(s *status.Status, replied bool, took time.Duration, pastDeadline bool) error {
	switch {
	case pastDeadline || s.Code() == codes.DeadlineExceeded:
		if took >= a.timeouts.Hung { // its handler may never release a lock
			a.Command.Log.Warn("a call to the plugin timed out; moving the affected mount or connection to a new process")
			a.worker.retired.Store(true)
			a.hung.Store(true)
		}
		return &CallError{Err: fmt.Errorf("the plugin process did not respond within %s", took.Round(time.Second))}
	case s.Code() == codes.ResourceExhausted:
		return &CallError{Err: fmt.Errorf("a message to or from the plugin is too large: %s", s.Message())}
	case replied && s.Code() != codes.Unavailable && s.Code() != codes.Canceled: // a broken connection also causes these two
		return &CallError{Responded: true, Err: errors.New(s.Message())}
	}

	select { // so that the next call does not go to a process that is about to exit
	case <-a.worker.gone:
		return &CallError{Err: errors.New("the plugin process exited before it responded")}
	case <-time.After(2 * exitTimeout):
		return &CallError{Err: fmt.Errorf("the call failed: %s", s.Message())}
	}
}

// drain waits for the calls in flight, and then calls the cleanup method, if there is one.
func (a *Attachment) drain(cleanup string) {
	ctx, cancel := context.WithTimeout(a.worker.ctx, a.timeouts.Drain)
	defer cancel()

	idle := make(chan struct{})
	go func() {
		a.calls.Wait()
		close(idle)
	}()
	select {
	case <-idle:
	case <-ctx.Done():
	}

	if cleanup != "" && a.usable() {
		_ = a.Call(ctx, cleanup, &pluginwire.Empty{}, &pluginwire.Empty{}) // the instance is dropped either way
	}
	for _, s := range a.servers {
		s.Stop() // a call that is still running can no longer write
	}
}
