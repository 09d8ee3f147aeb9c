package schedule

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"math/rand/v2"
	"os"
	"slices"
	"testing"
	"time"

	"github.com/strongroom/strongroom/internal/backup/offsite"
	"github.com/strongroom/strongroom/internal/storage"
	"github.com/strongroom/strongroom/internal/storage/snapshot"
	"github.com/strongroom/strongroom/test/helpers/race"
)

// machine is a cluster in the model: a store, a Raft term and a clock.
type machine struct {
	model *model
	store *storage.Mem
	term  uint64
	skew  time.Duration
	data  []int // the IDs of the writes that it has
	idle  bool  // otherwise it changes something before each backup
	h     history
	last  savedState // what its newest snapshot captured
}

// savedState is the content of a snapshot.
type savedState struct {
	meta    snapshot.Meta
	records map[string][]byte
	data    []int
}

// model plays an owner whose clusters share one directory.
type model struct {
	t          *testing.T
	random     *rand.Rand
	plan       Plan
	production *machine
	others     []*machine // test copies, and lost clusters that may get power again
	snapshots  map[string]savedState
	backedUp   savedState // production's newest snapshot
	step       int
}

func (m *machine) Snapshot(ctx context.Context, w io.Writer) error {
	// One write stands for the Raft entries since the last snapshot, and reveals the index.
	tx := storage.Begin(m.store)
	tx.Put("index", nil)
	commitErr := tx.Commit(ctx)
	index, err := m.store.Version(ctx, "index")
	created := monday.Add(time.Duration(m.model.step)*time.Minute + m.skew)
	m.last = savedState{snapshot.Meta{Index: index, Term: m.term, Created: created}, map[string][]byte{}, slices.Clone(m.data)}
	for _, key := range []string{anchorKey, writerKey, InstallationKey} {
		entry, getErr := m.store.Get(ctx, key)
		m.last.records[key], err = entry.Value, errors.Join(err, getErr)
	}
	_, writeErr := w.Write(archiveOf(m.last.meta))
	return errors.Join(commitErr, err, writeErr)
}

func (m *machine) CheckSnapshot(context.Context, io.Reader) error { return nil }

func (m *model) must(err error) {
	m.t.Helper()
	if err != nil {
		m.t.Fatalf("step %d: %v", m.step, err)
	}
}

// restore gives the records one version, as a real restore does.
func (m *model) restore(to *machine, s savedState, record func(context.Context, storage.Store, snapshot.Meta, []byte) error) *machine {
	m.must(record(m.t.Context(), to.store, s.meta, s.records[InstallationKey]))
	m.must(storage.Transact(m.t.Context(), to.store, func(tx *storage.Tx) error {
		for key, value := range s.records {
			if key != InstallationKey {
				tx.Put(key, value)
			}
		}
		return nil
	}))
	to.data, to.h = slices.Clone(s.data), history{}
	return to
}

func (m *model) newMachine() *machine { return &machine{model: m, store: storage.NewMem(), term: 1} }

// backUp runs one attempt, and checks that it deletes only the snapshots of its own writer.
func (m *model) backUp(c *machine) {
	ctx := m.t.Context()
	m.must(ensureAnchor(ctx, c.store))
	if !c.idle {
		changeData(m.t, c.store)
	}

	a := m.newAttempt(c)
	before, url := m.list(), ""
	_, err := a.store(ctx, &c.h, func(announced string) error { url = announced; return nil })
	if c.h.Paused && c != m.production {
		return
	}
	m.must(err)
	m.must(a.prune(ctx, routine))
	if m.snapshots[url] = c.last; c == m.production {
		m.backedUp = c.last
	}
	after := m.list()
	for _, s := range before {
		if s.WriterID != a.self.Writer.ID && !slices.ContainsFunc(after, func(kept offsite.Snapshot) bool { return kept.URL == s.URL }) {
			m.t.Fatalf("step %d: %s deleted %s", m.step, a.self.Writer.ID, s.URL)
		}
	}
}

func (m *model) list() []offsite.Snapshot {
	l, err := offsite.OpenDirectory(m.plan.PathPrefix).List(m.t.Context())
	m.must(err)
	return l.Snapshots
}

func (m *model) anySnapshot() savedState {
	if all := m.list(); m.random.IntN(2) == 0 {
		return m.snapshots[all[m.random.IntN(len(all))].URL]
	}
	return m.backedUp
}

// act plays one action. It reports whether a restore must succeed afterwards without a choice by the owner.
func (m *model) act() (unambiguous bool) {
	c := m.production
	switch action := m.random.IntN(9); {
	case action == 0:
		c.skew = time.Duration(m.random.IntN(61)-30) * day
	case action == 1:
		if len(m.others) > 0 && m.random.IntN(2) == 0 {
			c = m.others[m.random.IntN(len(m.others))]
		}
		m.backUp(m.restore(c, m.anySnapshot(), RecordRollback))
	case action == 2: // a test copy, or a cluster that is restored by mistake
		m.others = append(m.others, m.restore(m.newMachine(), m.anySnapshot(), RecordRestore))
		m.others[len(m.others)-1].idle = true
		m.backUp(m.others[len(m.others)-1])
	case action == 3: // all is lost
		c.term++
		m.others, m.production = append(m.others, c), m.restore(m.newMachine(), m.backedUp, RecordRestore)
		m.backUp(m.production)
	case action == 4:
		_, err := updateWriter(m.t.Context(), c.store, func(w *writer) { w.Resumed = []string{"local"} })
		m.must(err)
		m.backUp(c)
		return true
	case action <= 6 && len(m.others) > 0:
		c = m.others[m.random.IntN(len(m.others))]
		fallthrough
	default:
		c.data = append(c.data, m.step)
		changeData(m.t, c.store)
		m.backUp(c)
	}
	return len(m.others) == 0
}

// Whatever the order of events and the clocks, production never pauses, and a restore has what production backed up or is refused.
func TestSelectionNeverLosesBackedUpWrites(t *testing.T) {
	race.SkipSlow(t)
	t.Parallel()
	for seed := range uint64(20) {
		t.Run(fmt.Sprint(seed), func(t *testing.T) {
			m := &model{t: t, random: rand.New(rand.NewPCG(seed, 0)), plan: Plan{Retain: 2, PathPrefix: t.TempDir(), FilePrefix: "p"}, snapshots: map[string]savedState{}}
			m.production = m.newMachine()
			m.backUp(m.production)
			for m.step = 1; m.step <= 20; m.step++ {
				unambiguous := m.act()
				s, err := offsite.OpenDirectory(m.plan.PathPrefix).Select(t.Context(), offsite.Query{})
				if errors.Is(err, offsite.ErrAmbiguous) && !unambiguous {
					continue
				}
				m.must(err)
				got, want := m.snapshots[s.URL].data, m.backedUp.data
				if len(got) < len(want) || !slices.Equal(got[:len(want)], want) {
					t.Fatalf("step %d: %s has the writes %v, but production backed up %v", m.step, s.URL, got, want)
				}
			}
		})
	}
}

// The upgrade keeps the writer of an earlier release, and a rollback continues its installation.
func TestWriterOfEarlierRelease(t *testing.T) {
	const id = "607c1b401b0cb7b8"
	m := &model{t: t, plan: Plan{Retain: 1, PathPrefix: t.TempDir(), FilePrefix: "p"}, snapshots: map[string]savedState{}}
	m.production = m.newMachine()
	_, err := updateWriter(t.Context(), m.production.store, func(w *writer) { w.ID = id })
	m.must(err)
	m.backUp(m.production)
	index := m.backedUp.meta.Index
	m.backUp(m.restore(m.production, m.backedUp, RecordRollback))
	all := m.list()
	receipt, err := os.ReadFile(receiptFile(m.plan.PathPrefix + "/" + all[0].Key))
	m.must(err)
	if len(all) != 2 || all[1].WriterID != id || all[0].Installation() != id || !bytes.Contains(receipt, fmt.Appendf(nil, `"origin":{"writer":%q,"index":%d,`, id, index)) {
		t.Errorf("%+v\n%s", all, receipt)
	}
}

// newModel returns a model whose production cluster has stored some snapshots.
func newModel(t *testing.T) *model {
	m := &model{t: t, plan: Plan{Retain: 1, PathPrefix: t.TempDir(), FilePrefix: "p"}, snapshots: map[string]savedState{}}
	m.production = m.newMachine()
	m.backUpTimes(m.production, 5)
	return m
}

func (m *model) backUpTimes(c *machine, times int) {
	for range times {
		m.step++
		m.backUp(c)
	}
}

// saveByHand takes a snapshot without a schedule.
func (m *model) saveByHand(c *machine) savedState {
	m.must(c.Snapshot(m.t.Context(), io.Discard))
	return c.last
}

// wantSettled checks that production does not warn, and that a restore chooses its newest snapshot.
func (m *model) wantSettled() {
	m.t.Helper()
	s, err := offsite.OpenDirectory(m.plan.PathPrefix).Select(m.t.Context(), offsite.Query{})
	m.must(err)
	if h := m.production.h; h.Rival != "" || s.WriterID != h.Writer || s.Index != m.backedUp.meta.Index {
		m.t.Fatalf("a restore chooses %s, and production has %+v", s.Key, h)
	}
}

// wantFork checks that production warns, and that a restore refuses to choose.
func (m *model) wantFork() {
	m.t.Helper()
	s, err := offsite.OpenDirectory(m.plan.PathPrefix).Select(m.t.Context(), offsite.Query{})
	if !errors.Is(err, offsite.ErrAmbiguous) || m.production.h.Rival == "" {
		m.t.Fatalf("a restore chooses %q, %v, and production has %+v", s.Key, err, m.production.h)
	}
}

// Such a snapshot has the writer of one Raft log, and the index of another.
func TestSnapshotBetweenARestoreAndItsFirstBackup(t *testing.T) {
	t.Run("rolled back to, twice", func(t *testing.T) {
		m := newModel(t)
		m.production = m.restore(m.newMachine(), m.backedUp, RecordRestore)
		early := m.saveByHand(m.production)
		m.backUp(m.production)

		for range 2 {
			early = m.saveByHand(m.restore(m.production, early, RecordRollback))
			m.backUp(m.production)
			m.wantSettled()
		}
	})

	t.Run("restored", func(t *testing.T) {
		m := newModel(t)
		early := m.saveByHand(m.restore(m.newMachine(), m.backedUp, RecordRestore))

		m.production = m.restore(m.newMachine(), early, RecordRestore)
		m.backUp(m.production)
		m.wantSettled()
	})

	t.Run("supersedes nothing that it lacks", func(t *testing.T) {
		m := newModel(t)
		old := m.backedUp
		m.backUp(m.production)
		m.production = m.restore(m.newMachine(), old, RecordRestore)
		m.backUpTimes(m.production, 10)
		early := m.saveByHand(m.restore(m.production, old, RecordRollback))

		m.backUp(m.restore(m.production, early, RecordRollback))
		m.wantFork()
	})
}

func TestResumeSurvivesRollback(t *testing.T) {
	m := &model{t: t, plan: Plan{Retain: 2, PathPrefix: t.TempDir(), FilePrefix: "p"}, snapshots: map[string]savedState{}}
	m.production = m.newMachine()
	m.backUp(m.production)
	early := m.backedUp
	m.backUp(m.production)
	m.production = m.restore(m.newMachine(), m.backedUp, RecordRestore)
	_, err := updateWriter(t.Context(), m.production.store, func(w *writer) { w.Resumed = []string{"local"} })
	m.must(err)
	m.backUp(m.production)
	m.backUp(m.restore(m.production, early, RecordRollback))
	if _, err := offsite.OpenDirectory(m.plan.PathPrefix).Select(t.Context(), offsite.Query{}); err != nil || m.production.h.Rival != "" {
		t.Errorf("rival %q: %v", m.production.h.Rival, err)
	}
}
