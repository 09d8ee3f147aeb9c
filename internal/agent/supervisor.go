package agent

import (
	"context"
	"fmt"
	"maps"
	"os"
	"sync"
	"syscall"
	"time"

	"github.com/hashicorp/go-hclog"

	"github.com/strongroom/strongroom/internal/agent/child"
	"github.com/strongroom/strongroom/internal/agent/config"
	"github.com/strongroom/strongroom/operator/throttle"
)

// debounceDelay collects changes before a restart, so that a secret that sets several variables causes only one.
const debounceDelay = 100 * time.Millisecond

// signalExitBase plus a signal's number is the exit code of a process that the signal killed.
const signalExitBase = 128

// supervisor runs the process that receives secrets as environment variables.
type supervisor struct {
	config.Exec
	restartSignal syscall.Signal
	variableCount int
	logger        hclog.Logger

	mu      sync.Mutex
	values  map[string]string
	version int // incremented when a value changes
	changed chan struct{}
}

func newSupervisor(c *config.Config, logger hclog.Logger) (*supervisor, error) {
	restartSignal, err := child.ParseSignal(c.Exec.RestartSignal)
	if err != nil {
		return nil, err
	}

	names := map[string]bool{}
	for _, t := range c.Env {
		names[t.Variable] = true
	}

	return &supervisor{
		Exec:          *c.Exec,
		restartSignal: restartSignal,
		variableCount: len(names),
		logger:        logger,
		values:        map[string]string{},
		changed:       make(chan struct{}, 1),
	}, nil
}

func (s *supervisor) set(name, value string) {
	s.mu.Lock()
	defer s.mu.Unlock()

	if old, ok := s.values[name]; ok && old == value {
		return
	}
	s.values[name] = value
	s.version++

	select {
	case s.changed <- struct{}{}:
	default:
	}
}

// snapshot returns a copy of the variables and their version. The version is 0 until every variable has a value.
func (s *supervisor) snapshot() (map[string]string, int) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if len(s.values) < s.variableCount {
		return nil, 0
	}
	return maps.Clone(s.values), s.version
}

// run starts the process once all its variables have values, and restarts it when one changes. It returns when the process exits
// on its own or ctx is done.
func (s *supervisor) run(ctx context.Context) error {
	signals, release := child.Signals()
	defer release()

	var process *child.Process
	var done <-chan struct{}
	var due <-chan time.Time // fires when changes should be applied; nil if none are pending
	starts := throttle.Limiter{Policy: throttle.Restarts()}
	var interrupted time.Time // when the process was last told to exit
	runningVersion := 0       // the version of the variables that the process was started with

	for {
		select {
		case <-ctx.Done():
			if process != nil {
				process.Stop(syscall.SIGTERM)
				return exitError(process.Code())
			}
			return ctx.Err()

		case <-done:
			s.logger.Info("the process exited", "code", process.Code())
			stoppedBySignal := !interrupted.IsZero() || process.Code() > signalExitBase
			if stoppedBySignal { // its descendants must exit too
				process.Stop(syscall.SIGTERM)
			}
			return exitError(process.Code())

		case sig := <-signals:
			if sig == os.Interrupt || sig == syscall.SIGTERM {
				interrupted = time.Now()
				if process == nil {
					return exitError(signalExitBase + int(sig.(syscall.Signal)))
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
			values, version := s.snapshot()
			neverRestart := process != nil && s.KeepRunning
			if version == runningVersion || neverRestart {
				continue
			}
			if time.Since(interrupted) < child.GracePeriod { // the process was just told to exit, so do not restart it yet
				due = time.After(child.GracePeriod)
				continue
			}
			if delay := starts.Delay(); delay > 0 {
				s.logger.Warn("secrets change too often: postponing the restart", "restart in", delay.Round(time.Millisecond))
				due = time.After(delay)
				continue
			}

			if process != nil {
				s.logger.Info("a secret changed: restarting the process")
				process.Stop(s.restartSignal)
				values, version = s.snapshot() // the values may have changed while the process was stopping
			}

			next, err := s.start(values)
			if err != nil {
				return err
			}
			starts.Record()
			process, done = next, next.Done()
			runningVersion = version
		}
	}
}

// start starts the process, with its output appended to the configured files.
func (s *supervisor) start(values map[string]string) (*child.Process, error) {
	args, shell := child.Args(s.Command)
	o := child.Options{Tree: true, Shell: shell || s.Shell}

	for stream, path := range map[**os.File]string{&o.Stdout: s.Stdout, &o.Stderr: s.Stderr} {
		if path == "" {
			continue
		}
		f, err := os.OpenFile(path, os.O_WRONLY|os.O_CREATE|os.O_APPEND, 0o600)
		if err != nil {
			return nil, fmt.Errorf("exec: cannot open the output file of the process: %w", err)
		}
		defer f.Close()
		*stream = f
	}

	return child.StartWith(args, values, o)
}
