package schedule

import (
	"context"
	"encoding/json"
	"errors"
	"io"
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/strongroom/strongroom/internal/backup/offsite"
	"github.com/strongroom/strongroom/internal/storage"
	"github.com/strongroom/strongroom/test/helpers/race"
)

// backUpElsewhere stands for a plan that moves for a while, or for the directory of another active node.
func (m *model) backUpElsewhere(c *machine, times int) {
	dir := m.plan.PathPrefix
	m.plan.PathPrefix = m.t.TempDir()
	m.writeAndBackUp(c, times)
	m.plan.PathPrefix = dir
}

// revert stores a snapshot, and reverts production to before it. It returns the snapshot's file.
func (m *model) revert() string {
	volume := m.clone(m.production)
	m.writeAndBackUp(m.production, 2)
	m.production = volume
	return filepath.Join(m.plan.PathPrefix, m.list()[0].Key)
}

func (m *model) wantFile(file string) {
	m.t.Helper()
	_, err := os.Stat(file)
	m.must(err)
}

func TestRevertKeepsAbandonedSnapshots(t *testing.T) {
	for name, elsewhere := range map[string]int{"at a lower index": 0, "at the same index": 2, "at a higher index": 20} {
		t.Run(name, func(t *testing.T) {
			m := newModel(t)
			abandoned := m.revert()
			m.backUpElsewhere(m.production, elsewhere)

			m.writeAndBackUp(m.production, 2)
			m.wantFile(abandoned)
			m.wantFork()

			m.resume(m.production)
			m.wantFile(abandoned)
			m.wantSettled()
		})
	}
}

func TestRevertKeepsAnAbandonedSnapshotWithoutAReceipt(t *testing.T) {
	m := newModel(t)
	abandoned := m.revert()
	m.must(os.Remove(receiptFile(abandoned)))

	m.writeAndBackUp(m.production, 5)
	m.wantFile(abandoned)
	m.wantSettled()
}

// Neither sees the other's upload before it records its own.
func TestCloneThatUploadsAtTheSameTime(t *testing.T) {
	m := newModel(t)
	clone := m.clone(m.production)
	m.write(clone)
	m.write(m.production)
	var cloned string
	m.backUpWhile(m.production, func() {
		m.backUp(clone)
		cloned = filepath.Join(m.plan.PathPrefix, m.list()[0].Key)
	})
	if s, err := m.choose(); !errors.Is(err, offsite.ErrCopies) {
		t.Errorf("before either has noticed, a restore chooses %s, %v", s.Key, err)
	}

	m.writeAndBackUp(m.production, 2)
	m.wantFile(cloned)
	m.wantFork()
}

func TestCloneSparesTheOriginalsSnapshotAfterAFailedUpload(t *testing.T) {
	m := newModel(t)
	original := filepath.Join(m.plan.PathPrefix, m.list()[0].Key)
	clone := m.clone(m.production)
	clone.skew = time.Since(monday) // so that its election is recent
	m.writeAndBackUp(clone, 1)
	m.wantFile(original)

	a := m.newAttempt(clone)
	a.Source = corruptSource{clone}
	if _, err := a.store(t.Context(), &clone.h, func(string) error { return nil }); err == nil {
		t.Fatal("the upload succeeded")
	}
	m.wantFile(original)

	if len(a.expired(t.Context(), toRetain)) != 1 {
		t.Error("a full store could not make room")
	}
}

type corruptSource struct{ *machine }

func (corruptSource) CheckSnapshot(context.Context, io.Reader) error { return io.ErrUnexpectedEOF }

func TestInterruptionsAndMissingLedgersAreNotForks(t *testing.T) {
	race.SkipSlow(t)
	m := newModel(t)
	c := m.production
	writerID := c.h.Writer
	m.plan.Retain = 1000

	for i := range 100 {
		c.term++
		c.skew = time.Duration(i%3-1) * time.Hour
		_, err := m.newAttempt(c).store(t.Context(), &history{}, func(string) error { return nil }) // the status is never stored
		m.must(err)
		if i == 5 {
			m.must(os.Remove(receiptFile(filepath.Join(m.plan.PathPrefix, m.list()[0].Key))))
		}
		if i == 10 {
			m.must(dropLedgers(t.Context(), c.store))
		}
	}

	m.plan.Retain = 1
	c.skew = time.Hour // leftovers stay until the clock has passed them
	m.writeAndBackUp(c, 3)
	m.wantSettled()
	if names := namesIn(t, m.plan.PathPrefix); len(names) != 1 || c.h.Writer != writerID {
		t.Errorf("writer %s left %q", writerID, names)
	}
}

// dropLedgers rewrites the writer in its old form.
func dropLedgers(ctx context.Context, store storage.Store) error {
	return storage.Transact(ctx, store, func(tx *storage.Tx) error {
		var fields map[string]json.RawMessage
		if _, err := storage.GetJSON(ctx, tx, writerKey, &fields); err != nil {
			return err
		}
		delete(fields, "ledgers")
		return storage.PutJSON(tx, writerKey, fields)
	})
}

// A restore of a snapshot that was saved by hand names no stored one.
func TestRevertBelowARestoredSnapshot(t *testing.T) {
	m := newModel(t)
	volume := m.clone(m.production)
	m.write(m.production)
	for range 20 {
		m.logIn(m.production)
	}
	m.backUp(m.restore(m.saveByHand(m.production)))

	m.production = volume
	m.writeAndBackUp(volume, 1)
	m.wantFork()
}

func TestRevertAfterTheAbandonedSnapshotsWereDeleted(t *testing.T) {
	m := newModel(t)
	volume := m.clone(m.production)
	m.writeAndBackUp(m.production, 5)
	abandoned := m.list()
	m.backUp(m.restore(m.production.last))
	for _, s := range abandoned {
		m.must(offsite.OpenDirectory(m.plan.PathPrefix).Delete(t.Context(), s))
	}

	m.production = volume
	m.writeAndBackUp(volume, 1)
	m.wantFork()
}

// The process keeps its branch, and uses that branch's indexes again.
func TestRevertWithMemory(t *testing.T) {
	for name, writes := range map[string]int{"at a lower index": 1, "at a higher index": 50} {
		t.Run(name, func(t *testing.T) {
			m := newModel(t)
			reverted := m.cloneWithMemory(m.production)
			m.writeAndBackUp(m.production, 3)

			m.production = reverted
			for range writes {
				m.write(reverted)
			}
			m.backUp(reverted)
			m.wantFork()
		})
	}

	t.Run("without a change", func(t *testing.T) {
		m := newModel(t)
		reverted := m.cloneWithMemory(m.production)
		m.writeAndBackUp(m.production, 3)

		m.production = reverted
		m.backUp(reverted)
		if _, err := m.choose(); err != nil || !reverted.h.Behind {
			t.Errorf("a restore gets %v, and the cluster has %+v", err, reverted.h)
		}

		m.writeAndBackUp(reverted, 1)
		m.wantFork()
	})
}

func TestCloneDisplacesNoSnapshotOfTheOriginal(t *testing.T) {
	m := newModel(t)
	m.plan.Retain = 4
	m.writeAndBackUp(m.production, 4)
	original := m.list()

	clone := m.clone(m.production)
	clone.skew = time.Since(monday) // so that its election is recent
	m.writeAndBackUp(clone, 10)
	for _, s := range original {
		m.wantFile(filepath.Join(m.plan.PathPrefix, s.Key))
	}
	if n := len(m.list()); n != 8 {
		t.Errorf("%d snapshots remain, want four of each", n)
	}
}

func TestCloneStopsPruningOnceTheOriginalHasNoticed(t *testing.T) {
	m := newModel(t)
	m.plan.Retain = 3
	m.writeAndBackUp(m.production, 3)
	clone := m.clone(m.production)
	m.backUp(clone)
	m.backUp(m.production)
	shared := m.list()

	m.writeAndBackUp(clone, 5)
	for _, s := range shared {
		m.wantFile(filepath.Join(m.plan.PathPrefix, s.Key))
	}
}
