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

	"github.com/strongroom/strongroom/internal/clocktick"
	"github.com/strongroom/strongroom/internal/storage"
)

const (
	monitorInterval = time.Second

	// hangLimit is how long a write may take before this node stops acting as leader. Raft's heartbeats do not touch the disk,
	// so a stalled volume would otherwise block the whole cluster.
	hangLimit = 5 * time.Second

	// reportMaxAge is how long a silent follower counts as one with room.
	reportMaxAge = 3 * time.Second

	// fullAllowance is how many bytes of writes a leader accepts without room, so that it can become active or hand over.
	// The rest of the log's file stays free for the entries that confirm reads.
	fullAllowance = 256 << 10
	// measureBytes of writes trigger a measurement, because they can use up the reserve within a monitorInterval.
	measureBytes = 1 << 20
)

var errHangs = errors.New("raftstore: the disk that holds the data is stalled: another node must become the leader")

// diskMonitor notices if this node's disk is full, failing or stalled, and if too few followers have room.
type diskMonitor struct {
	home   *home
	log    logStore
	nodeID string
	// failurePause is how long the others have for an election after this node could not write its log.
	failurePause time.Duration

	full       atomicError // this node's disk
	quorumFull atomicError // that of a follower which this leader needs
	stalled    atomicError

	unmeasured atomic.Int64 // bytes admitted since the last measurement
	overdrawn  atomic.Int64 // of fullAllowance

	blockage atomic.Pointer[blockage]
}

// blockage is canceled with the cause while nothing can commit. Raft then resolves no futures.
type blockage struct {
	context.Context
	cancel context.CancelCauseFunc
}

func newDiskMonitor(h *home, log logStore, c *raft.Config) *diskMonitor {
	d := &diskMonitor{home: h, log: log, nodeID: string(c.LocalID), failurePause: abstainTimeouts * c.HeartbeatTimeout}
	d.unblock()
	d.measure()
	return d
}

func (d *diskMonitor) unblock() {
	ctx, cancel := context.WithCancelCause(context.Background())
	d.blockage.Store(&blockage{ctx, cancel})
}

// blocked returns a context that is done once no write can commit.
func (d *diskMonitor) blocked() context.Context { return d.blockage.Load().Context }

// untilBlocked returns a context that also ends with blocked, for a wait that changes no data.
func (d *diskMonitor) untilBlocked(ctx context.Context) (context.Context, context.CancelFunc) {
	ctx, cancel := context.WithCancelCause(ctx)
	blocked := d.blocked()
	stop := context.AfterFunc(blocked, func() { cancel(fmt.Errorf("%w: %w", storage.ErrNotLeader, context.Cause(blocked))) })

	return ctx, func() {
		stop()
		cancel(nil)
	}
}

// check returns an error while this node must neither lead nor stand for election.
func (d *diskMonitor) check() error {
	if err := d.stalled.Load(); err != nil {
		return err
	}

	log, ok := d.log.(interface{ LastFailure() *logFailure })
	if !ok {
		return nil
	}

	failure := log.LastFailure()
	switch {
	case failure == nil:
		return nil
	case time.Since(failure.at) < d.failurePause:
		return cmp.Or(d.full.Load(), fmt.Errorf("raftstore: node %s cannot write to its log in %s: %w", d.nodeID, d.home.dir, failure.err))
	default: // only another write can show that the log works, but not on a disk that is still full
		return d.full.Load()
	}
}

// admit returns an error if there is no room for entry. While a disk is full, it charges entry to fullAllowance.
func (d *diskMonitor) admit(entry []byte) error {
	if bytes.HasPrefix(entry, []byte{restoreVersion, restoreAbort}) { // frees space
		return nil
	}

	size := int64(len(entry))
	unmeasured := d.unmeasured.Add(size)
	if unmeasured > measureBytes || d.full.Load() != nil {
		d.measure()
	}

	full := cmp.Or(d.full.Load(), d.quorumFull.Load())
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

	d.full.Store(FullDisk(fmt.Sprintf("a disk is full: %v: %s on node %s has %d MiB free, but writes need %d MiB; "+
		"free some space, or enlarge the volume",
		syscall.ENOSPC, d.home.dir, d.nodeID, usage.AvailBytes>>20, writeReserve>>20)))
}

// FullDisk describes a disk without room, which may be another node's.
type FullDisk string

func (f FullDisk) Error() string { return string(f) }
func (f FullDisk) Unwrap() error { return syscall.ENOSPC }

// watchSpace runs until ctx is done. It is apart from watchProgress, because a measurement can hang with the disk.
func (d *diskMonitor) watchSpace(ctx context.Context) {
	wasFull := d.full.Load() != nil
	for awaitTick(ctx) {
		d.measure()
		isFull := d.full.Load() != nil
		if wasFull { // a start on a full disk deletes the reserve
			d.home.ensureReserve()
		}
		wasFull = isFull
	}
}

// watchProgress runs until ctx is done.
func (d *diskMonitor) watchProgress(ctx context.Context, p *peer) {
	var lastIndex uint64 // as of the previous tick
	for awaitTick(ctx) {
		d.stalled.Store(d.findStall())
		d.quorumFull.Store(findFullQuorum(p))

		cause := d.stalled.Load()
		if isStuck := p.raft.CommitIndex() < lastIndex; isStuck {
			cause = cmp.Or(cause, d.quorumFull.Load())
		}

		if cause != nil {
			d.blockage.Load().cancel(cause)
		} else if d.blocked().Err() != nil {
			d.unblock()
		}
		lastIndex = p.raft.LastIndex()
	}
}

func awaitTick(ctx context.Context) bool {
	select {
	case <-clocktick.Next(monitorInterval):
		return true
	case <-ctx.Done():
		return false
	}
}

func (d *diskMonitor) findStall() error {
	log, onDisk := d.log.(interface{ Busy() time.Duration })
	if onDisk && log.Busy() > hangLimit {
		return cmp.Or(d.full.Load(), errHangs)
	}

	if s := d.home.current.Load(); s != nil && s.trouble.isStalled() {
		return cmp.Or(d.full.Load(), s.trouble.damage.Load(), errHangs)
	}
	return nil
}

// findFullQuorum returns the full disk of a follower, if p leads and has no majority without such followers.
func findFullQuorum(p *peer) (full error) {
	if p.raft.State() != raft.Leader {
		return nil
	}

	voters, withRoom := 0, 0
	for _, m := range p.members() {
		if m.Suffrage != raft.Voter {
			continue
		}
		voters++

		report, heard := p.raft.LastReport(m.ID)
		switch {
		case report.Full != "":
			full = FullDisk(report.Full)
		case m.ID == p.id, time.Since(heard) < reportMaxAge:
			withRoom++
		}
	}

	if majorityHasRoom := 2*withRoom > voters; majorityHasRoom {
		return nil
	}
	return full
}
