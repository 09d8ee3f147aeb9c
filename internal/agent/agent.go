// Package agent owns the programs `vault agent` and `vault proxy`: it reads the configuration, and runs the login, the templates, the process and the
// listeners that this asks for.
package agent

import (
	"context"
	"errors"
	"fmt"
	"os"
	"strconv"
	"sync"
	"time"

	"github.com/hashicorp/go-hclog"

	"github.com/strongroom/strongroom/internal/agent/config"
	"github.com/strongroom/strongroom/internal/agent/files"
	"github.com/strongroom/strongroom/internal/agent/gateway"
	"github.com/strongroom/strongroom/internal/agent/kept"
	"github.com/strongroom/strongroom/internal/agent/render"
	"github.com/strongroom/strongroom/internal/agent/session"
	"github.com/strongroom/strongroom/internal/observe/metrics"
)

// farewell bounds what the agent asks of the server when it ends.
const farewell = 5 * time.Second

// Agent is one configuration at work.
type Agent struct {
	config   *config.Config
	logger   hclog.Logger
	session  *session.Session // nil: no login
	store    *render.Store    // nil: no templates
	renderer *render.Renderer // nil: no templates
	process  *supervisor      // nil: none
	gateway  *gateway.Gateway // nil: no listeners
	kept     *kept.File       // tokens and leases for the next configuration, and maybe the next process

	metrics *metrics.Registry
	failed  chan error // what ends the agent
	running sync.WaitGroup
}

// exit is the end of the agent with the exit code of its process.
type exit int

func (e exit) Error() string { return fmt.Sprintf("the process ended with code %d", int(e)) }

// newAgent prepares what c asks for, in place of before, which has ended or is empty. Its sources live as long as ctx. name is that of the program.
func newAgent(ctx context.Context, name string, c *config.Config, before *Agent, logger hclog.Logger) (*Agent, error) {
	a := &Agent{config: c, logger: logger, metrics: metrics.New(c.Telemetry), failed: make(chan error, 1)}
	var err error
	if a.kept, err = kept.Open(c.Persist, c.Login(), before.kept, logger.Named("cache")); err != nil {
		return nil, err
	}
	host := gateway.Host{Name: name, Quit: func() { a.fail(nil) }, Metrics: a.metrics, Kept: a.kept}
	if c.Auth != nil {
		if a.session, err = session.New(c, before.session, host.Metrics, name, logger.Named("auth")); err != nil {
			return nil, err
		}
		a.session.Remember(a.kept)
		host.Login = a.session
		if c.ExitOnce {
			if err := a.session.CheckSinks(c.Files); err != nil {
				return nil, err
			}
		}
	}
	if len(c.Files)+len(c.Env) > 0 {
		if err := a.prepare(ctx, before, logger.Named("template")); err != nil {
			return nil, err
		}
	}
	if len(c.Listeners) > 0 {
		a.gateway, err = gateway.New(c, host, logger.Named("listener"))
		return a, err
	}
	return a, nil
}

// prepare makes the templates, and the process that some are for.
func (a *Agent) prepare(ctx context.Context, before *Agent, logger hclog.Logger) (err error) {
	c := a.config
	if a.store, err = render.NewStore(ctx, c, a.session, logger, a.fail); err != nil {
		return err
	}
	a.store.Remember(a.kept)
	if before.store != nil && before.config.Login() == c.Login() {
		a.store.Inherit(before.store)
	}
	if c.Exec != nil {
		if a.process, err = newSupervisor(c, a.logger.Named("exec")); err != nil {
			return err
		}
	}
	if a.renderer, err = render.NewRenderer(c, a.store, logger, a.process.set); err == nil && before.renderer != nil {
		a.renderer.Inherit(before.renderer)
	}
	return err
}

// fail ends the agent; the first reason counts, and nil is one that is no fault.
func (a *Agent) fail(err error) {
	select {
	case a.failed <- err:
	default:
	}
}

// run works until ctx ends, something fails that ends the agent, its process ends, or, with exit_after_auth, all is done.
func (a *Agent) run(ctx context.Context) error {
	// The renderer stops first. Its last commands may be slow, and the token and the listeners are needed until then.
	rendering, stopRendering := context.WithCancel(ctx)
	defer stopRendering()
	work, stop := context.WithCancel(context.WithoutCancel(ctx))
	defer stop()
	if a.session != nil {
		a.running.Go(func() {
			if err := a.session.Run(work); err != nil {
				a.fail(err)
			}
		})
	}
	a.running.Go(func() {
		a.metrics.Push(work, func(err error) { a.logger.Warn("metrics are being dropped", "error", err) })
	})
	if a.config.Persist != nil {
		a.running.Go(func() { a.kept.Run(work) })
		defer a.kept.Save() // when nothing changes any more
	}
	if a.gateway != nil {
		a.running.Go(func() { a.gateway.Run(work) })
	}
	var rendered, renderer sync.WaitGroup
	if a.renderer != nil {
		rendered.Add(1)
		renderer.Go(func() { a.renderer.Run(rendering, rendered.Done) })
	}
	if a.renderer != nil && !a.config.ExitOnce {
		a.running.Go(func() { a.store.Follow(work) })
	}
	if a.process != nil && !a.config.ExitOnce {
		a.running.Go(func() { a.fail(a.process.run(work)) })
	}
	var complete chan struct{}
	if a.config.ExitOnce && a.session != nil {
		complete = make(chan struct{})
		go func() { // ends with the work, or with the process
			<-a.session.Filled()
			rendered.Wait()
			close(complete)
		}()
	}
	var err error
	select {
	case <-ctx.Done():
	case err = <-a.failed:
	case <-complete:
		a.logger.Info("every file is written: ending, as exit_after_auth says")
	}
	stopRendering()
	renderer.Wait()
	stop()
	a.running.Wait()
	return err
}

// leave ends what was leased, when nobody needs it any more: not after exit_after_auth, whose files are used from then on, and not if the next agent goes on.
func (a *Agent) leave() {
	if a.session == nil || a.config.ExitOnce || a.config.Render.KeepLeases || a.kept.Lasts() {
		return
	}
	ctx, cancel := context.WithTimeout(context.Background(), farewell)
	defer cancel()
	done, err := a.session.Revoke(ctx)
	if !done && err == nil && a.store != nil {
		err = a.store.Revoke(ctx)
	}
	if err != nil {
		a.logger.Warn("leases could not be revoked: they end by themselves", "error", err)
	}
}

// writePID puts this process's number into a file; remove takes it away again.
func writePID(path string) (remove func(), err error) {
	if path == "" {
		return func() {}, nil
	}
	if _, err := files.Replace(path, []byte(strconv.Itoa(os.Getpid())+"\n"), files.Options{Mode: 0o644, Owner: -1, Group: -1}); err != nil {
		return nil, fmt.Errorf("pid_file: %w", err)
	}
	return func() { _ = os.Remove(path) }, nil
}

// code is the exit code that an end earns.
func code(err error) int {
	var ended exit
	switch {
	case err == nil:
		return 0
	case errors.As(err, &ended):
		return int(ended)
	}
	return 1
}
