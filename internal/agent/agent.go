// Package agent implements `vault agent` and `vault proxy`. An Agent runs the auto-auth, templates, child process and listeners of one
// configuration. A reload builds a new Agent, which takes over the token and the leases.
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

	"github.com/strongroom/strongroom/internal/agent/apiproxy"
	"github.com/strongroom/strongroom/internal/agent/config"
	"github.com/strongroom/strongroom/internal/agent/diskcache"
	"github.com/strongroom/strongroom/internal/agent/files"
	"github.com/strongroom/strongroom/internal/agent/render"
	"github.com/strongroom/strongroom/internal/agent/session"
	"github.com/strongroom/strongroom/internal/base/atomicfile"
	"github.com/strongroom/strongroom/internal/observe/metrics"
)

// revokeTimeout limits how long the agent spends revoking its token and leases at exit.
const revokeTimeout = 5 * time.Second

// Agent is a running agent or proxy. Its configuration never changes.
type Agent struct {
	config    *config.Config
	logger    hclog.Logger
	session   *session.Session // nil without auto_auth
	store     *render.Store    // nil without templates
	renderer  *render.Renderer // nil without templates
	process   *execProcess     // nil without an exec block
	proxy     *apiproxy.Server // nil without listeners
	diskCache *diskcache.File  // keeps tokens and leases across a reload; if persistent, it also keeps them across a restart

	metrics *metrics.Registry
	failed  chan error // receives the error that stops the agent
	running sync.WaitGroup
}

// exitError stops the agent with the exit code of its child process.
type exitError int

func (e exitError) Error() string { return fmt.Sprintf("the process exited with code %d", int(e)) }

// newAgent creates the "agent" or "proxy" for c. It replaces previous, which is a stopped or zero Agent. Secrets are refreshed until ctx
// is done.
func newAgent(ctx context.Context, name string, c *config.Config, previous *Agent, logger hclog.Logger) (*Agent, error) {
	a := &Agent{config: c, logger: logger, metrics: metrics.New(c.Telemetry), failed: make(chan error, 1)}
	var err error
	a.diskCache, err = diskcache.Open(c.Persist, c.LoginFingerprint(), previous.diskCache, logger.Named("cache"))
	if err != nil {
		return nil, err
	}

	host := apiproxy.Host{Name: name, Quit: func() { a.fail(nil) }, Metrics: a.metrics, DiskCache: a.diskCache}
	if c.Auth != nil {
		a.session, err = session.New(c, previous.session, host.Metrics, name, logger.Named("auth"))
		if err != nil {
			return nil, err
		}

		a.session.SetDiskCache(a.diskCache)
		host.Login = a.session
		if c.ExitAfterAuth {
			if err := a.session.CheckSinks(c.Files); err != nil {
				return nil, err
			}
		}
	}

	if len(c.Files)+len(c.Env) > 0 {
		if err := a.prepareTemplates(ctx, previous, logger.Named("template")); err != nil {
			return nil, err
		}
	}

	if len(c.Listeners) > 0 {
		a.proxy, err = apiproxy.New(c, host, logger.Named("listener"))
		return a, err
	}

	return a, nil
}

func (a *Agent) prepareTemplates(ctx context.Context, previous *Agent, logger hclog.Logger) (err error) {
	c := a.config
	a.store, err = render.NewStore(ctx, c, a.session, logger, a.fail)
	if err != nil {
		return err
	}

	a.store.SetDiskCache(a.diskCache)
	if previous.store != nil && previous.config.LoginFingerprint() == c.LoginFingerprint() {
		a.store.Inherit(previous.store)
	}

	if c.Exec != nil {
		a.process, err = newExecProcess(c, a.logger.Named("exec"))
		if err != nil {
			return err
		}
	}

	a.renderer, err = render.NewRenderer(c, a.store, logger, a.process.set)
	if err != nil {
		return err
	}
	if previous.renderer != nil {
		a.renderer.Inherit(previous.renderer)
	}
	return nil
}

// fail stops the agent. The first error wins, and nil means a clean exit.
func (a *Agent) fail(err error) {
	select {
	case a.failed <- err:
	default:
	}
}

// run runs the agent until ctx is done, a fatal error occurs or the child process exits. With exit_after_auth, run returns as
// soon as every file is written.
func (a *Agent) run(ctx context.Context) error {
	// The renderer stops before the other goroutines. A template's command may still be running, and needs the token and the
	// listeners until it finishes.
	renderCtx, stopRendering := context.WithCancel(ctx)
	defer stopRendering()
	workCtx, stop := context.WithCancel(context.WithoutCancel(ctx))
	defer stop()

	if a.session != nil {
		a.running.Go(func() {
			if err := a.session.Run(workCtx); err != nil {
				a.fail(err)
			}
		})
	}

	a.running.Go(func() {
		a.metrics.Push(workCtx, func(err error) { a.logger.Warn("metrics are being dropped", "error", err) })
	})
	if a.config.Persist != nil {
		a.running.Go(func() { a.diskCache.Run(workCtx) })
		defer a.diskCache.Save() // runs after everything that changes the cache has stopped
	}
	if a.proxy != nil {
		a.running.Go(func() { a.proxy.Run(workCtx) })
	}

	var firstRender, rendererRunning sync.WaitGroup
	if a.renderer != nil {
		firstRender.Add(1)
		rendererRunning.Go(func() { a.renderer.Run(renderCtx, firstRender.Done) })
	}
	if a.renderer != nil && !a.config.ExitAfterAuth {
		a.running.Go(func() { a.store.WatchEvents(workCtx) })
	}
	if a.process != nil && !a.config.ExitAfterAuth {
		a.running.Go(func() { a.fail(a.process.run(workCtx)) })
	}

	var complete chan struct{}
	if a.config.ExitAfterAuth && a.session != nil {
		complete = make(chan struct{})
		go func() { // this goroutine exits once the files are written, or when the process exits
			<-a.session.SinksWritten()
			firstRender.Wait()
			close(complete)
		}()
	}

	var err error
	select {
	case <-ctx.Done():
	case err = <-a.failed:
	case <-complete:
		a.logger.Info("all files are written: exiting because exit_after_auth is set")
	}

	stopRendering()
	rendererRunning.Wait()
	stop()
	a.running.Wait()
	return err
}

// revokeLeases revokes the agent's token or leases, unless they are still needed. With exit_after_auth, it revokes nothing,
// because the secrets that the agent wrote to files stay in use. It also revokes nothing if revoke_on_exit is false, or if the next
// agent will resume the leases from the disk cache.
func (a *Agent) revokeLeases() {
	if a.session == nil {
		return
	}
	stillNeeded := a.config.ExitAfterAuth || a.config.Render.KeepLeases || a.diskCache.Persistent()
	if stillNeeded {
		return
	}

	ctx, cancel := context.WithTimeout(context.Background(), revokeTimeout)
	defer cancel()

	triedToRevokeToken, err := a.session.Revoke(ctx) // revoking the token revokes its leases too
	if !triedToRevokeToken && err == nil && a.store != nil {
		err = a.store.Revoke(ctx)
	}
	if err != nil {
		a.logger.Warn("failed to revoke leases: their secrets may still work", "error", err)
	}
}

func writePID(path string) (remove func(), err error) {
	if path == "" || atomicfile.IsNull(path) {
		return func() {}, nil
	}

	content := []byte(strconv.Itoa(os.Getpid()) + "\n")
	if _, err := files.Replace(path, content, files.Options{Mode: 0o644, Owner: -1, Group: -1}); err != nil {
		return nil, fmt.Errorf("pid_file: %w", err)
	}
	return func() { _ = os.Remove(path) }, nil
}

func exitCode(err error) int {
	var exitErr exitError
	switch {
	case err == nil:
		return 0
	case errors.As(err, &exitErr):
		return int(exitErr)
	}
	return 1
}
