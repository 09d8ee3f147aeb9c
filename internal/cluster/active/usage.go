package active

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/hashicorp/go-hclog"

	"github.com/strongroom/strongroom/internal/core/lease"
	"github.com/strongroom/strongroom/internal/core/mount"
	"github.com/strongroom/strongroom/internal/core/namespace"
	"github.com/strongroom/strongroom/internal/core/token"
	"github.com/strongroom/strongroom/internal/observe/metrics"
	"github.com/strongroom/strongroom/internal/request/gateway"
	"github.com/strongroom/strongroom/internal/storage"
)

// usage caches the counts that need a full scan. It scans only on demand, at most once per period, and in the background.
type usage struct {
	store  storage.Store
	mounts *mount.Manager
	every  time.Duration
	logger hclog.Logger
	ctx    context.Context // canceled when the Session closes

	mu      sync.Mutex
	last    *counts // nil: not counted yet
	running chan struct{}
}

type counts struct {
	at             time.Time
	leases, tokens int
	byMount        []mountLeases
}

// mountLeases is the number of live leases and tokens that a mount has issued.
type mountLeases struct {
	namespace, mount string // such as "root" and "auth/kubernetes/"
	leases           int
}

// maxLabelled limits how many mounts get their own label, because each is a time series in the scraper.
const maxLabelled = 500

// Usage emits the gauges for events, snapshot schedules, stale secrets, stuck work, leases and tokens. It serves cached lease and token counts, and
// refreshes them once they are older than usage_gauge_period. The first call waits for the count until ctx is done.
func (s *Session) Usage(ctx context.Context, emit metrics.Emit) {
	if s.bus != nil {
		st := s.bus.Stats()
		emit("events.subscribers", float64(st.Subscribers))
		emit("events.published", float64(st.Published))
		emit("events.cut_off", float64(st.Cut))
	}
	s.emitSchedules(ctx, emit)
	s.Stale.EmitGauges(emit)
	s.emitStuck(ctx, emit)
	if c := s.usage.get(ctx); c != nil {
		emit("expire.num_leases", float64(c.leases))
		emit("token.count", float64(c.tokens))
		for _, m := range c.byMount {
			emit("expire.leases.by_mount", float64(m.leases), metrics.Label{Name: "namespace", Value: m.namespace}, metrics.Label{Name: "mount_point", Value: m.mount})
		}
	}
}

// emitStuck emits the gauges for alerts, which are never cached. After an error it omits zeros, which would look healthy.
func (s *Session) emitStuck(ctx context.Context, emit metrics.Emit) {
	stuck, err := s.CountStuck(ctx)
	if err != nil {
		s.usage.logger.Warn("cannot count all failing revocations and rotations for the metrics", "error", err)
	}
	for name, n := range map[string]int{
		"expire.num_irrevocable_leases": stuck.IrrevocableLeases,
		"expire.num_overdue_leases":     stuck.OverdueLeases,
		"rotation.num_failing":          stuck.FailingRotations,
	} {
		if err == nil || n > 0 {
			emit(name, float64(n))
		}
	}
}

func (u *usage) get(ctx context.Context) *counts {
	u.mu.Lock()
	if u.running == nil && u.ctx.Err() == nil && (u.last == nil || time.Since(u.last.at) >= u.every) {
		u.running = make(chan struct{})
		go u.count(u.ctx) // read-only; exits when the Session closes
	}
	last, running := u.last, u.running
	u.mu.Unlock()
	if last != nil {
		return last
	}
	select {
	case <-running:
	case <-ctx.Done():
	}
	u.mu.Lock()
	defer u.mu.Unlock()
	return u.last
}

// count scans the due index and the IDs of leases and tokens, which takes seconds for two million keys. A stored counter would make all
// concurrent lease writes conflict. One in memory would need this scan after every failover.
func (u *usage) count(ctx context.Context) {
	c := &counts{at: time.Now()}
	var err error
	c.leases, c.tokens, err = lease.Count(ctx, u.store, token.LeaseKind, gateway.DueKind)
	if err == nil {
		c.byMount, err = u.countByMount(ctx)
	}
	u.mu.Lock()
	defer u.mu.Unlock()
	if err == nil {
		u.last = c
	} else {
		u.logger.Warn("cannot count the leases for the metrics", "error", err)
	}
	close(u.running)
	u.running = nil
}

// countByMount scans the IDs of all leases and tokens, which start with their mount's path. It skips those of
// disabled mounts, which are being revoked.
func (u *usage) countByMount(ctx context.Context) ([]mountLeases, error) {
	tx := storage.Begin(u.store)
	tree, err := namespace.Load(ctx, tx)
	if err != nil {
		return nil, err
	}
	var all []mountLeases
	for _, n := range append(tree.Below(tree.Root(), false), tree.Root()) {
		routing, err := u.mounts.Routing(ctx, tx, n.ID)
		if errors.Is(err, mount.ErrNoNamespace) {
			continue // it is being deleted
		}
		if err != nil {
			return nil, err
		}
		found := map[string]int{}
		for id, err := range lease.Open(n.ID).Under(ctx, u.store, "", "") {
			if err != nil {
				return nil, err
			}
			if m, _, ok := routing.Find(id); ok {
				found[m.Entry.Path]++
			}
		}
		for path, leases := range found {
			all = append(all, mountLeases{cmp.Or(strings.TrimSuffix(n.Path, "/"), "root"), path, leases})
		}
	}
	return mostLeases(all, maxLabelled), nil
}

// mostLeases keeps the mounts with the most leases, and sums the rest as "other".
func mostLeases(all []mountLeases, most int) []mountLeases {
	slices.SortFunc(all, func(a, b mountLeases) int {
		return cmp.Or(cmp.Compare(b.leases, a.leases), cmp.Compare(a.namespace, b.namespace), cmp.Compare(a.mount, b.mount))
	})
	if len(all) <= most {
		return all
	}
	rest := mountLeases{"other", "other", 0}
	for _, m := range all[most:] {
		rest.leases += m.leases
	}
	return append(all[:most:most], rest)
}
