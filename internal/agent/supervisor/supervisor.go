// Package supervisor runs a process with secrets as environment variables, and restarts it when they change.
package supervisor

import (
	"context"
	"maps"
	"os"
	"slices"
	"sync"
	"syscall"
	"time"

	"github.com/strongroom/strongroom/internal/agent/child"
	"github.com/strongroom/strongroom/internal/client/throttle"
)

// debounceDelay collects changes before a restart, so that a secret that sets several variables causes only one.
const debounceDelay = 100 * time.Millisecond

// signalExitBase plus a signal's number is the exit code of a process that the signal killed.
const signalExitBase = 128

// Options configures a Supervisor. Run calls the functions on its own goroutine.
type Options struct {
	Start         func(variables map[string]string) (*child.Process, error)
	RestartSignal syscall.Signal
	KeepRunning   bool // never restart the process

	OnRestart  func(changedNames []string)
	OnPostpone func(delay time.Duration) // the variables change too often

	OnAwaitExit func(delay time.Duration) // optional; a restart waits, because the process was told to exit
}

// Supervisor runs one process at a time.
type Supervisor struct {
	options Options
	changed chan struct{}

	mu        sync.Mutex
	variables map[string]string
}

// New returns a Supervisor that has no variables yet.
func New(o Options) *Supervisor {
	if o.OnAwaitExit == nil {
		o.OnAwaitExit = func(time.Duration) {}
	}
	return &Supervisor{options: o, changed: make(chan struct{}, 1)}
}

// Set replaces all variables.
func (s *Supervisor) Set(variables map[string]string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.variables = maps.Clone(variables)

	select {
	case s.changed <- struct{}{}:
	default:
	}
}

func (s *Supervisor) latest() map[string]string {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.variables
}

// Run starts the process after the first Set, and forwards signals to it. When the process exits on its own or ctx is done, Run
// returns its exit code.
func (s *Supervisor) Run(ctx context.Context, signals <-chan os.Signal) (code int, err error) {
	var process *child.Process
	var done <-chan struct{}
	var running map[string]string // the variables that the process was started with
	var due <-chan time.Time      // fires when changes should be applied; nil if none are pending
	starts := throttle.Limiter{Policy: throttle.Restarts()}
	var interrupted time.Time // when the process was last told to exit

	for {
		select {
		case <-ctx.Done():
			if process == nil {
				return 0, ctx.Err()
			}
			process.Stop(syscall.SIGTERM)
			return process.Code(), nil

		case <-done:
			stoppedBySignal := !interrupted.IsZero() || process.Code() > signalExitBase
			if stoppedBySignal { // its descendants must exit too
				process.Stop(syscall.SIGTERM)
			}
			return process.Code(), nil

		case sig := <-signals:
			if isExitRequest(sig) {
				interrupted = time.Now()
				if process == nil {
					return exitCode(sig), nil
				}
			}
			if process != nil {
				process.Forward(sig)
			}

		case <-s.changed:
			if due == nil {
				due = time.After(debounceDelay)
			}

		case <-due:
			due = nil
			changed := changedNames(running, s.latest())
			needsRestart := len(changed) > 0 && !s.options.KeepRunning
			if process != nil && !needsRestart {
				continue
			}
			if delay := child.GracePeriod - time.Since(interrupted); !interrupted.IsZero() && delay > 0 {
				s.options.OnAwaitExit(delay)
				due = time.After(delay) // the process was just told to exit, so do not restart it yet
				continue
			}
			if delay := starts.Delay(); delay > 0 {
				s.options.OnPostpone(delay)
				due = time.After(delay)
				continue
			}

			if process != nil {
				s.options.OnRestart(changed)
				process.Stop(s.options.RestartSignal)
				if sig := pendingExitRequest(signals); sig != nil {
					return exitCode(sig), nil
				}
			}

			running = s.latest() // the values may have changed while the process was stopping
			process, err = s.options.Start(running)
			if err != nil {
				return 0, err
			}
			starts.Record()
			done = process.Done()
		}
	}
}

// changedNames returns the sorted names of the variables that were added, changed or removed.
func changedNames(before, after map[string]string) []string {
	var names []string
	for name, value := range after {
		if old, existed := before[name]; !existed || old != value {
			names = append(names, name)
		}
	}
	for name := range before {
		if _, exists := after[name]; !exists {
			names = append(names, name)
		}
	}

	slices.Sort(names)
	return names
}

// pendingExitRequest drops the signals that were meant for a process that has now stopped, and returns the first that asks for an exit.
// The next process would never see a Ctrl-C from before its start.
func pendingExitRequest(signals <-chan os.Signal) os.Signal {
	for len(signals) > 0 {
		if sig := <-signals; isExitRequest(sig) {
			return sig
		}
	}
	return nil
}

func isExitRequest(sig os.Signal) bool { return sig == os.Interrupt || sig == syscall.SIGTERM }

func exitCode(sig os.Signal) int { return signalExitBase + int(sig.(syscall.Signal)) }
