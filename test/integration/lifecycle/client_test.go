//go:build integration

package lifecycle

import (
	"context"
	"net/http"
	"slices"
	"strconv"
	"sync"
	"time"
)

const (
	clientPath    = "secret/client/"
	clientWrites  = 60 // at most, after each start
	clientTimeout = 3 * time.Second
)

// client is an application that writes new secrets through all nodes in turn, while the owner acts.
type client struct {
	cancel context.CancelFunc // nil unless it was started
	done   sync.WaitGroup

	mu           sync.Mutex
	nodes        []*machine
	token        string
	attempts     int // the last one is the name of the newest secret
	forgotten    int // attempts up to this one may have been undone
	acknowledged []string
}

func (c *client) connect(nodes []*machine, token string) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.nodes = slices.Clone(nodes)
	c.token = token
}

// run slows down as it goes, so that its writes cover both short and long actions.
func (c *client) run(ctx context.Context) {
	for written := 0; written < clientWrites; {
		if err := c.write(); err == nil {
			written++
		}

		select {
		case <-ctx.Done():
			return
		case <-time.After(time.Duration(2+written) * 10 * time.Millisecond):
		}
	}
}

func (c *client) write() error {
	c.mu.Lock()
	c.attempts++
	attempt := c.attempts
	m, token := c.nodes[attempt%len(c.nodes)], c.token
	c.mu.Unlock()

	name := strconv.Itoa(attempt)
	if err := m.callWithin(clientTimeout, token, "PUT", clientPath+name, object{"value": name}, nil); err != nil {
		return err
	}

	c.mu.Lock()
	defer c.mu.Unlock()
	if attempt > c.forgotten {
		c.acknowledged = append(c.acknowledged, name)
	}
	return nil
}

// takeWrites returns the names of the secrets that were acknowledged since the last call.
func (c *client) takeWrites() []string {
	c.mu.Lock()
	defer c.mu.Unlock()
	names := c.acknowledged
	c.acknowledged = nil
	return names
}

// forgetWrites records that the cluster has gone back in time. That may also undo a write in flight.
func (c *client) forgetWrites() {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.acknowledged = nil
	c.forgotten = c.attempts
}

func (c *client) isStarted() bool { return c.cancel != nil }

func (c *client) stop() {
	if c.isStarted() {
		c.cancel()
		c.done.Wait()
		c.cancel = nil
	}
}

// startClient does nothing in a quiet step.
func startClient(o *owner) {
	if !o.busy || o.client.isStarted() {
		return
	}

	ctx, cancel := context.WithCancel(context.Background())
	o.client.cancel = cancel
	o.client.done.Go(func() { o.client.run(ctx) })
}

// stopClient adds the client's writes to the model, by changing the secret after them. All nodes must be running.
func stopClient(o *owner) {
	if !o.client.isStarted() {
		return
	}

	o.settle()
	o.client.stop()
	checkSameData(o) // the next write would hide a wrong secret
	writeSecret(o, o.current())
}

// listClientWrites returns the names of the client's secrets on m.
func listClientWrites(m *machine, token string) []string {
	var resp struct{ Data struct{ Keys []string } }
	m.site.await("list the client's secrets", func() error {
		err := m.call(token, "LIST", clientPath, nil, &resp)
		if hasStatus(err, http.StatusNotFound) {
			return nil
		}
		return err
	})
	return resp.Data.Keys
}

// checkClientWrites checks invariant 7. Any cluster with the contents c, even a restored one, has all earlier writes.
func checkClientWrites(o *owner, m *machine, token string, c contents) {
	stored := listClientWrites(m, token)
	for _, name := range o.writtenBefore[c.Secret] {
		if !slices.Contains(stored, name) {
			o.t.Fatalf("invariant 7: %s has %+v, but lacks %s, which was acknowledged before that", m, c, clientPath+name)
		}
	}
}
