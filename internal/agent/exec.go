package agent

import (
	"context"
	"fmt"
	"os"
	"time"

	"github.com/hashicorp/go-hclog"

	"github.com/strongroom/strongroom/internal/agent/child"
	"github.com/strongroom/strongroom/internal/agent/config"
	"github.com/strongroom/strongroom/internal/agent/supervisor"
)

// execProcess is the process of the exec block, which receives the env_templates as environment variables.
type execProcess struct {
	config.Exec
	supervisor    *supervisor.Supervisor
	logger        hclog.Logger
	variableCount int
	values        map[string]string // only the renderer's goroutine uses it
}

func newExecProcess(c *config.Config, logger hclog.Logger) (*execProcess, error) {
	restartSignal, err := child.ParseSignal(c.Exec.RestartSignal)
	if err != nil {
		return nil, err
	}

	names := map[string]bool{}
	for _, t := range c.Env {
		names[t.Variable] = true
	}

	p := &execProcess{Exec: *c.Exec, logger: logger, variableCount: len(names), values: map[string]string{}}
	p.supervisor = supervisor.New(supervisor.Options{
		Start:         p.start,
		RestartSignal: restartSignal,
		KeepRunning:   c.Exec.KeepRunning,
		OnRestart: func(changedNames []string) {
			logger.Info("a secret changed: restarting the process", "variables", changedNames)
		},
		OnPostpone: func(delay time.Duration) {
			logger.Warn("secrets change too often: postponing the restart", "restart in", delay.Round(time.Millisecond))
		},
	})
	return p, nil
}

// set records a variable. The process starts once all its variables have values.
func (p *execProcess) set(name, value string) {
	p.values[name] = value
	if len(p.values) == p.variableCount {
		p.supervisor.Set(p.values)
	}
}

// run returns when the process exits on its own or ctx is done.
func (p *execProcess) run(ctx context.Context) error {
	signals, release := child.Signals()
	defer release()

	code, err := p.supervisor.Run(ctx, signals)
	if err != nil {
		return err
	}

	p.logger.Info("the process exited", "code", code)
	return exitError(code)
}

// start starts the process, with its output appended to the configured files.
func (p *execProcess) start(values map[string]string) (*child.Process, error) {
	args, shell := child.Args(p.Command)
	o := child.Options{Tree: true, Shell: shell || p.Shell}

	for stream, path := range map[**os.File]string{&o.Stdout: p.Stdout, &o.Stderr: p.Stderr} {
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

	return child.Start(args, values, o)
}
