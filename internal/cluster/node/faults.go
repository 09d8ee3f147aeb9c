package node

import (
	"cmp"
	"context"
	"os"
	"slices"
	"sync/atomic"
	"time"

	"github.com/shirou/gopsutil/v4/disk"

	"github.com/strongroom/strongroom/internal/base/timing"
	"github.com/strongroom/strongroom/internal/cluster/member"
	"github.com/strongroom/strongroom/internal/cluster/rpc"
	"github.com/strongroom/strongroom/internal/cluster/wait"
	"github.com/strongroom/strongroom/internal/observe/audit"
	"github.com/strongroom/strongroom/internal/observe/health"
)

const (
	faultCheckInterval = time.Second
	// successorDelay is how long a successor must be healthy while the active node is not. Nodes that share a disk or an
	// audit collector notice its failure and its recovery up to a second apart.
	successorDelay = 1500 * time.Millisecond
	// transferBackoff follows a failed transfer, because each attempt blocks writes.
	transferBackoff = 5 * time.Second
	// collectorBackoff is how long a node that resigned over its audit collector does not relieve a leader with the same
	// fault. A collector that fails under load fails for whichever node leads.
	collectorBackoff = 10 * time.Minute

	// The minimum intervals between disk probes, during an audit failure and without a leader.
	auditProbeInterval      = 5 * time.Second
	leaderlessProbeInterval = time.Minute
)

// faultMonitor makes a leader with a fault hand over to a healthy node. It has its own goroutine,
// because an audit device may hang. It does no I/O while the node is healthy and has a leader.
type faultMonitor struct {
	node *Node
	wake chan struct{}

	auditFault           atomic.Pointer[health.Fault] // confirmed by a test record
	termWithoutSuccessor atomic.Uint64                // the last term in which it found no successor
	lostCollectorAt      atomic.Pointer[time.Time]    // see collectorBackoff

	// Only run uses these.
	hasAuditFile bool
	healthySince map[string]time.Time // by possible successor
	retryAt      time.Time
	loggedAt     time.Time
}

// seeksSuccessor reports whether the winner of term should not become active yet.
func (f *faultMonitor) seeksSuccessor(term uint64) bool {
	return f.node.Fault() != nil && f.termWithoutSuccessor.Load() != term
}

func (f *faultMonitor) checkSoon() {
	select {
	case f.wake <- struct{}{}:
	default:
	}
}

func (f *faultMonitor) run(ctx context.Context) {
	for {
		select {
		case <-ctx.Done():
			return
		case <-f.wake:
		case <-timing.NextTick(faultCheckInterval):
		}

		if m := f.node.Member(); m != nil {
			f.check(ctx, m)
		}
	}
}

func (f *faultMonitor) check(ctx context.Context, m *member.Member) {
	n := f.node
	if canServe(m) {
		f.refreshAuditFault(ctx)
	} else {
		f.auditFault.Store(nil)
	}

	// Without a leader, nothing else would show the owner that this volume is affected too.
	if outage := m.TimeWithoutLeader(); outage > faultCheckInterval {
		m.Store.Probe(ctx, time.Now().Add(-min(outage, leaderlessProbeInterval)))
	}

	fault := f.node.Fault()
	if fault == nil {
		f.healthySince = nil
		return
	}

	n.config.Session.Audit.ReleaseDeletedFiles()
	if time.Since(f.loggedAt) >= time.Minute { // logging also releases a deleted log_file
		f.loggedAt = time.Now()
		n.logger.Error("this node has a fault; run 'vault operator doctor'", "error", fault)
	}

	term := m.Term()
	if term == 0 || !n.canBeActive(m) { // the node's loop replaces a leader that cannot serve
		f.healthySince = nil
		return
	}

	if transferred := f.resign(ctx, m, fault); !transferred {
		f.termWithoutSuccessor.Store(term)
		n.Changed()
	}
}

// refreshAuditFault probes the audit devices from their first failure until one works, even if no requests arrive.
func (f *faultMonitor) refreshAuditFault(ctx context.Context) {
	s := f.session()
	if s == nil {
		return
	}
	if f.auditFault.Load() == nil && !s.IsAuditFailing() {
		return
	}

	ctx, cancel := context.WithTimeout(ctx, member.ProbeTimeout)
	defer cancel()
	devices, err := s.AuditDevices(ctx)
	if err != nil {
		return // the next check tries again
	}
	files, _ := devices.Files()
	f.hasAuditFile = len(files) > 0

	err = devices.Probe(ctx)
	if err != nil {
		err = devices.LastFailure() // nil for a device that is only slow
	}
	f.auditFault.Store(f.node.describeAudit(err))
}

// AuditOutage describes a request that no device could record. It tests the data volume, because the audit file may be there,
// and no request gets far enough to show that.
func (n *Node) AuditOutage(cause error) health.Outage {
	n.Member().Store.Probe(n.ctx, time.Now().Add(-auditProbeInterval))
	return n.Outage(health.NotAudited, n.describeAudit(cause))
}

// describeAudit returns nil if err is nil.
func (n *Node) describeAudit(err error) *health.Fault {
	if err == nil {
		return nil
	}

	kind := health.AuditFailing
	if audit.IsDiskFull(err) {
		kind = health.AuditDiskFull
	}
	return &health.Fault{Kind: kind, NodeID: n.config.NodeID, Message: err.Error()}
}

func (f *faultMonitor) session() Session { return cmp.Or(f.node.Session(), f.node.Reader()) }

// resign transfers leadership to a healthy node, if there is one.
func (f *faultMonitor) resign(ctx context.Context, m *member.Member, fault *health.Fault) (transferred bool) {
	if time.Now().Before(f.retryAt) || f.node.restoring.Load() {
		return false
	}

	lostCollector := fault.HasKind(health.AuditFailing, health.AuditDiskFull) && !f.hasAuditFile
	successors := f.pollSuccessors(ctx, m, lostCollector)
	if len(successors) == 0 {
		return false
	}

	f.healthySince = nil
	f.node.logger.Warn("transferring leadership, because this node has a fault", "error", fault)
	if err := m.HandOverTo(ctx, successors); err != nil {
		f.node.logger.Warn("cannot transfer leadership; trying again", "error", err)
		f.retryAt = time.Now().Add(transferBackoff)
		return false
	}

	if lostCollector {
		f.lostCollectorAt.Store(new(time.Now()))
	}
	return true
}

// pollSuccessors returns the nodes that have been healthy for long enough. A new leader serves nobody yet, so it does not wait.
func (f *faultMonitor) pollSuccessors(ctx context.Context, m *member.Member, lostCollector bool) (ids []string) {
	began := time.Now()
	isNewLeader := f.node.Session() == nil && f.termWithoutSuccessor.Load() != m.Term()

	healthySince := map[string]time.Time{}
	for _, c := range m.HealthyCandidates(ctx) {
		if lostCollector && c.LostCollector {
			continue
		}

		since := cmp.Or(f.healthySince[c.NodeID], time.Now())
		healthySince[c.NodeID] = since
		if isNewLeader || began.Sub(since) >= successorDelay {
			ids = append(ids, c.NodeID)
		}
	}

	f.healthySince = healthySince
	return ids
}

// serveFitness serves member.FitnessRoute.
func (f *faultMonitor) serveFitness(ctx context.Context, _ rpc.Request[rpc.None]) (member.Fitness, error) {
	ctx, cancel := context.WithTimeout(ctx, member.ProbeTimeout)
	defer cancel()

	fitness := f.testFitness(ctx)
	if at := f.lostCollectorAt.Load(); at != nil {
		fitness.LostCollector = time.Since(*at) < collectorBackoff
	}

	return fitness, nil
}

func (f *faultMonitor) testFitness(ctx context.Context) member.Fitness {
	if f.node.stopping.Load() { // or a successor with a fault would hand leadership back
		return member.Fitness{Fault: "it is stopping"}
	}
	if fault := cmp.Or(f.node.storageFault(), f.node.ClockFault()); fault != nil { // the audit devices get a new test below
		return member.Fitness{Fault: fault.Message}
	}

	var s Session // a node that has just been unsealed, or has stepped down, has none yet
	err := wait.Until(ctx, member.ProbeTimeout/2, func() (bool, error) {
		s = f.session()
		return s != nil, nil
	})
	if err != nil {
		return member.Fitness{}
	}
	devices, err := s.AuditDevices(ctx)
	if err != nil {
		return member.Fitness{}
	}

	if err := devices.Probe(ctx); err != nil {
		return member.Fitness{Fault: err.Error()}
	}

	// Even on a full disk, a few test records fit into a file's last block.
	if files, hasOnlyFiles := devices.Files(); hasOnlyFiles && !slices.ContainsFunc(files, canGrow) {
		return member.Fitness{Fault: health.AuditDiskFull.Problem()}
	}
	return member.Fitness{Healthy: true}
}

// canGrow returns false if the file's disk is known to be full.
func canGrow(path string) bool {
	info, err := os.Stat(path)
	if err != nil || !info.Mode().IsRegular() {
		return true
	}

	usage, err := disk.Usage(path)
	if err != nil {
		return true
	}
	const minFree = 1 << 20
	isSizeUnknown := usage.Total == 0
	return isSizeUnknown || usage.Free >= minFree
}
