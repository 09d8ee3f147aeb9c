package namespace

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"reflect"
	"runtime"
	"strings"
	"testing"

	"github.com/strongroom/strongroom/internal/storage"
)

// spyStore counts the bytes read and written, and can run a function before the next read of a log entry.
type spyStore struct {
	storage.Store
	bytes       int
	allocated   int // by Apply, which in memory grows with the number of keys
	beforeEntry func()
}

func (s *spyStore) Get(ctx context.Context, key string) (storage.Entry, error) {
	if f := s.beforeEntry; f != nil && strings.HasPrefix(key, logPrefix) {
		s.beforeEntry = nil
		f()
	}
	e, err := s.Store.Get(ctx, key)
	s.bytes += len(e.Value)
	return e, err
}

func (s *spyStore) Apply(ctx context.Context, b storage.Batch) error {
	s.bytes += b.Size()
	before := totalAlloc()
	err := s.Store.Apply(ctx, b)
	s.allocated += totalAlloc() - before
	return err
}

func totalAlloc() int {
	var stats runtime.MemStats
	runtime.ReadMemStats(&stats)
	return int(stats.TotalAlloc)
}

type fixture struct {
	*testing.T
	store  *spyStore
	active *Forest
}

// newFixture stores the namespaces prefix0, prefix1 and so on as a single value.
func newFixture(t *testing.T, prefix string, count int) *fixture {
	f := &fixture{T: t, store: &spyStore{Store: storage.NewMem()}}
	f.active = NewForest()
	var all entry
	for i := range count {
		all.Namespaces = append(all.Namespaces, Namespace{ID: fmt.Sprintf("%05d", i), Path: fmt.Sprint(prefix, i, "/")})
	}
	f.change(func(tree *Tree, tx *storage.Tx) error { return tree.save(t.Context(), tx, all) })
	return f
}

func (f *fixture) check(err error) {
	if err != nil {
		f.Helper()
		f.Fatal(err)
	}
}

func (f *fixture) change(do func(*Tree, *storage.Tx) error) {
	tx := storage.Begin(f.store)
	tree, err := f.active.Load(f.Context(), tx)
	f.check(err)
	f.check(do(tree, tx))
	f.check(tx.Commit(f.Context()))
}

func (f *fixture) create(name string) {
	f.change(func(tree *Tree, tx *storage.Tx) error {
		_, _, err := tree.Create(f.Context(), tx, tree.Root(), name, nil)
		return err
	})
}

func (f *fixture) read(forest *Forest) *Tree {
	tree, _, err := forest.Tree(f.Context(), f.store)
	f.check(err)
	return tree
}

func (f *fixture) wantLog(want bool) {
	f.Helper()
	entries, err := storage.Begin(f.store).View(logPrefix).List(f.Context(), "", "", 1)
	f.check(err)
	if got := len(entries) > 0; got != want {
		f.Fatalf("has a log: %v, want %v", got, want)
	}
}

func TestCostOfCreateIsConstant(t *testing.T) {
	cost := func(count int) (stored, allocated int) {
		f, standby := newFixture(t, "n", count), NewForest()
		f.create("first")
		f.read(f.active)
		f.read(standby)
		f.store.bytes, f.store.allocated = 0, 0
		before, n := totalAlloc(), 0
		for compacted := false; !compacted; n++ {
			f.create(fmt.Sprint("new", n))
			compacted = f.read(standby).log.Length <= 1
		}
		return f.store.bytes / n, (totalAlloc() - before - f.store.allocated) / n
	}
	stored, allocated := cost(500)
	if s, a := cost(8000); s > stored*5/4 || a > allocated*2 {
		t.Errorf("with 16 times the namespaces, storage traffic grew from %d to %d bytes, and allocations from %d to %d", stored, s, allocated, a)
	}
}

// Readers that lag by any number of changes see every change, across compactions. Their older trees stay intact.
func TestReadersFollowChanges(t *testing.T) {
	f := newFixture(t, "n", 300)
	readers := map[int]*Forest{1: NewForest(), 7: NewForest(), 61: NewForest()}
	want := map[string]Namespace{}
	for _, n := range f.read(f.active).asEntry().Namespaces {
		want[n.ID] = n
	}
	for i := range 250 {
		n := want[fmt.Sprintf("%05d", i/4)]
		n.Locked, n.Deleting = i%4 == 0, i%4 == 2
		var change entry
		if i%4 == 3 { // replace it with a new namespace at the same path
			delete(want, n.ID)
			change.Removed, n.ID = n.ID, fmt.Sprint("x", i)
		}
		want[n.ID], change.Namespaces = n, []Namespace{n}
		old := f.read(readers[1])
		before := old.asEntry()
		f.change(func(tree *Tree, tx *storage.Tx) error { return tree.save(t.Context(), tx, change) })
		f.wantLog(true)
		for every, reader := range readers {
			if i%every != 0 {
				continue
			}
			tree := f.read(reader)
			for id, n := range want {
				if got := tree.ByID(id); got == nil || *got != n || tree.ByPath(n.Path) != got || tree.byID.count != len(want) {
					t.Fatalf("change %d, reader %d: got %v, want %v; %d namespaces", i, every, got, n, tree.byID.count)
				}
			}
		}
		if !reflect.DeepEqual(old.asEntry(), before) {
			t.Fatalf("change %d modified an older tree", i)
		}
	}
}

func TestSmallAndHugeTreesStaySingleValues(t *testing.T) {
	for prefix, count := range map[string]int{"n": logThreshold, strings.Repeat("n", 2000): 2100} {
		f := newFixture(t, prefix, count)
		f.create("a")
		f.wantLog(false)
	}
}

func TestCompactionDuringRead(t *testing.T) {
	f := newFixture(t, "n", 300)
	f.create("a")
	f.create("b")

	created := 302
	f.store.beforeEntry = func() {
		for ; f.read(f.active).log.Length > 1; created++ {
			f.create(fmt.Sprint("new", created))
		}
	}
	if got := f.read(NewForest()).byID.count; got != created || created == 302 {
		t.Errorf("%d namespaces, want %d", got, created)
	}
}

// After a rollback, the log can regain its length with other entries.
func TestCacheAfterRollback(t *testing.T) {
	f, standby := newFixture(t, "n", 300), NewForest()
	f.create("a")
	saved, err := f.store.Get(t.Context(), Key)
	f.check(err)
	f.create("lost")
	f.read(standby)
	f.check(f.store.Apply(t.Context(), storage.Batch{Writes: []storage.Write{{Key: Key, Value: saved.Value}}}))
	f.create("b")
	if tree := f.read(standby); tree.ByPath("lost") != nil || tree.ByPath("b") == nil {
		t.Error("the cache kept the tree from before the rollback")
	}
}

func TestConcurrentCreatesConflict(t *testing.T) {
	f := newFixture(t, "n", 300)
	f.create("a")
	tx := storage.Begin(f.store)
	tree, err := f.read(f.active).Reload(t.Context(), tx)
	f.check(err)
	f.create("b")
	_, _, err = tree.Create(t.Context(), tx, tree.Root(), "b", nil)
	f.check(err)
	if err := tx.Commit(t.Context()); !errors.Is(err, storage.ErrConflict) {
		t.Errorf("creating a path twice: %v", err)
	}
}

func TestLogForm(t *testing.T) {
	const valid = `{"namespaces":"log","last":"C","length":3}`
	want := []Namespace{{ID: RootID, Locked: true}, {ID: "A1b2C", Path: "a/"}}
	records := TreeRecords{
		"core/namespace/log/A": []byte(`{"namespaces":[{"id":"A1b2C","path":"a/"},{"id":"zZ9yY","path":"b/","deleting":true}]}`),
		"core/namespace/log/B": []byte(`{"namespaces":null,"removed":"zZ9yY","previous":"A"}`),
		"core/namespace/log/C": []byte(`{"namespaces":[{"id":"root","path":"","locked":true}],"previous":"B"}`),
	}
	records.Add(Key, []byte(valid))
	if got, err := records.Namespaces(); !reflect.DeepEqual(got, want) {
		t.Errorf("got %v, %v", got, err)
	}
	for _, damaged := range []head{{"log", position{"C", 2}}, {"log", position{"C", 4}}, {"log", position{"C", 0}}, {"log", position{"D", 1}}, {"log", position{}}, {"other", position{"C", 3}}} {
		value, _ := json.Marshal(damaged)
		records.Add(Key, value)
		if got, err := records.Namespaces(); err == nil {
			t.Errorf("%s decodes to %v", value, got)
		}
	}
}
