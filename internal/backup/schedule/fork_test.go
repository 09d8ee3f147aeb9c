package schedule

import (
	"context"
	"encoding/json"
	"fmt"
	"io"
	"math/rand/v2"
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/hashicorp/go-hclog"

	"github.com/strongroom/strongroom/internal/storage"
	"github.com/strongroom/strongroom/test/helpers/race"
)

// cloneStore copies a store as a volume snapshot does: every key keeps its version.
func cloneStore(t *testing.T, store storage.Store) *storage.Mem {
	t.Helper()
	writes := map[uint64][]storage.Write{}
	var last uint64
	for key := range store.Keys(t.Context(), "", "") {
		entry, err := store.Get(t.Context(), key)
		if err != nil {
			t.Fatal(err)
		}
		writes[entry.Version] = append(writes[entry.Version], storage.Write{Key: key, Value: entry.Value})
		last = max(last, entry.Version)
	}

	clone := storage.NewMem()
	for version := range last {
		batch := storage.Batch{Writes: append(writes[version+1], storage.Write{Key: "padding", Delete: true})}
		if err := clone.Apply(t.Context(), batch); err != nil {
			t.Fatal(err)
		}
	}
	return clone
}

// clone returns the machine that starts from a copy of c's volume.
func (m *model) clone(c *machine) *machine {
	clone := *c
	clone.store = cloneStore(m.t, c.store)
	clone.term++
	return &clone
}

func (m *model) resume() {
	_, err := updateWriter(m.t.Context(), m.production.store, func(w *writer) { w.Resumed = []string{"local"} })
	m.must(err)
	m.backUpTimes(m.production, 1)
}

// backUpElsewhere stands for a plan that moves for a while, or for the directory of another active node.
func (m *model) backUpElsewhere(c *machine, times int) {
	dir := m.plan.PathPrefix
	m.plan.PathPrefix = m.t.TempDir()
	m.backUpTimes(c, times)
	m.plan.PathPrefix = dir
}

func (m *model) newAttempt(c *machine) *attempt {
	return &attempt{name: "local", plan: m.plan, Config: Config{Host: testHost(c.store), Store: c.store, Source: c, Logger: hclog.NewNullLogger()}}
}

// revert stores a snapshot, and reverts production to before it. It returns the snapshot's file.
func (m *model) revert() string {
	volume := m.clone(m.production)
	m.production.term++ // the volume will use this term again
	m.backUpTimes(m.production, 2)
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

			m.backUpTimes(m.production, 2)
			m.wantFile(abandoned)
			m.wantFork()

			m.resume()
			m.wantFile(abandoned)
			m.wantSettled()
		})
	}
}

func TestRevertKeepsAnAbandonedSnapshotWithoutAReceipt(t *testing.T) {
	m := newModel(t)
	abandoned := m.revert()
	m.must(os.Remove(receiptFile(abandoned)))

	m.backUpTimes(m.production, 5)
	m.wantFile(abandoned)
	m.wantSettled()
}

func TestRevertToIndexesThatARestoreSuperseded(t *testing.T) {
	for name, entries := range map[string]int{"the same index": 1, "a lower index": 20} {
		t.Run(name, func(t *testing.T) {
			m := newModel(t)
			volume := m.clone(m.production)
			for range entries {
				m.saveByHand(m.production)
			}
			m.backUp(m.restore(m.newMachine(), m.production.last, RecordRestore))

			m.production = volume
			m.backUpTimes(m.production, 1)
			m.wantFork()

			m.resume()
			m.wantSettled()
		})
	}
}

// Neither sees the other's upload before it records its own.
func TestCloneThatUploadsAtTheSameTime(t *testing.T) {
	m := newModel(t)
	clone := m.clone(m.production)
	var cloned string
	m.step += 2
	_, err := m.newAttempt(m.production).store(t.Context(), &m.production.h, func(string) error {
		m.step--
		m.backUp(clone)
		cloned = filepath.Join(m.plan.PathPrefix, m.list()[0].Key)
		return nil
	})
	m.must(err)

	m.backUpTimes(m.production, 2)
	m.wantFile(cloned)
	m.wantFork()
}

func TestCloneSparesTheOriginalsSnapshotAfterAFailedUpload(t *testing.T) {
	m := newModel(t)
	original := filepath.Join(m.plan.PathPrefix, m.list()[0].Key)
	clone := m.clone(m.production)
	clone.skew = time.Since(monday) // so that its election is recent
	m.backUpTimes(clone, 1)
	m.wantFile(original)

	m.step++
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

func TestInterruptionsAndDowngradesAreNotForks(t *testing.T) {
	race.SkipSlow(t)
	m := newModel(t)
	c := m.production
	writerID := c.h.Writer
	m.plan.Retain = 1000

	for i := range 100 {
		m.step++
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
	m.backUpTimes(c, 3)
	m.wantSettled()
	if names := namesIn(t, m.plan.PathPrefix); len(names) != 1 || c.h.Writer != writerID {
		t.Errorf("writer %s left %q", writerID, names)
	}
}

// dropLedgers rewrites the writer as an earlier release does.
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

// After a revert, a restore gets production's newest snapshot. Otherwise it must refuse, and production must warn.
func TestRandomReverts(t *testing.T) {
	race.SkipSlow(t)
	t.Parallel()
	for seed := range uint64(10) {
		t.Run(fmt.Sprint(seed), func(t *testing.T) {
			m := newModel(t)
			m.random = rand.New(rand.NewPCG(seed, 0))
			var volumes []*machine

			for range 15 {
				volumes = append(volumes, m.clone(m.production))
				switch m.random.IntN(6) {
				case 0, 1:
					m.production = m.clone(volumes[m.random.IntN(len(volumes))])
					m.backUpElsewhere(m.production, m.random.IntN(3))
				case 2:
					m.restore(m.production, m.anySnapshot(), RecordRollback)
				case 3:
					m.production = m.restore(m.newMachine(), m.backedUp, RecordRestore)
				case 4:
					m.resume()
					m.wantSettled()
				}

				m.backUpTimes(m.production, 1)
				if m.production.h.Rival == "" {
					m.wantSettled()
				} else {
					m.wantFork()
				}
			}
		})
	}
}
