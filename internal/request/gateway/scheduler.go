package gateway

import (
	"context"
	"sync"
	"time"

	"github.com/hashicorp/go-hclog"

	"github.com/strongroom/strongroom/internal/core/lease"
	"github.com/strongroom/strongroom/internal/storage"
)

const (
	// queuePage is how many items of one system wait in memory, and how many old items of a queue are rechecked each second.
	queuePage = 200
	// commitLag is how far a scan overlaps the previous one, because an item that is due "now" is committed a little later.
	commitLag = 2 * time.Second
)

// queueHandler processes the items of one type of queue: leases, or engines' background tasks.
type queueHandler interface {
	// system names the external system that an item needs. It returns "" if that is unknown.
	system(ctx context.Context, q lease.MountQueue, it lease.Item) string
	// process removes the item from the queue, or moves it to a later time.
	process(ctx context.Context, q lease.MountQueue, it lease.Item) error
}

// scheduler runs the due items of mounts' queues. Each external system of each mount has its own workers, so a system
// that hangs delays no other. A mount that has nothing due has no workers. Safe for concurrent use.
type scheduler struct {
	store   storage.Store
	agenda  *lease.Agenda
	handler queueHandler
	logger  hclog.Logger
	failure string // the log message for an error of process

	running sync.WaitGroup
	mu      sync.Mutex
	queues  map[lease.MountQueue]*activeQueue
}

// activeQueue is a queue that has due items. A hung system's backlog stays in storage, ahead of the other systems'
// items. Cursors keep each scan from reading that backlog again.
type activeQueue struct {
	lease.MountQueue

	// Only the goroutine that set scanning uses these.
	scanned time.Time // when the last scan started
	recheck string    // the key after which the recheck of old items continues

	// Guarded by scheduler.mu.
	scanning bool
	pools    map[string]*workerPool // by system
	claimed  map[string]bool        // IDs of the items that are pending or running
}

// workerPool runs the items of one system. It is guarded by scheduler.mu.
type workerPool struct {
	system  string
	workers int
	pending []lease.Item
	// overflowed means that pending had no room for some items. They are in storage, after the key resume.
	overflowed bool
	resume     string
	logged     time.Time
}

func (p *workerPool) hasWork() bool { return len(p.pending) > 0 || p.overflowed }

func newScheduler(store storage.Store, agenda *lease.Agenda, handler queueHandler, logger hclog.Logger, failure string) *scheduler {
	return &scheduler{store: store, agenda: agenda, handler: handler, logger: logger, failure: failure, queues: map[lease.MountQueue]*activeQueue{}}
}

// sweep starts a scan of each queue that has due items, and returns the number of scans started. It does not wait for them.
func (s *scheduler) sweep(ctx context.Context) (started int, err error) {
	queues, err := s.agenda.Due(ctx, time.Now())
	if err != nil {
		return 0, err
	}

	for _, mq := range queues {
		if isNew := s.startScan(ctx, mq); isNew {
			started++
		}
	}
	return started, nil
}

func (s *scheduler) startScan(ctx context.Context, mq lease.MountQueue) bool {
	s.mu.Lock()
	defer s.mu.Unlock()

	q := s.queues[mq]
	if q == nil {
		q = &activeQueue{MountQueue: mq, pools: map[string]*workerPool{}, claimed: map[string]bool{}}
		s.queues[mq] = q
	}
	if q.scanning {
		return false
	}

	q.scanning = true
	s.running.Go(func() {
		s.scanNew(ctx, q)

		s.mu.Lock()
		defer s.mu.Unlock()
		q.scanning = false
		s.dropIfIdle(q)
	})
	return true
}

// dropIfIdle requires s.mu.
func (s *scheduler) dropIfIdle(q *activeQueue) {
	if !q.scanning && len(q.pools) == 0 {
		delete(s.queues, q.MountQueue)
	}
}

// scanNew dispatches the items that became due since the last scan. It also rechecks one page of older items a second.
// That finds items that were added with a time in the past, or that a storage error left in the queue.
func (s *scheduler) scanNew(ctx context.Context, q *activeQueue) {
	previous := q.scanned
	q.scanned = time.Now()

	isFirstScan := previous.IsZero()
	after := ""
	if !isFirstScan {
		after = lease.DueKey(previous.Add(-commitLag).Unix(), q.Kind, "")
	}
	neverStop := func(*workerPool) bool { return false }
	s.scan(ctx, q, after, neverStop)

	isNewSecond := previous.Unix() != q.scanned.Unix()
	if !isFirstScan && isNewSecond {
		rechecked := 0
		stopAfterPage := func(*workerPool) bool {
			rechecked++
			return rechecked == queuePage
		}
		q.recheck = s.scan(ctx, q, q.recheck, stopAfterPage)
	}
}

// scan dispatches the due items that follow the key after. It calls stop for each item, with the item's pool if that was
// full. It returns the key at which it stopped, or "" at the end of the due items.
func (s *scheduler) scan(ctx context.Context, q *activeQueue, after string, stop func(full *workerPool) bool) string {
	for it, err := range lease.DueAfter(ctx, s.store, q.Kind, after, time.Now()) {
		if ctx.Err() != nil {
			break
		}
		if err != nil {
			s.logger.Error("cannot read a mount's queue; will retry", "mount", q.Mount, "error", err)
			break
		}

		full := s.dispatch(ctx, q, it, after)
		after = it.Key()
		if stop(full) {
			return after
		}
	}
	return ""
}

// dispatch hands an item, which follows the key after, to its system's pool. It returns the pool if that has no room.
func (s *scheduler) dispatch(ctx context.Context, q *activeQueue, it lease.Item, after string) (full *workerPool) {
	s.mu.Lock()
	claimed := q.claimed[it.ID]
	s.mu.Unlock()
	if claimed {
		return nil
	}
	system := s.handler.system(ctx, q.MountQueue, it)

	s.mu.Lock()
	defer s.mu.Unlock()
	if q.claimed[it.ID] { // by a concurrent scan
		return nil
	}

	p := q.pools[system]
	if p == nil {
		p = &workerPool{system: system}
		q.pools[system] = p
	}
	if p.overflowed || len(p.pending) == queuePage { // new items must not overtake those left in storage
		if !p.overflowed || after < p.resume { // resume at the earliest item that was left in storage
			p.overflowed, p.resume = true, after
		}
		return p
	}

	q.claimed[it.ID] = true
	p.pending = append(p.pending, it)
	if p.workers < workersPerSystem {
		p.workers++
		s.running.Go(func() { s.runWorker(ctx, q, p) })
	}
	return nil
}

// runWorker runs the pool's items until none is left. It holds s.mu, except while it scans or runs an item.
func (s *scheduler) runWorker(ctx context.Context, q *activeQueue, p *workerPool) {
	s.mu.Lock()
	defer s.mu.Unlock()

	for ctx.Err() == nil && p.hasWork() {
		if len(p.pending) == 0 { // refill it from storage
			after := p.resume
			p.overflowed = false
			s.mu.Unlock()
			s.scan(ctx, q, after, func(full *workerPool) bool { return full == p })
			s.mu.Lock()
			continue
		}

		it := p.pending[0]
		p.pending = p.pending[1:]
		s.mu.Unlock()
		err := s.run(ctx, q, it)
		s.mu.Lock()
		delete(q.claimed, it.ID)

		if err != nil && ctx.Err() == nil && time.Since(p.logged) >= time.Minute { // an outage fails thousands of items
			p.logged = time.Now()
			s.logger.Warn(s.failure, "mount", q.Mount, "error", err)
		}
	}

	p.workers--
	if p.workers == 0 {
		delete(q.pools, p.system)
		s.dropIfIdle(q)
	}
}

// run processes an item, unless it has left the queue since it was read.
func (s *scheduler) run(ctx context.Context, q *activeQueue, it lease.Item) error {
	version, err := s.store.Version(ctx, it.Key())
	if err != nil {
		return err
	}
	if version == 0 {
		return nil
	}
	return s.handler.process(ctx, q.MountQueue, it)
}
