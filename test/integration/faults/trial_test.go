//go:build faults

package faults

import (
	"fmt"
	"os"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/hashicorp/vault/api"

	"github.com/strongroom/strongroom/internal/engine/rotation"
	"github.com/strongroom/strongroom/test/helpers/cluster"
)

// retryLimit is the longest retry delay, and the time for an attempt that hangs.
const retryLimit = rotation.MaxBackoff + time.Minute

type object = map[string]any

// suite is what all trials share.
type suite struct {
	binDir, pluginDir string
	serial            atomic.Int64
	turns             chan struct{} // limits the trials that are using the CPU, so that only faults cause timeouts
}

func newSuite(t *testing.T) *suite {
	binDir, err := cluster.Build(t.Context(), os.Stderr)
	must(t, err)
	s := &suite{binDir: binDir, pluginDir: t.TempDir(), turns: make(chan struct{}, 8)}
	must(t, os.Chmod(s.pluginDir, 0o700))
	return s
}

// takeTurn waits for a turn, and returns the function that ends it.
func (s *suite) takeTurn() func() {
	s.turns <- struct{}{}
	return sync.OnceFunc(func() { <-s.turns })
}

// server is the Strongroom of one operation's trials.
type server struct {
	*api.Client
	*suite
}

func (s *suite) startServer(t *testing.T, svc service) server {
	defer s.takeTurn()()
	c := cluster.NewWith(t, cluster.Options{BinDir: s.binDir, Config: fmt.Sprintf("plugin_directory = %q", s.pluginDir), Patience: 3})
	must(t, c.Ready(t.Context()))
	config := api.DefaultConfig()
	config.Address, config.MaxRetries, config.Timeout = c.Nodes[0].Addr, 0, retryLimit
	config.HttpClient.Timeout = retryLimit
	client, err := api.NewClient(config)
	must(t, err)
	client.SetToken(c.Keys.Root)
	if svc.plugin != nil {
		must(t, client.Sys().RegisterPlugin(svc.plugin))
	}
	return server{client, s}
}

// trial is one operation with one fault at one step.
type trial struct {
	*testing.T
	accounts
	server    server
	operation operation
	proxy     *proxy
	name      string // of its mount, and the start of its accounts' names
	endTurn   func()

	before  string      // the static role's password before the request
	lease   *api.Secret // the one to revoke
	resp    *api.Secret
	err     error
	delayed bool // the proxy has held a step
}

func newTrial(t *testing.T, s server, svc service, op operation) *trial {
	defer s.takeTurn()()
	tr := &trial{T: t, server: s, operation: op, proxy: newProxy(t, svc.addr), name: fmt.Sprintf("t%04d", s.serial.Add(1))}
	tr.accounts = svc.mount(tr)
	return tr
}

func (tr *trial) enable(engine string) {
	tr.write("sys/mounts/"+tr.name, object{"type": engine, "config": object{"default_lease_ttl": tr.operation.ttl.String()}})
}

// run sends the operation's request with f at that step, ends the fault and checks the result. It returns the request's steps.
func (tr *trial) run(f fault, step int) (steps int) {
	tr.endTurn = tr.server.takeTurn()
	defer tr.endTurn()
	if tr.operation.prepare != nil {
		tr.operation.prepare(tr)
	}
	tr.proxy.disconnect() // so that the steps of a login count
	var injected atomic.Bool
	tr.proxy.arm(step, func(c *connection) {
		injected.Store(true)
		tr.endTurn()
		f.inject(tr, c)
	})
	tr.resp, tr.err = tr.operation.request(tr)
	steps = tr.proxy.disarm()
	tr.endTurn()
	if injected.Load() && f.end != nil {
		f.end(tr)
	}
	for _, c := range tr.proxy.resume() {
		tr.delayed = true
		select {
		case <-c.processed:
		case <-time.After(outage): // some messages get no response
		}
	}
	tr.operation.check(tr)
	return steps
}

// wait is poll.Wait for hundreds of trials at once.
func wait(limit time.Duration, check func() error) error {
	deadline := time.Now().Add(limit)
	ticker := time.NewTicker(2 * time.Second)
	defer ticker.Stop()
	for {
		if err := check(); err == nil || (<-ticker.C).After(deadline) {
			return err
		}
	}
}

func (tr *trial) eventually(check func() error) {
	tr.Helper()
	if err := wait(retryLimit, check); err != nil {
		tr.fail("still after %v: %v", retryLimit, err)
	}
}

func (tr *trial) fail(format string, args ...any) {
	tr.Helper()
	tr.Fatalf("%s: %s\nthe request returned: %v", tr.name, fmt.Sprintf(format, args...), tr.err)
}

func (tr *trial) try(path string, body object) (*api.Secret, error) {
	return tr.server.Logical().Write(path, body)
}

func (tr *trial) write(path string, body object) *api.Secret {
	tr.Helper()
	resp, err := tr.try(path, body)
	must(tr.T, err)
	return resp
}

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}
