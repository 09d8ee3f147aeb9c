package gateway

import (
	"context"
	"sync"
	"time"

	"github.com/hashicorp/go-hclog"

	"github.com/strongroom/strongroom/engine"
	"github.com/strongroom/strongroom/internal/core/lease"
	"github.com/strongroom/strongroom/internal/storage"
)

const (
	workTimeout = time.Minute // of one attempt
	workRetry   = time.Minute // after an error that the engine has not dealt with
)

// work is the queue of scheduled work that belongs to a visit's mount.
type work visit

// Add implements engine.Due.
func (w *work) Add(at int64, id string) { w.Tx.Put(w.key(at, id), nil) }

// Remove implements engine.Due.
func (w *work) Remove(at int64, id string) { w.Tx.Delete(w.key(at, id)) }

func (w *work) key(at int64, id string) string {
	return lease.DueKey(at, lease.WorkKind(w.Mount.Entry.UUID, w.Namespace), id)
}

// Workers has engines do their scheduled work on other systems. Each mount has a worker
// of its own, as with LeaseRevoker. Safe for concurrent use.
type Workers struct {
	gateway *Gateway
	store   storage.Store
	logger  hclog.Logger

	mu   sync.Mutex
	busy map[string]bool // mounts, by UUID, whose work is being done
	work sync.WaitGroup
}

// NewWorkers returns Workers for the mounts of g.
func NewWorkers(g *Gateway, logger hclog.Logger) *Workers {
	return &Workers{gateway: g, store: g.store, logger: logger, busy: map[string]bool{}}
}

// Sweep starts to do what is due, and does not wait for it.
func (w *Workers) Sweep(ctx context.Context) (int, error) {
	queues, err := lease.WorkQueues(ctx, w.store)
	if err != nil {
		return 0, err
	}
	started := 0
	for _, q := range queues {
		c := committer{w.gateway, q[1], q[0]}
		items, err := w.due(ctx, c)
		if err != nil {
			return started, err
		}
		w.mu.Lock()
		if len(items) > 0 && !w.busy[c.uuid] {
			w.busy[c.uuid] = true
			w.work.Go(func() {
				defer w.idle(c.uuid)
				w.workOff(ctx, c, items)
			})
			started++
		}
		w.mu.Unlock()
	}
	return started, nil
}

func (w *Workers) due(ctx context.Context, c committer) ([]lease.Item, error) {
	return lease.Due(ctx, w.store, lease.WorkKind(c.uuid, c.ns), time.Now(), leaseBatch)
}

func (w *Workers) idle(uuid string) {
	w.mu.Lock()
	defer w.mu.Unlock()
	delete(w.busy, uuid)
}

// Wait waits for what Sweep has started; its context has ended.
func (w *Workers) Wait() { w.work.Wait() }

// workOff does the items, a few at a time. Each leaves its place in the queue whatever
// comes of it, so that none delays the others.
func (w *Workers) workOff(ctx context.Context, c committer, items []lease.Item) {
	err := each(items, func(it lease.Item) error {
		if ctx.Err() != nil {
			return ctx.Err()
		}
		return w.settle(ctx, it, w.do(ctx, c, it))
	})
	if err != nil && ctx.Err() == nil {
		w.logger.Warn("cannot mark an engine's background task as done, so it will run again", "mount", c.uuid, "error", err)
	}
}

// do has the engine do the item. Items of disabled mounts count as done.
func (w *Workers) do(ctx context.Context, c committer, it lease.Item) error {
	m, err := c.mount(ctx, storage.Begin(w.store))
	if err == errNoMount {
		return nil
	}
	if err != nil {
		return err
	}
	e, ok := m.Engine.(engine.Worker)
	if !ok {
		return nil
	}
	ctx, cancel := context.WithTimeout(ctx, workTimeout)
	defer cancel()
	if err = e.Work(ctx, c, it.At, it.ID); err != nil && ctx.Err() != context.Canceled {
		w.logger.Warn("an engine's background task failed and will be retried", "mount", m.Entry.Path, "after", workRetry, "error", err)
	}
	return err
}

// settle removes the item from the queue, or after a failure schedules it again. If the
// node is being stopped, the item stays: the next active node finds it.
func (w *Workers) settle(ctx context.Context, it lease.Item, failed error) error {
	if ctx.Err() != nil {
		return ctx.Err()
	}
	return retry(ctx, func() error {
		tx := storage.Begin(w.store)
		tx.Delete(it.Key())
		if failed != nil {
			tx.Put(lease.Item{At: time.Now().Add(workRetry).Unix(), Kind: it.Kind, ID: it.ID}.Key(), nil)
		}
		return tx.Commit(ctx)
	})
}
