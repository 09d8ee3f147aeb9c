package run

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"
	"sync"
	"syscall"
	"time"

	"github.com/hashicorp/vault/api"

	"github.com/strongroom/strongroom/internal/agent/child"
	"github.com/strongroom/strongroom/internal/agent/lease"
	"github.com/strongroom/strongroom/internal/agent/render"
	"github.com/strongroom/strongroom/internal/agent/supervisor"
	"github.com/strongroom/strongroom/internal/cli"
)

const defaultWatchInterval = 10 * time.Second

// watcher keeps the runner's secrets up to date, and passes the resulting variables to the supervisor.
type watcher struct {
	*runner
	paths      []string // of the watched secrets
	supervisor *supervisor.Supervisor
	output     maskedOutput
	problems   problemReporter

	// The last two leases of each path. The program uses the older one until it restarts. Earlier ones have expired.
	recentLeases map[string][2]lease.Issued
}

// watch runs the program, and restarts it when a variable changes. It revokes the leases when the program exits on its own.
func (r *runner) watch(ctx context.Context) error {
	paths, err := r.watchablePaths()
	if err != nil {
		return err
	}

	signals, release := catchSignals(true)
	defer release()
	ctx = context.WithoutCancel(ctx) // the program may outlive a signal

	w := newWatcher(r, paths)
	w.publishVariables()
	stop := w.startUpdates(ctx)
	code, err := w.supervisor.Run(ctx, signals)
	stop()
	r.revoke(w.leasesToRevoke())

	if err != nil {
		_ = w.output.finish(r.IO, code, signals) // err says more than a failure to copy the previous program's output
		return r.startError(err)
	}
	return w.output.finish(r.IO, code, signals)
}

// watchablePaths leaves out the paths that may generate a value at each read, such as a password or an identity token.
func (r *runner) watchablePaths() ([]string, error) {
	var paths, others []string
	for _, path := range cli.SortedKeys(r.secrets) {
		s := r.secrets[path]
		isStored := slices.Contains([]string{"kv", "generic", "cubbyhole", "ns_cubbyhole"}, s.target.Engine)
		if isStored || s.hasLease() || render.IsStaticRole(s.response) {
			paths = append(paths, path)
		} else {
			others = append(others, path)
		}
	}

	const scope = "-watch follows only KV secrets, static roles and leases"
	if len(paths) == 0 {
		return nil, cli.Usagef("%s, and no variable comes from one: leave out -watch", scope)
	}
	if len(others) > 0 {
		r.Warn(fmt.Sprintf("WARNING! %s. These paths are read only once: %s", scope, strings.Join(others, ", ")))
	}
	return paths, nil
}

func newWatcher(r *runner, paths []string) *watcher {
	w := &watcher{
		runner:       r,
		paths:        paths,
		output:       maskedOutput{enabled: r.masked},
		problems:     problemReporter{sys: r.IO},
		recentLeases: map[string][2]lease.Issued{},
	}
	for _, l := range r.leases() {
		w.recordLease(l)
	}

	terminal := child.SaveTerminal()
	w.supervisor = supervisor.New(supervisor.Options{
		Start: func(variables map[string]string) (*child.Process, error) {
			terminal.Restore()
			return w.output.start(r.Args, variables, child.Options{Tree: true})
		},
		RestartSignal: syscall.SIGTERM,
		OnRestart: func(changedNames []string) {
			r.Note(fmt.Sprintf("Restarting the program, because %s changed.", strings.Join(changedNames, ", ")))
		},
		OnPostpone: func(delay time.Duration) {
			r.Note(fmt.Sprintf("Secrets change too often: the restart waits for %s.", wholeSeconds(delay)))
		},
		OnAwaitExit: func(delay time.Duration) {
			r.Note(fmt.Sprintf("A secret changed, but the program was interrupted and may be exiting: the restart waits for %s.",
				wholeSeconds(delay)))
		},
	})
	return w
}

func wholeSeconds(delay time.Duration) time.Duration {
	return max(delay.Round(time.Second), time.Second)
}

func (w *watcher) publishVariables() {
	w.output.addSecrets(w.IO, w.secretVariables)
	w.supervisor.Set(w.variables())
}

// startUpdates follows the secrets, and renews their leases and the token. Only its goroutines may use the secrets until stop returns.
func (w *watcher) startUpdates(ctx context.Context) (stop func()) {
	responses := map[string]*api.Secret{}
	for _, path := range w.paths {
		responses[w.secrets[path].apiPath] = w.secrets[path].response
	}

	ctx, cancel := context.WithCancel(ctx)
	store, subscription := render.Adopt(ctx, w.client, w.watchInterval, responses)

	var running sync.WaitGroup
	running.Go(func() { store.WatchEvents(ctx) })
	running.Go(func() { keepTokenRenewed(ctx, w.client) })
	running.Go(func() {
		for {
			select {
			case <-subscription.Attempted():
				w.update(ctx, subscription)
			case <-ctx.Done():
				return
			}
		}
	})

	return func() {
		cancel()
		running.Wait()
		store.Close()

		for _, path := range w.paths { // a lease may have been issued since the last update
			if response, _ := subscription.Latest(w.secrets[path].apiPath); response != nil {
				w.recordLease(lease.Of(path, response))
			}
		}
	}
}

// update applies the latest responses one by one, so that an unusable secret does not block the others.
func (w *watcher) update(ctx context.Context, subscription *render.Subscription) {
	failures := map[string]error{} // by path
	for _, path := range w.paths {
		response, err := subscription.Latest(w.secrets[path].apiPath)
		if err != nil {
			failures[path] = err
			continue
		}
		if response == nil || response == w.secrets[path].response {
			continue
		}

		w.recordLease(lease.Of(path, response))
		if err := w.replaceSecret(ctx, path, response); err != nil {
			failures[path] = unusableError{err}
			continue
		}
		w.publishVariables()
	}
	w.problems.report(failures)
}

// replaceSecret keeps the previous secret and variables if the program could not start with the response.
func (w *watcher) replaceSecret(ctx context.Context, path string, response *api.Secret) error {
	replacement := w.secrets[path]
	replacement.response = response
	replacement.lease = lease.Of(path, response)

	candidate := *w.runner
	candidate.secrets = maps.Clone(w.secrets)
	candidate.secrets[path] = replacement
	if err := candidate.collectVariables(ctx); err != nil {
		return err
	}
	if err := child.CheckSize(w.Args, candidate.variables()); err != nil {
		return cli.Responsef("Cannot use the new version of %s, because %w", path, err)
	}

	w.secrets = candidate.secrets
	w.secretVariables, w.plainVariables = candidate.secretVariables, candidate.plainVariables
	return nil
}

func (w *watcher) recordLease(l lease.Issued) {
	if newest := w.recentLeases[l.Path][0]; l.ID != newest.ID {
		w.recentLeases[l.Path] = [2]lease.Issued{l, newest}
	}
}

func (w *watcher) leasesToRevoke() []lease.Issued {
	var leases []lease.Issued
	for _, path := range w.paths {
		recent := w.recentLeases[path]
		leases = append(leases, recent[:]...)
	}
	return slices.DeleteFunc(leases, func(l lease.Issued) bool { return l.ID == "" })
}
