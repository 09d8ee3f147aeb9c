package raftstore

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"sync/atomic"
	"syscall"
	"time"

	"github.com/cockroachdb/pebble/v2"

	"github.com/strongroom/strongroom/internal/observe/health"
	"github.com/strongroom/strongroom/internal/storage"
	"github.com/strongroom/strongroom/internal/storage/raftfix"
)

var (
	errForked   = errors.New("this node's data is from another history than the leader's, probably because a volume was reverted")
	errDiverged = errors.New("this node holds different data than the majority")
)

// Fault returns this node's worst storage fault, or nil. It does not touch the disk, so call Probe first to test an idle one.
func (s *Store) Fault() *health.Fault {
	if fault := s.disk.unwritable(); fault != nil {
		return fault
	}
	if s.IsForked() { // it needs space for a copy before it can take the leader's data
		return cmp.Or(s.disk.full.Load(), s.newFault(health.DataForked, errForked))
	}
	if s.Verdict().Diverged {
		return s.newFault(health.DataDiverged, errDiverged)
	}

	return cmp.Or(
		s.newFault(health.LeaderRefused, s.raft.Refusal()),
		s.disk.full.Load(),
		s.newFault(health.DataDamaged, s.Damage()),
		s.disk.describe(s.home.stateFailure()),
		s.disk.describe(s.disk.prober.failure.Load()),
	)
}

// IsForked reports whether this node knows that it has another history than its leader. Fault may name its disk instead.
func (s *Store) IsForked() bool { return s.raft.Forked() }

// IsForkHidden reports whether only this node's data shows its fork, and its timeline does not.
func (s *Store) IsForkHidden() bool { return s.raft.IsForkHidden() }

// newFault returns nil if err is nil.
func (s *Store) newFault(kind health.Kind, err error) *health.Fault {
	if err == nil {
		return nil
	}
	return &health.Fault{Kind: kind, NodeID: string(s.id), Message: err.Error()}
}

// CanWrite is false while Fault is Unwritable. It is cheap enough for every request.
func (s *Store) CanWrite() bool { return s.disk.unwritable() == nil }

// IsStalled reports whether Fault is of the kind DiskStalled. It is as cheap as CanWrite.
func (s *Store) IsStalled() bool { return s.disk.unwritable().HasKind(health.DiskStalled) }

// Epoch returns the epoch of this node's last entry.
func (s *Store) Epoch() storage.Epoch { return s.raft.Epoch() }

// Follows reports whether this node's state is undamaged, and known to be a prefix of that leader's history.
func (s *Store) Follows(leader storage.Epoch) bool {
	return s.home.stateDamage() == nil && s.raft.Follows(leader)
}

// Damage returns what a read or Verify has found, until it is repaired.
func (s *Store) Damage() error {
	return cmp.Or(s.home.stateDamage(), s.logDamage(), s.logFiles().indexDamage())
}

// Repair is damage that this node no longer has.
type Repair struct {
	Damage error
	At     time.Time
}

// LastRepair returns the latest Repair since Open, or nil.
func (s *Store) LastRepair() *Repair { return s.home.repaired.Load() }

// recordRepair ignores wrong permissions, which say nothing about the disk.
func (h *home) recordRepair(damage error) {
	if errors.Is(damage, fs.ErrPermission) {
		return
	}

	h.repaired.Store(&Repair{damage, time.Now()})
	h.logger.Warn("a file is no longer damaged; check this node's disk", "damage", damage)
}

// stateDamage returns the damage that only another node's state repairs.
func (h *home) stateDamage() error {
	if s := h.current.Load(); s != nil {
		return cmp.Or(s.trouble.damage.Load(), s.trouble.verified.Load())
	}
	return nil
}

// stateFailure returns an error while the state cannot be flushed, such as on a disk without inodes.
func (h *home) stateFailure() error {
	if s := h.current.Load(); s != nil {
		return s.trouble.persistentFailure()
	}
	return nil
}

// logDamage returns the damage that repairLog repairs.
func (s *Store) logDamage() error {
	if log, ok := s.log.(*retryLog); ok {
		return log.damage.Load()
	}
	return nil
}

// repairLog replaces a damaged manifest, verdict or log file, and needs no peer: once the state is durable, the log can be emptied.
// The last file remains while writes continue, so a follower then asks for a snapshot, which empties its log.
func (s *Store) repairLog() error {
	s.repairing.Lock()
	defer s.repairing.Unlock()

	damage := s.logDamage()
	if damage == nil {
		return nil
	}

	if err := s.home.rewriteManifest(); err != nil {
		return err
	}

	fs := s.home.slowFS(context.Background())
	if verdictErr := s.home.verifyVerdict(fs); verdictErr != nil {
		if err := s.home.writeVerdict(); err != nil {
			return err
		}
	}

	if logErr := s.verifyLog(fs); logErr != nil {
		purgeErr := s.limit.purge() // matters only if the damage remains
		if err := s.verifyLog(fs); err != nil {
			s.home.purgeFailed.Store(true)
			return errors.Join(err, purgeErr)
		}
	}

	s.home.purgeFailed.Store(false)
	s.home.recordRepair(damage)
	s.log.(*retryLog).damage.Store(nil)
	return nil
}

// IsDamage reports whether a read has failed because of a file's content, or a bad sector.
func IsDamage(err error) bool {
	if err == nil {
		return false
	}
	return errors.Is(err, errCorrupt) || errors.Is(err, syscall.EIO) || pebble.IsCorruptionError(err)
}

// damagedFile names a file whose content is wrong.
func damagedFile(path string, cause error) error {
	return fmt.Errorf("damage in %s: %w", path, cause)
}

// replica implements raftfix.State.
type replica struct {
	fsm  *fsm
	log  logStore
	disk *diskMonitor
}

func (r replica) Applied() uint64 { return r.fsm.applied.Load() }

func (r replica) Save() error {
	if err := r.fsm.home.saveFork(r.log, r.Applied()); err != nil {
		return err
	}

	r.fsm.home.hasher.forget()
	return nil
}

func (r replica) Export() (io.ReadCloser, int64, error) {
	s, err := r.fsm.home.acquire()
	if err != nil {
		return nil, 0, err
	}
	return r.fsm.home.export(s)
}

func (r replica) Report() raftfix.Report {
	h := r.fsm.home
	report := raftfix.Report{NeedsState: h.stateDamage() != nil || h.purgeFailed.Load(), Unwritable: r.disk.unwritable()}
	if full := r.disk.full.Load(); full != nil {
		report.Full = full.Message
	}
	return report
}

// atomicError holds an error or nil.
type atomicError struct{ value atomic.Pointer[error] }

func (a *atomicError) Store(err error) { a.value.Store(&err) }

func (a *atomicError) Load() error {
	if err := a.value.Load(); err != nil {
		return *err
	}
	return nil
}
