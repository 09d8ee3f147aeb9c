package active

import (
	"context"
	"sync"
	"time"

	"github.com/hashicorp/go-hclog"

	"github.com/strongroom/strongroom/internal/core/lease"
	"github.com/strongroom/strongroom/internal/core/token"
	"github.com/strongroom/strongroom/internal/observe/history"
	"github.com/strongroom/strongroom/internal/request/gateway"
	"github.com/strongroom/strongroom/internal/storage"
)

// countPauseFactor is the interval between counts, as a multiple of a count's duration. It limits counting to 1% of a core.
const countPauseFactor = 100

// leaseCounter counts leases for the metrics history. Unlike usage, it runs even if nobody reads the result. So it
// skips the scan while no lease has changed, and scans a large index less often.
type leaseCounter struct {
	store  storage.Store
	logger hclog.Logger
	ctx    context.Context // canceled when the Session closes

	mu        sync.Mutex
	last      *history.Leases // nil: unknown
	version   uint64          // of the due index before the last count
	notBefore time.Time
	running   chan struct{} // closed when the running count ends
}

// CountLeases returns the latest count of leases, or nil if there is none. It waits for a new count until ctx ends.
func (s *Session) CountLeases(ctx context.Context) *history.Leases { return s.leaseCounter.get(ctx) }

func (c *leaseCounter) get(ctx context.Context) *history.Leases {
	if running := c.refresh(ctx); running != nil {
		select {
		case <-running:
		case <-ctx.Done():
		}
	}

	c.mu.Lock()
	defer c.mu.Unlock()
	return c.last
}

// refresh starts a count if one is due. It returns nil if none is running.
func (c *leaseCounter) refresh(ctx context.Context) <-chan struct{} {
	version, err := lease.IndexVersion(ctx, c.store)

	c.mu.Lock()
	defer c.mu.Unlock()

	hasVersion := err == nil && version != 0
	isCurrent := hasVersion && version == c.version && c.last != nil
	if c.running != nil || isCurrent || time.Now().Before(c.notBefore) {
		return c.running
	}

	c.running = make(chan struct{})
	go c.count(version) // read-only; exits when the Session closes
	return c.running
}

func (c *leaseCounter) count(version uint64) {
	start := time.Now()
	total, tokens, err := lease.Count(c.ctx, c.store, token.LeaseKind, gateway.DueKind)

	c.mu.Lock()
	defer c.mu.Unlock()

	c.version = version
	c.notBefore = start.Add(countPauseFactor * time.Since(start))
	c.last = nil
	if err == nil {
		c.last = &history.Leases{Total: total, Tokens: tokens}
	} else if c.ctx.Err() == nil {
		c.logger.Debug("cannot count the leases for the metrics history", "error", err)
	}

	close(c.running)
	c.running = nil
}
