package raftstore

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"sync/atomic"
	"syscall"
	"time"

	"github.com/hashicorp/raft"

	"github.com/strongroom/strongroom/internal/base/timing"
	"github.com/strongroom/strongroom/internal/observe/health"
)

const (
	monitorInterval = time.Second

	// hangLimit is how long a write may take before the disk counts as stalled. Raft's heartbeats do not touch the disk,
	// so a stalled leader would otherwise block the whole cluster.
	hangLimit = 5 * time.Second

	// fullAllowance is how many bytes of writes a leader accepts without room, so that it can become active or hand over.
	// The rest of the log's file stays free for the entries that confirm reads.
	fullAllowance = 256 << 10
	// measureBytes of writes trigger a measurement, because they can use up the reserve within a monitorInterval.
	measureBytes = 1 << 20
)

var errHangs = fmt.Errorf("a write has not returned for %s", hangLimit)

// watchedLog is a log that reports on its writes.
type watchedLog interface {
	Busy() time.Duration
	LastFailure() *logFailure
}

// diskMonitor notices if this node's disk is full, failing or stalled. A failure lasts until the same kind of write succeeds.
type diskMonitor struct {
	home   *home
	log    watchedLog // nil in memory
	nodeID string
	// failurePause is how long the others have for an election after this node could not write its log.
	failurePause time.Duration

	full    atomic.Pointer[health.Fault]
	stalled atomic.Pointer[health.Fault]
	prober  prober

	unmeasured atomic.Int64 // bytes admitted since the last measurement
	overdrawn  atomic.Int64 // of fullAllowance
}

func newDiskMonitor(h *home, log logStore, c *raft.Config) *diskMonitor {
	d := &diskMonitor{home: h, nodeID: string(c.LocalID), failurePause: abstainTimeouts * c.HeartbeatTimeout}
	d.log, _ = log.(watchedLog)
	d.prober.write = d.writeProbe
	d.measure()
	return d
}

// unwritable returns why this node can store nothing, or nil. Every request asks, so it takes no lock.
func (d *diskMonitor) unwritable() *health.Fault {
	if failure := d.logFailure(); failure != nil {
		return d.describeUnwritable(failure.err)
	}
	if err := d.prober.volumeFailure(); err != nil {
		return d.describeUnwritable(err)
	}
	return d.stalled.Load()
}

func (d *diskMonitor) logFailure() *logFailure {
	if d.log == nil {
		return nil
	}
	return d.log.LastFailure()
}

// checkElectable returns an error while this node must neither lead nor stand for election.
//
// If every node's log has failed, only a new leader's entry can show that one works again. So a node may stand while it is
// still unwritable, if nothing else is wrong with its disk.
func (d *diskMonitor) checkElectable() error {
	failure := d.logFailure()
	isRetryDue := failure != nil && time.Since(failure.at) >= d.failurePause
	diskWorks := d.stalled.Load() == nil && d.full.Load() == nil && d.prober.volumeFailure() == nil
	if isRetryDue && diskWorks {
		return nil
	}
	return d.unwritable().Err()
}

// describe returns the fault that a failed write shows, or nil if err is nil.
func (d *diskMonitor) describe(err error) *health.Fault {
	if err == nil {
		return nil
	}

	kind := health.DiskFailing
	switch full := d.full.Load(); {
	case errors.Is(err, errHangs):
		kind = health.DiskStalled
	case errors.Is(err, syscall.EROFS):
		kind = health.DiskReadOnly
	case full != nil:
		return full
	case errors.Is(err, syscall.ENOSPC), errors.Is(err, syscall.EDQUOT):
		kind = health.DiskFull
	case IsDamage(err) && d.home.stateDamage() != nil:
		kind = health.DataDamaged
	}

	cause := err
	if errno, ok := errors.AsType[syscall.Errno](err); ok { // the log has the whole chain
		cause = errno
	}
	return &health.Fault{Kind: kind, NodeID: d.nodeID, Message: fmt.Sprintf("cannot write to %s on node %s: %v", d.home.dir, d.nodeID, cause)}
}

func (d *diskMonitor) describeUnwritable(err error) *health.Fault {
	fault := *d.describe(err)
	fault.Unwritable = true
	return &fault
}

// admit returns an error if there is no room for entry, here or on a follower that the quorum needs. While a disk is full,
// it charges entry to fullAllowance.
func (d *diskMonitor) admit(entry []byte, fullFollower *health.Fault) error {
	if bytes.HasPrefix(entry, []byte{restoreVersion, restoreAbort}) { // frees space
		return nil
	}

	size := int64(len(entry))
	unmeasured := d.unmeasured.Add(size)
	if unmeasured > measureBytes || d.full.Load() != nil {
		d.measure()
	}

	full := cmp.Or(d.full.Load(), fullFollower)
	if full == nil {
		d.renewAllowance()
		return nil
	}

	if d.overdrawn.Load()+size > fullAllowance {
		return full
	}
	d.overdrawn.Add(size)
	return nil
}

func (d *diskMonitor) renewAllowance() { d.overdrawn.Store(0) }

func (d *diskMonitor) measure() {
	d.unmeasured.Store(0)

	usage, err := d.home.fs.GetDiskUsage(d.home.dir)
	if err != nil || usage.AvailBytes >= writeReserve { // some file systems cannot tell
		d.full.Store(nil)
		return
	}

	message := fmt.Sprintf("a disk is full: %v: %s on node %s has %d MiB free, but writes need %d MiB; "+
		"free some space, or enlarge the volume",
		syscall.ENOSPC, d.home.dir, d.nodeID, usage.AvailBytes>>20, writeReserve>>20)
	d.full.Store(&health.Fault{Kind: health.DiskFull, NodeID: d.nodeID, Message: message})
}

// watch measures the space, and repeats a failed probe, until ctx is done. It can hang with the disk.
func (d *diskMonitor) watch(ctx context.Context) {
	wasFull := d.full.Load() != nil
	for awaitTick(ctx) {
		d.measure()
		isFull := d.full.Load() != nil
		if wasFull { // a start on a full disk deletes the reserve
			d.home.ensureReserve()
		}
		wasFull = isFull

		if d.home.hasAnySaved.Load() {
			_, _ = d.home.listSaved() // notices that the owner has deleted them; after an error, they still count
		}

		if d.prober.failure.Load() != nil {
			d.prober.start(time.Now())
		} else if failure := d.logFailure(); failure != nil { // for checkElectable
			d.prober.start(failure.at)
		}
	}
}

func awaitTick(ctx context.Context) bool {
	select {
	case <-timing.NextTick(monitorInterval):
		return true
	case <-ctx.Done():
		return false
	}
}

// refreshStall returns the fault of a write that is taking too long, or nil. It does not touch the disk.
func (d *diskMonitor) refreshStall() *health.Fault {
	var fault *health.Fault
	if err := d.findStall(); err != nil {
		fault = d.describeUnwritable(err)
	}

	d.stalled.Store(fault)
	return fault
}

func (d *diskMonitor) findStall() error {
	logHangs := d.log != nil && d.log.Busy() > hangLimit
	if logHangs || d.prober.busy() >= hangLimit {
		return errHangs
	}

	if s := d.home.current.Load(); s != nil && s.trouble.isStalled() {
		return cmp.Or(s.trouble.damage.Load(), s.trouble.persistentFailure(), errHangs)
	}
	return nil
}
