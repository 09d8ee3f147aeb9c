package changes

import (
	"testing"

	"github.com/strongroom/strongroom/internal/storage"
)

// cluster is a store whose first active node has made a change.
type cluster struct {
	t     *testing.T
	store *storage.Mem
}

func newCluster(t *testing.T) cluster {
	c := cluster{t, storage.NewMem()}
	c.activate()
	c.write(NewBranch().Mark())
	return c
}

func (c cluster) write(writes ...storage.Write) {
	c.t.Helper()
	if err := c.store.Apply(c.t.Context(), storage.Batch{Writes: writes}); err != nil {
		c.t.Fatal(err)
	}
}

func (c cluster) activate() {
	c.t.Helper()
	if err := CatchUp(c.t.Context(), c.store); err != nil {
		c.t.Fatal(err)
	}
	c.write(storage.Write{Key: leaderKey, Value: []byte(`{"marks_changes":true}`)})
}

func (c cluster) load() Set {
	c.t.Helper()
	s, err := Load(c.t.Context(), c.store)
	if err != nil {
		c.t.Fatal(err)
	}
	return s
}

func TestCatchUp(t *testing.T) {
	for name, test := range map[string]struct {
		writes   []storage.Write
		isChange bool
	}{
		"a failover":         {writes: []storage.Write{{Key: "token"}}},
		"a rekey":            {writes: []storage.Write{{Key: sealKey}, NewBranch().Mark()}},
		"a seal migration":   {writes: []storage.Write{{Key: sealKey}}, isChange: true},
		"an earlier release": {writes: []storage.Write{{Key: leaderKey, Value: []byte(`{"node_id":"a"}`)}}, isChange: true},
	} {
		c := newCluster(t)
		c.write(test.writes...)
		before := c.load()

		c.activate()
		after := c.load()
		if !after.Has(before.Last()) || before.Has(after.Last()) == test.isChange {
			t.Errorf("after %s, %v becomes %v", name, before, after)
		}

		c.activate()
		if again := c.load(); again.Last() != after.Last() {
			t.Errorf("after %s, the next activation adds %v", name, again.Last())
		}
	}
}

// Such a restore gives a mark the version of another Raft log, which may claim changes that the data lacks.
func TestRestoreByAnEarlierRelease(t *testing.T) {
	original := newCluster(t)
	restored := cluster{t, storage.NewMem()}
	for range 10 {
		restored.write(storage.Write{Key: "token"})
	}

	var writes []storage.Write
	for key := range original.store.Keys(t.Context(), setKey, "") {
		entry, err := original.store.Get(t.Context(), key)
		if err != nil {
			t.Fatal(err)
		}
		writes = append(writes, storage.Write{Key: key, Value: entry.Value})
	}
	restored.write(writes...)
	restored.activate()

	if a, b := original.load(), restored.load(); a.Has(b.Last()) || b.Has(a.Last()) {
		t.Errorf("nothing proves an order, but the original has %v, and the copy %v", a, b)
	}
}

func TestCompactionKeepsTheChanges(t *testing.T) {
	c := newCluster(t)
	for range maxMarks {
		c.write(NewBranch().Mark())
	}
	before := c.load()

	c.activate()
	for key := range c.store.Keys(t.Context(), markPrefix, "") {
		t.Errorf("%s remains", key)
	}
	if after := c.load(); len(after) != len(before) || after.Last() != before.Last() || !after.Has(before[1]) {
		t.Errorf("%v becomes %v", before, after)
	}
}
