package gateway

import (
	"context"
	"time"

	"github.com/hashicorp/go-hclog"

	"github.com/strongroom/strongroom/internal/core/lease"
	"github.com/strongroom/strongroom/internal/engine"
	"github.com/strongroom/strongroom/internal/storage"
)

const (
	workTimeout = time.Minute // per attempt
	workRetry   = time.Minute // after an error that the engine did not handle
)

// work is the background task queue of a visit's mount.
type work visit

// Add implements engine.Due.
func (w *work) Add(at int64, id string) { w.Tx.Put(w.key(at, id), nil) }

// Remove implements engine.Due.
func (w *work) Remove(at int64, id string) { w.Tx.Delete(w.key(at, id)) }

func (w *work) key(at int64, id string) string {
	return lease.DueKey(at, lease.WorkKind(w.Mount.Entry.UUID, w.Namespace), id)
}

// Workers runs engines' scheduled work in external systems. Safe for concurrent use.
type Workers struct {
	gateway   *Gateway
	store     storage.Store
	logger    hclog.Logger
	scheduler *scheduler
}

func NewWorkers(g *Gateway, logger hclog.Logger) *Workers {
	w := &Workers{gateway: g, store: g.store, logger: logger}
	w.scheduler = newScheduler(g.store, lease.NewWorkAgenda(g.store), w, logger,
		"cannot mark an engine's background task as done, so it will run again")
	return w
}

// Sweep starts the work that is due, and does not wait for it.
func (w *Workers) Sweep(ctx context.Context) (int, error) {
	return w.scheduler.sweep(ctx)
}

// Wait waits for the work that Sweep started. Cancel Sweep's context first.
func (w *Workers) Wait() { w.scheduler.running.Wait() }

func (w *Workers) system(ctx context.Context, q lease.MountQueue, it lease.Item) string {
	status, _ := rotationStatus(ctx, w.store, w.gateway.places.mounts, q, it.ID) // process reports any error
	if status == nil {
		return ""
	}
	return status.System
}

func (w *Workers) process(ctx context.Context, q lease.MountQueue, it lease.Item) error {
	return w.finishItem(ctx, it, w.runItem(ctx, committer{w.gateway, q.Namespace, q.Mount}, it))
}

// runItem runs an item in its engine. Items of disabled mounts count as done.
func (w *Workers) runItem(ctx context.Context, c committer, it lease.Item) error {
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
	err = callEngine(w.logger, m.Entry.Path, func() error { return e.Work(ctx, c, it.At, it.ID) })
	if err != nil && ctx.Err() != context.Canceled {
		w.logger.Warn("an engine's background task failed and will be retried", "mount", m.Entry.Path, "after", workRetry, "error", err)
	}
	return err
}

// finishItem dequeues the item, or reschedules it after a failure. If the node is stopping, the item stays for the next active node.
func (w *Workers) finishItem(ctx context.Context, it lease.Item, failed error) error {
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
