//go:build clients

package takeover

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/hashicorp/vault/api"

	"github.com/strongroom/strongroom/test/helpers/cluster"
	"github.com/strongroom/strongroom/test/helpers/poll"
)

// A loop repeats one client's work. The client logs in only once, and keeps using that token.
type loop struct {
	name   string
	work   func() error
	passes atomic.Int64
	last   atomic.Pointer[error] // the most recent error that indicates an outage
	fault  atomic.Pointer[error] // the first response that would force a real client to log in again or to give up
}

// errWrong marks a successful response with the wrong content.
var errWrong = errors.New("wrong response")

func (l *loop) run(ctx context.Context, vaultStops *atomic.Bool) {
	for ctx.Err() == nil {
		var response *api.ResponseError
		stopping := vaultStops.Load()
		switch err := l.work(); {
		case err == nil:
			l.passes.Add(1)
		case stopping || vaultStops.Load():
		case errors.Is(err, errWrong), errors.As(err, &response) && response.StatusCode < 500 && response.StatusCode != http.StatusPreconditionFailed:
			err = fmt.Errorf("at %s: %w", time.Now().Format("15:04:05.000"), err)
			l.fault.CompareAndSwap(nil, &err)
		default:
			l.last.Store(&err)
		}
		time.Sleep(250 * time.Millisecond)
	}
}

// clients holds the request loops of the simulated clients. The loops run until stop is called.
type clients struct {
	loops []*loop
	stop  func()
	// vaultStops is set while Vault shuts down. The loops then ignore all errors, because Vault responds with 400 if it loses
	// its quorum during a renewal.
	vaultStops atomic.Bool
}

func startClients(t *testing.T, loops []*loop) *clients {
	ctx, cancel := context.WithCancel(t.Context())
	var running sync.WaitGroup
	c := &clients{loops: loops, stop: func() { cancel(); running.Wait() }}
	for _, l := range loops {
		running.Go(func() { l.run(ctx, &c.vaultStops) })
	}
	t.Cleanup(c.stop)
	c.awaitProgress(t)
	return c
}

// stopVault stops Vault while the clients keep running, and returns the node that was active.
func (c *clients) stopVault(t *testing.T, s *servers) *cluster.Node {
	c.vaultStops.Store(true)
	defer c.vaultStops.Store(false)
	return s.stop(t)
}

// awaitProgress waits until each client's loop has completed two more passes. The first pass may have started before the
// call, but the second always starts after it. awaitProgress fails the test if any client was ever refused.
func (c *clients) awaitProgress(t *testing.T) {
	t.Helper()
	for _, l := range c.loops {
		target := l.passes.Load() + 2
		poll.Within(t, pollTimeout, func() error {
			if l.passes.Load() >= target || l.fault.Load() != nil {
				return nil
			}
			if last := l.last.Load(); last != nil {
				return fmt.Errorf("the client %s: %w", l.name, *last)
			}
			return fmt.Errorf("the client %s has no response yet", l.name)
		})
		if fault := l.fault.Load(); fault != nil {
			t.Errorf("the client %s was refused %v", l.name, *fault)
		}
	}
}

const appPolicy = `
path "secret/*"           { capabilities = ["create", "update", "read"] }
path "database/creds/app" { capabilities = ["read"] }
`

const appPassword = "written to Vault"

// setUpSecrets mounts a KV engine with the secret that clients read, and writes the clients' policy.
func setUpSecrets(t *testing.T, root *api.Client) {
	check(t, root.Sys().PutPolicy("app", appPolicy))
	write(t, root, "sys/mounts/secret", fields{"type": "kv", "options": fields{"version": "2"}})
	poll.Within(t, pollTimeout, func() error { return put(root, "app", appPassword) }) // until the KV engine is ready
}

func put(client *api.Client, name, value string) error {
	_, err := client.Logical().Write("secret/data/"+name, fields{"data": fields{"value": value}})
	return err
}

// expect checks that the named secret has the value want. If want is empty, the secret must not exist.
func expect(client *api.Client, name, want string) error {
	secret, err := client.Logical().Read("secret/data/" + name)
	if err != nil {
		return err
	}
	var got string
	if secret != nil {
		data, _ := secret.Data["data"].(fields)
		got, _ = data["value"].(string)
	}
	if got != want {
		return fmt.Errorf("%w: the secret %s is %q, want %q", errWrong, name, got, want)
	}
	return nil
}

// reader returns a loop that reads the secret "app". The loop also renews the client's token if the token is renewable.
func reader(name string, client *api.Client, auth *api.SecretAuth) *loop {
	client.SetToken(auth.ClientToken)
	return &loop{name: name, work: func() error {
		if err := expect(client, "app", appPassword); err != nil || !auth.Renewable {
			return err
		}
		renewed, err := client.Auth().Token().RenewSelf(0)
		if err == nil && (renewed.Auth.LeaseDuration != tokenTTL || renewed.Auth.ClientToken != auth.ClientToken) {
			return fmt.Errorf("%w: renewed for %d seconds; the same token: %t", errWrong, renewed.Auth.LeaseDuration, renewed.Auth.ClientToken == auth.ClientToken)
		}
		return err
	}}
}

// writer keeps writing new secrets, and records which writes were acknowledged.
type writer struct {
	loop
	client       *api.Client
	acknowledged sync.Map
}

func newWriter(client *api.Client) *writer {
	w, count := &writer{client: client}, 0
	w.name, w.work = "writer", func() error {
		count++
		name := fmt.Sprint("written/", count)
		err := put(client, name, name)
		if err == nil {
			w.acknowledged.Store(name, true)
		}
		return err
	}
	return w
}

// names returns the names of the secrets that the cluster has acknowledged so far.
func (w *writer) names() (names []string) {
	for name := range w.acknowledged.Range {
		names = append(names, name.(string))
	}
	return names
}

func expectWritten(t *testing.T, client *api.Client, names []string) {
	t.Helper()
	for _, name := range names {
		if err := expect(client, name, name); err != nil {
			t.Errorf("an acknowledged write is lost: %v", err)
		}
	}
	t.Logf("checked %d acknowledged writes", len(names))
}
