package raftstore_test

import (
	"errors"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/cockroachdb/pebble/v2/vfs"
	"github.com/cockroachdb/pebble/v2/vfs/errorfs"

	"github.com/strongroom/strongroom/internal/storage"
	"github.com/strongroom/strongroom/internal/storage/raftstore"
)

// simDisk is a node's disk with the faults that a test has set.
type simDisk struct {
	vfs.FS
	node *simNode
}

func (n *simNode) faultyDisk() vfs.FS {
	inject := func(op errorfs.Op) error {
		if op.Kind == errorfs.OpRename && n.beforeRename != nil {
			n.beforeRename()
		}
		if n.failing.Load() && op.Kind == errorfs.OpFileWriteAt && strings.HasSuffix(op.Path, ".wal") {
			return syscall.EIO
		}

		isState := strings.Contains(op.Path, "/state-") // Pebble may panic
		if n.readOnly.Load() && op.Kind.ReadOrWrite() == errorfs.OpIsWrite && !isState {
			return syscall.EROFS
		}
		return nil
	}
	return simDisk{errorfs.Wrap(n.disk, errorfs.InjectorFunc(inject)), n}
}

func (d simDisk) GetDiskUsage(string) (vfs.DiskUsage, error) {
	if d.node.full.Load() {
		return vfs.DiskUsage{}, nil
	}
	return vfs.DiskUsage{}, vfs.ErrUnsupported // saves each run the reserve files
}

// writeUntilRefused returns the first error of a series of large writes.
func writeUntilRefused(t *testing.T, p *simProcess) error {
	for range 20 {
		if err := p.store.Apply(t.Context(), storage.Batch{Writes: []storage.Write{{Key: "large", Value: make([]byte, 32<<10)}}}); err != nil {
			return err
		}
	}
	return nil
}

func wantFullDisk(t *testing.T, err error, n *simNode) {
	t.Helper()
	if !errors.Is(err, syscall.ENOSPC) || !strings.Contains(err.Error(), "/node on node "+string(n.id)) {
		t.Errorf("got %v, want an error that names the full disk of %s", err, n.id)
	}
}

func TestLeaderWithAFullDisk(t *testing.T) {
	scenario(t, func(t *testing.T, s *simulation, leader *simProcess) {
		n, term := s.nodes[leader.id], leader.store.Term()
		n.full.Store(true)
		time.Sleep(2 * time.Second)

		wantFullDisk(t, leader.store.Fault().Err(), n)
		wantFullDisk(t, writeUntilRefused(t, leader), n)

		time.Sleep(20 * time.Second)
		if err := leader.guard.VerifyLeader(t.Context()); err != nil || leader.store.Term() != term {
			t.Errorf("a read in term %d, which was %d: %v", leader.store.Term(), term, err)
		}

		n.full.Store(false)
		if err := writeUntilRefused(t, leader); err != nil {
			t.Errorf("with room: %v", err)
		}
		time.Sleep(5 * time.Second)
		if err := leader.store.Fault(); err != nil {
			t.Errorf("with room: %v", err)
		}
	})
}

func TestFollowerWithAFullDisk(t *testing.T) {
	scenario(t, func(t *testing.T, s *simulation, leader *simProcess) {
		followers, term := s.followers(leader), leader.store.Term()
		full, other := s.nodes[followers[0]], s.nodes[followers[1]]

		full.full.Store(true)
		time.Sleep(5 * time.Second)
		if err := writeUntilRefused(t, leader); err != nil {
			t.Errorf("a majority has room: %v", err)
		}

		other.stop()
		time.Sleep(5 * time.Second)
		wantFullDisk(t, writeUntilRefused(t, leader), full)

		full.failing.Store(true)
		wantFullDisk(t, s.put(leader, "small"), full) // within the allowance, but it must not hang
		wantFullDisk(t, leader.guard.VerifyLeader(t.Context()), full)

		full.full.Store(false)
		full.failing.Store(false)
		if now := s.awaitLeader(t).store.Term(); now != term {
			t.Errorf("the term has changed from %d to %d", term, now)
		}
		other.mustStart(t)
	})
}

func TestCloseOnAFullDisk(t *testing.T) {
	scenario(t, func(t *testing.T, s *simulation, leader *simProcess) {
		n := s.nodes[s.followers(leader)[0]]
		n.full.Store(true)
		s.awaitLeader(t) // writes

		free := time.AfterFunc(20*time.Second, func() { n.full.Store(false) })
		err := n.running.Swap(nil).store.Close()
		if stillFull := free.Stop(); !stillFull || !errors.Is(err, syscall.ENOSPC) {
			t.Errorf("Close must give up, and name the cause: %v", err)
		}

		n.full.Store(false)
		n.mustStart(t)
	})
}

func TestFailingLogWinsNoElection(t *testing.T) {
	scenario(t, func(t *testing.T, s *simulation, leader *simProcess) {
		for _, n := range s.nodes {
			n.full.Store(true)
			n.failing.Store(true)
		}
		if err := s.put(leader, "lost"); err == nil {
			t.Fatal("a write has succeeded")
		}

		time.Sleep(20 * time.Second) // each node tries once
		term := leader.store.Term()
		time.Sleep(20 * time.Second)
		if now := leader.store.Term(); now != term {
			t.Errorf("leadership bounces: the term has changed from %d to %d", term, now)
		}

		for _, n := range s.nodes {
			n.full.Store(false)
			n.failing.Store(false)
		}
	})
}

// The repair must not wait for a commit that needs the damaged node.
func TestRepairWithoutTheThirdNode(t *testing.T) {
	scenario(t, func(t *testing.T, s *simulation, leader *simProcess) {
		followers := s.followers(leader)
		damaged := s.nodes[followers[0]].running.Load()
		s.nodes[followers[1]].stop()

		raftstore.MarkDamaged(damaged.store)
		if damaged.store.Follows(damaged.store.Epoch()) {
			t.Error("a damaged node would serve reads")
		}

		for i := range 100 {
			if err := s.put(leader, strings.Repeat("k", i+1)); err != nil {
				t.Fatal(err)
			}
		}
		if err := damaged.store.Fault(); err != nil {
			t.Error(err)
		}
		s.nodes[followers[1]].mustStart(t)
	})
}

func TestRepairAfterAConflict(t *testing.T) {
	scenario(t, func(t *testing.T, s *simulation, leader *simProcess) {
		err := leader.store.Apply(t.Context(), storage.Batch{Checks: []storage.Check{{Key: "absent", Version: 2}}})
		if !errors.Is(err, storage.ErrConflict) {
			t.Fatal(err)
		}

		p := s.nodes[s.followers(leader)[0]].running.Load()
		raftstore.MarkDamaged(p.store)
		time.Sleep(5 * time.Second)
		noError(t, p.guard.CatchUp(t.Context()))
	})
}
