package schedule

import (
	"bytes"
	"context"
	"errors"
	"io"
	"maps"
	"slices"
	"testing"
	"time"

	"github.com/hashicorp/go-hclog"

	"github.com/strongroom/strongroom/internal/backup/changes"
	"github.com/strongroom/strongroom/internal/backup/offsite"
	"github.com/strongroom/strongroom/internal/storage"
	"github.com/strongroom/strongroom/internal/storage/raftstore"
	"github.com/strongroom/strongroom/internal/storage/snapshot"
)

// changeIDs is the model's own account of the changes that some data has, or has discarded.
type changeIDs map[int]bool

func (c changeIDs) hasAll(other changeIDs) bool {
	for id := range other {
		if !c[id] {
			return false
		}
	}
	return true
}

// machine is a cluster in the model: a store, a process and a clock.
type machine struct {
	model   *model
	store   *storage.Mem
	branch  *changes.Branch
	term    uint64
	skew    time.Duration
	data    changeIDs
	h       history
	lineage offsite.Lineage
	last    savedState // what its newest snapshot captured
}

// savedState is a snapshot, and what the model knows about it.
type savedState struct {
	file  []byte
	index uint64
	data  changeIDs
}

// model plays an owner whose clusters share one directory.
type model struct {
	t          *testing.T
	plan       Plan
	production *machine
	snapshots  map[string]savedState // by URL
	minutes    int
	changes    int
}

// newModel returns a model whose production cluster has stored some snapshots.
func newModel(t *testing.T) *model {
	m := &model{t: t, plan: Plan{Retain: 1, PathPrefix: t.TempDir(), FilePrefix: "p"}, snapshots: map[string]savedState{}}
	m.production = m.newMachine()
	m.countChange(m.production)
	m.start(m.production)
	m.writeAndBackUp(m.production, 3)
	return m
}

func (m *model) must(err error) {
	m.t.Helper()
	if err != nil {
		m.t.Fatal(err)
	}
}

func (m *model) newMachine() *machine {
	return &machine{model: m, store: storage.NewMem(), data: changeIDs{}}
}

// start does what a node does when it becomes active.
func (m *model) start(c *machine) *machine {
	c.term++
	c.branch = changes.NewBranch()
	c.lineage = nil
	m.must(changes.CatchUp(m.t.Context(), c.store))
	m.must(ensureAnchor(m.t.Context(), c.store))
	return c
}

func (m *model) countChange(c *machine) {
	m.changes++
	c.data[m.changes] = true
}

func (m *model) write(c *machine) {
	m.countChange(c)
	m.must(c.store.Apply(m.t.Context(), storage.Batch{Writes: []storage.Write{c.branch.Mark()}}))
}

// logIn adds a Raft entry that does not count as a change, and returns its index.
func (m *model) logIn(c *machine) uint64 {
	m.must(c.store.Apply(m.t.Context(), storage.Batch{Writes: []storage.Write{{Key: "token"}}}))
	index, err := c.store.Version(m.t.Context(), "token")
	m.must(err)
	return index
}

func (c *machine) Snapshot(_ context.Context, w io.Writer) error {
	m := c.model
	m.minutes++
	meta := snapshot.Meta{Index: m.logIn(c), Term: c.term, Created: monday.Add(time.Duration(m.minutes)*time.Minute + c.skew)}
	c.last = savedState{file: archiveWith(meta, c.store, ""), index: meta.Index, data: maps.Clone(c.data)}

	_, err := w.Write(c.last.file)
	return err
}

func (c *machine) CheckSnapshot(context.Context, io.Reader) error { return nil }

// saveByHand takes a snapshot without a schedule.
func (m *model) saveByHand(c *machine) savedState {
	m.must(c.Snapshot(m.t.Context(), io.Discard))
	return c.last
}

// replaceState gives the snapshot's records one version, as a real restore does.
func (m *model) replaceState(c *machine, s savedState) {
	_, state, err := snapshot.State(bytes.NewReader(s.file))
	m.must(err)

	tx := storage.Begin(c.store)
	tx.Delete(writerKey)
	m.must(raftstore.ScanStream(state, func(key string, value []byte) error {
		if !changes.IsRecord(key) {
			tx.Put(key, bytes.Clone(value))
		}
		return nil
	}))
	m.must(tx.Commit(m.t.Context()))

	restored, err := changes.InSnapshot(bytes.NewReader(s.file))
	m.must(err)
	m.must(changes.Inherit(m.t.Context(), c.store, restored))

	maps.Copy(c.data, s.data)
	c.h = history{}
	m.start(c)
}

// restore returns an empty server that has restored s.
func (m *model) restore(s savedState) *machine {
	c := m.newMachine()
	m.replaceState(c, s)
	return c
}

func (m *model) rollBack(c *machine, s savedState) {
	m.countChange(c)
	m.must(changes.Add(m.t.Context(), c.store, nil))
	m.replaceState(c, s)
}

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

// cloneWithMemory returns a copy of the virtual machine c, whose process goes on. Only one of the two may use the branch afterwards.
func (m *model) cloneWithMemory(c *machine) *machine {
	clone := *c
	clone.store = cloneStore(m.t, c.store)
	clone.data = maps.Clone(c.data)
	return &clone
}

// clone returns the machine that starts from a copy of c's volume.
func (m *model) clone(c *machine) *machine { return m.start(m.cloneWithMemory(c)) }

func (m *model) newAttempt(c *machine) *attempt {
	config := Config{Host: testHost(c.store), Store: c.store, Source: c, Logger: hclog.NewNullLogger()}
	return &attempt{Config: config, name: "local", plan: m.plan, branch: c.branch, lineage: &c.lineage}
}

func (m *model) backUp(c *machine) { m.backUpWhile(c, func() {}) }

// backUpWhile runs one attempt, and calls meanwhile between its listing and its upload.
// It checks that the attempt deletes only snapshots of its own writer, whose changes the cluster has.
func (m *model) backUpWhile(c *machine, meanwhile func()) {
	m.t.Helper()
	a := m.newAttempt(c)
	_, err := a.store(m.t.Context(), &c.h, func(url string) error {
		m.snapshots[url] = c.last
		meanwhile()
		return nil
	})
	m.must(err)

	before := m.list()
	m.must(a.prune(m.t.Context(), routine))
	after := m.list()

	for _, s := range before {
		isKept := slices.ContainsFunc(after, func(kept offsite.Snapshot) bool { return kept.URL == s.URL })
		isOwn := s.WriterID == a.writer.ID && c.data.hasAll(m.snapshots[s.URL].data)
		if !isKept && !isOwn {
			m.t.Fatalf("%s deleted %s", a.writer.ID, s.URL)
		}
	}
}

func (m *model) writeAndBackUp(c *machine, times int) {
	for range times {
		m.write(c)
		m.backUp(c)
	}
}

// resume discards what c lacks.
func (m *model) resume(c *machine) {
	a := m.newAttempt(c)
	a.history = &c.h
	a.catalog = offsite.OpenDirectory(m.plan.PathPrefix)
	m.must(a.list(m.t.Context()))
	m.must(a.discardRivals(m.t.Context()))

	if stored := m.storedChanges(); !c.data.hasAll(stored) {
		maps.Copy(c.data, stored)
		m.countChange(c)
	}
	m.backUp(c)
}

func (m *model) list() []offsite.Snapshot {
	l, err := offsite.OpenDirectory(m.plan.PathPrefix).List(m.t.Context())
	m.must(err)
	return l.Snapshots
}

// storedChanges returns every change that the directory has.
func (m *model) storedChanges() changeIDs {
	all := changeIDs{}
	for _, s := range m.list() {
		maps.Copy(all, m.snapshots[s.URL].data)
	}
	return all
}

func (m *model) choose() (offsite.Snapshot, error) {
	return offsite.OpenDirectory(m.plan.PathPrefix).Select(m.t.Context(), offsite.Query{})
}

// wantSettled checks that production does not warn, and that a restore chooses its newest snapshot.
func (m *model) wantSettled() {
	m.t.Helper()
	s, err := m.choose()
	m.must(err)
	if h := m.production.h; len(h.Rivals) > 0 || s.WriterID != h.Writer || s.Index != m.production.last.index {
		m.t.Fatalf("a restore chooses %s, and production has %+v", s.Key, h)
	}
}

// wantFork checks that production warns, and that a restore refuses to choose.
func (m *model) wantFork() {
	m.t.Helper()
	s, err := m.choose()
	if h := m.production.h; !errors.Is(err, offsite.ErrCopies) || len(h.Rivals) == 0 || h.Behind {
		m.t.Fatalf("a restore chooses %q, %v, and production has %+v", s.Key, err, h)
	}
}
