package liveimport

import (
	"context"
	"net/http"
	"strings"
	"sync"
	"time"

	"github.com/strongroom/strongroom/internal/base/reconnect"
	"github.com/strongroom/strongroom/internal/client/eventstream"
)

// eventQueue collects the changed paths from the old server's events.
type eventQueue struct {
	mu         sync.Mutex
	paths      map[string]bool
	ready      chan struct{} // signaled when a path is added
	subscribed bool          // an event stream is open
}

func newEventQueue() *eventQueue {
	return &eventQueue{paths: map[string]bool{}, ready: make(chan struct{}, 1)}
}

func (n *eventQueue) add(e eventstream.Event) {
	n.mu.Lock()
	defer n.mu.Unlock()
	n.paths[e.Path] = true
	select {
	case n.ready <- struct{}{}:
	default:
	}
}

func (n *eventQueue) drain() map[string]bool {
	n.mu.Lock()
	defer n.mu.Unlock()
	paths := n.paths
	n.paths = map[string]bool{}
	return paths
}

func (n *eventQueue) setSubscribed(subscribed bool) (was bool) {
	n.mu.Lock()
	defer n.mu.Unlock()
	was = n.subscribed
	n.subscribed = subscribed
	return was
}

// subscribe opens the old server's event stream, unless it is open. Run calls it before each full sync, so that changes during the sync
// are not missed. Without event support or permission, only the full syncs find changes.
func (m *Mirror) subscribe(ctx context.Context) {
	if wasSubscribed := m.events.setSubscribed(true); wasSubscribed {
		return
	}

	client := *m.From.CloneConfig().HttpClient
	client.Timeout = 0 // the request timeout must not close the stream
	if t, ok := reconnect.Base(client.Transport); ok {
		client.Transport = eventstream.HTTP1(t)
	}

	header := m.From.Headers()
	if header == nil {
		header = http.Header{}
	}
	header.Set("X-Vault-Token", m.From.Token())

	openCtx, cancel := context.WithTimeout(ctx, 10*time.Second)
	defer cancel()
	stream, err := eventstream.Open(openCtx, &client, m.From.Address(), header)
	if err != nil {
		m.events.setSubscribed(false)
		return
	}

	go func() {
		defer m.events.setSubscribed(false) // makes Run subscribe again before the next full sync
		defer stream.Close()
		_, _ = stream.Run(ctx, m.events.add)
	}()
}

// followEvents copies changed secrets as their events arrive. It returns when the next full sync is due.
func (m *Mirror) followEvents(ctx context.Context) {
	next := time.After(m.Interval)
	for {
		select {
		case <-ctx.Done():
			return
		case <-next:
			return
		case <-m.events.ready:
			for apiPath := range m.events.drain() {
				m.handleEvent(ctx, apiPath)
			}
		}
	}
}

// handleEvent copies the secret at an event's path. The path is relative to the namespace of the client m.From.
func (m *Mirror) handleEvent(ctx context.Context, apiPath string) {
	ctx, cancel := context.WithTimeout(ctx, time.Minute)
	defer cancel()

	mountTable, err := read(ctx, m.From, "sys/mounts")
	if err != nil {
		return
	}

	for name, v := range mountTable {
		relPath, inMount := strings.CutPrefix(apiPath, name)
		if !inMount {
			continue
		}

		followed, _ := m.followed.Load(name)
		kvMount, ok := followed.(*mount)
		if !ok {
			return // the mount is new, or a full sync withheld or refused it
		}

		entry := asMap(v)
		if asString(entry["accessor"]) != kvMount.accessor || isVersion2(entry) != kvMount.v2 {
			return // the mount was replaced or upgraded, so a full sync must check it first
		}

		if err := kvMount.syncSecret(ctx, relPath); err != nil && ctx.Err() == nil {
			m.Progress(apiPath + ": " + summarizeError(err) + "; retrying at the next full sync")
		}
		return
	}
}

// syncSecret copies a secret, or deletes the copy if the old server no longer has the secret.
func (m *mount) syncSecret(ctx context.Context, relPath string) error {
	name := relPath
	apiPath := m.path + relPath
	copySecret := m.copySecretV1
	if m.v2 {
		name = strings.TrimPrefix(relPath, "data/")
		apiPath = m.path + "metadata/" + name
		copySecret = m.copySecretV2
	}

	srcData, err := read(ctx, m.from, apiPath)
	if err != nil {
		return err
	}
	if srcData != nil {
		return copySecret(ctx, name)
	}

	if copied := m.lastState(apiPath); copied.isSet() { // delete the copy only if this process has synced the secret before
		m.clearState(apiPath)
		m.removeSecret(ctx, apiPath, copied)
	}
	return nil
}
