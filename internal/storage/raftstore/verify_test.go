package raftstore_test

import (
	"cmp"
	"errors"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"

	"github.com/strongroom/strongroom/internal/storage"
	"github.com/strongroom/strongroom/internal/storage/raftstore"
	"github.com/strongroom/strongroom/test/helpers/poll"
)

// largestFile returns the largest match of a pattern in n's directory.
func largestFile(t *testing.T, n *node, pattern string) string {
	t.Helper()
	paths, _ := filepath.Glob(filepath.Join(n.dir, pattern))
	if len(paths) == 0 {
		t.Fatalf("%s has no %s", n.id, pattern)
	}

	size := func(path string) int { content, _ := os.ReadFile(path); return len(content) }
	return slices.MaxFunc(paths, func(a, b string) int { return cmp.Compare(size(a), size(b)) })
}

func overwriteAt(offset int64) func(path string) error {
	return func(path string) error {
		file, err := os.OpenFile(path, os.O_WRONLY, 0)
		if err != nil {
			return err
		}

		_, err = file.WriteAt([]byte("\n[rot\nrot\n"), offset)
		return errors.Join(err, file.Close())
	}
}

func cutEnd(path string) error {
	info, err := os.Stat(path)
	if err != nil {
		return err
	}
	return os.Truncate(path, info.Size()-5)
}

func noError(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// damageAndRepair damages a file, and waits until n has found and repaired that.
func damageAndRepair(t *testing.T, nodes []*node, n *node, pattern string, damage func(string) error) {
	t.Helper()
	fill(t, nodes, "a", 16, 1000)
	same(t, leader(t, nodes), nodes)
	noError(t, n.Flush())

	before, path := n.LastRepair(), largestFile(t, n, pattern)
	noError(t, damage(path))
	noError(t, n.Verify(t.Context()))

	poll.Within(t, limit, func() error {
		if n.LastRepair() == before {
			return errors.Join(errors.New("no repair of "+path), n.Damage())
		}
		return n.Fault().Err()
	})
	if found := n.LastRepair().Damage; !strings.Contains(found.Error(), filepath.Dir(path)) {
		t.Errorf("the damage of %s is reported as: %v", path, found)
	}

	noError(t, n.Verify(t.Context()))
	noError(t, n.Damage())
}

func TestDamageIsRepaired(t *testing.T) {
	t.Parallel()
	nodes := startCluster(t, 3, 0)
	n := nodes[2]

	damageAndRepair(t, nodes, n, "state-*/*.sst", overwriteAt(100))
	damageAndRepair(t, nodes, n, "state-*/*.sst", cutEnd)
	damageAndRepair(t, nodes, n, "state-*/*.sst", os.Remove)
	damageAndRepair(t, nodes, n, "state-*/MANIFEST-*", cutEnd)
	damageAndRepair(t, nodes, n, "state-*/OPTIONS-*", overwriteAt(20))
	damageAndRepair(t, nodes, n, "state-*/marker.manifest.*", os.Remove)

	// Under load, a follower always has an entry that it may not delete.
	putOnLeader(t, nodes, "a", "1")
	same(t, leader(t, nodes), nodes)
	noError(t, overwriteAt(40)(largestFile(t, n, "raft/*.wal")))
	noError(t, n.Verify(t.Context()))
	poll.Within(t, limit, func() error {
		putOnLeader(t, nodes, "a", "1")
		return n.Damage()
	})

	n.stop()
	n.start()
	putOnLeader(t, nodes, "after", "the restart")
	same(t, leader(t, nodes), nodes)

	if saved, err := n.SavedStates(); len(saved) > 0 || err != nil {
		t.Errorf("damage was taken for another history: %v, %v", saved, err)
	}
}

func TestSingleNodeRepairsItsLog(t *testing.T) {
	t.Parallel()
	nodes := startCluster(t, 1, 0)
	n := nodes[0]

	damageAndRepair(t, nodes, n, "raft/*.wal", overwriteAt(100))
	damageAndRepair(t, nodes, n, "raft/*.wal", os.Remove)
	damageAndRepair(t, nodes, n, "manifest", overwriteAt(5))
	noError(t, n.SetVerdict(raftstore.Verdict{}))
	damageAndRepair(t, nodes, n, "verdict", overwriteAt(0))

	n.stop()
	n.start()
	if got := len(dump(t, leader(t, nodes))); got != 16 {
		t.Errorf("%d of 16 keys are left", got)
	}

	noError(t, overwriteAt(4000)(largestFile(t, n, "raft/wal-meta.db")))
	noError(t, n.Verify(t.Context()))
	if err := n.Damage(); err == nil || !strings.Contains(err.Error(), "wal-meta.db") {
		t.Errorf("the damage of the log's index is reported as: %v", err)
	}
}

// A compaction can rewrite a damaged table from Pebble's cache, and a failing disk can return a block correctly the next time.
func TestDamageThatVanishesIsStillReported(t *testing.T) {
	t.Parallel()
	nodes := startCluster(t, 1, 0)
	n := nodes[0]
	putOnLeader(t, nodes, "a", "1")
	noError(t, n.Flush())

	table := largestFile(t, n, "state-*/*.sst")
	intact, err := os.ReadFile(table)
	noError(t, err)
	noError(t, overwriteAt(0)(table))
	noError(t, n.Verify(t.Context()))

	noError(t, os.WriteFile(table, intact, 0o600))
	noError(t, n.Verify(t.Context()))
	noError(t, n.Damage())
	if repair := n.LastRepair(); repair == nil || !strings.Contains(repair.Damage.Error(), table) {
		t.Errorf("the last repair is %v, want one that names %s", repair, table)
	}
}

// A follower that cannot apply an entry would stop, and stop again at the same entry after each restart.
func TestDamageThatAnEntryFinds(t *testing.T) {
	t.Parallel()
	nodes := startCluster(t, 3, 0)
	n := nodes[2]

	batch := storage.Batch{Writes: []storage.Write{{Key: "a", Value: make([]byte, 8<<10)}, {Key: "b", Value: make([]byte, 64<<10)}}}
	onLeader(t, nodes, func(l *node) error { return l.Apply(t.Context(), batch) })
	same(t, leader(t, nodes), nodes)

	n.stop()
	noError(t, overwriteAt(32<<10)(largestFile(t, n, "state-*/*.sst")))
	n.start()

	l := leader(t, nodes)
	batch.Checks = []storage.Check{{Key: "b", Version: dump(t, l)["b"].Version}}
	noError(t, l.Apply(t.Context(), batch))

	poll.Within(t, limit, func() error { return n.WaitApplied(t.Context(), l.Applied()) })
	same(t, l, nodes)
	if n.LastRepair() == nil {
		t.Error("the entry found no damage")
	}
}

func TestVerifyDuringWrites(t *testing.T) {
	t.Parallel()
	nodes := startCluster(t, 1, 8)
	n := nodes[0]

	var writer sync.WaitGroup
	defer writer.Wait()
	done := make(chan struct{})
	writer.Go(func() {
		defer close(done)
		for range 40 {
			fill(t, nodes, "a", 16, 1000)
			if err := n.Snapshot(t.Context()); err != nil {
				t.Error(err)
			}
		}
	})

	for {
		_ = n.Verify(t.Context()) // with so many flushes, it may reach no result
		noError(t, n.Damage())

		select {
		case <-done:
			return
		default:
		}
	}
}

// Pebble takes a cut index for an interrupted write, and opens an older state. The log no longer has the difference.
func TestStateThatWentBackIsRefused(t *testing.T) {
	t.Parallel()
	nodes := startCluster(t, 1, 1)
	n := nodes[0]

	index := largestFile(t, n, "state-*/MANIFEST-*")
	before, err := os.Stat(index)
	noError(t, err)

	putOnLeader(t, nodes, "a", "1")
	noError(t, n.Snapshot(t.Context()))
	n.stop()
	noError(t, os.Truncate(index, before.Size()))

	s, err := raftstore.Open(raftstore.Config{Dir: n.dir, NodeID: n.id})
	if err == nil {
		defer s.Close()
		t.Fatalf("the node starts with %d keys", len(dump(t, s)))
	}
	if !strings.Contains(err.Error(), "corrupt") {
		t.Error(err)
	}
}

// The steps of docs/operations/nodes.md for the last node.
func TestRecoveryWithoutTheLog(t *testing.T) {
	t.Parallel()
	nodes := startCluster(t, 1, 0)
	n := nodes[0]

	for i, key := range []string{"first", "second"} {
		putOnLeader(t, nodes, key, "1")
		term := n.Term()
		n.stop()
		noError(t, os.RemoveAll(filepath.Join(n.dir, "raft")))

		writePeersFile(t, n.dir, n, &node{id: "older", addr: "127.0.0.1:1"})
		if _, err := raftstore.Open(raftstore.Config{Dir: n.dir, NodeID: n.id}); err == nil || !strings.Contains(err.Error(), "lost its log") {
			t.Fatalf("with a second survivor: %v", err)
		}

		writePeersFile(t, n.dir, n)
		n.start()
		if got := dump(t, leader(t, nodes)); len(got) != i+1 || n.Term() < term+1000 {
			t.Errorf("the node has %v in term %d, after term %d", got, n.Term(), term)
		}
	}
}

func TestMissingTableIsCalledCorrupt(t *testing.T) {
	t.Parallel()
	nodes := startCluster(t, 1, 0)
	n := nodes[0]

	putOnLeader(t, nodes, "a", "1")
	n.stop()
	noError(t, os.Remove(largestFile(t, n, "state-*/*.sst")))

	if _, err := raftstore.Open(raftstore.Config{Dir: n.dir, NodeID: n.id}); err == nil || !strings.Contains(err.Error(), "corrupt data") {
		t.Errorf("the start reports: %v", err)
	}
}

// The last record changes no table, but Pebble could not read the records that it appends later.
func TestCutIndexWithTheSameTables(t *testing.T) {
	t.Parallel()
	nodes := startCluster(t, 1, 0)
	n := nodes[0]

	putOnLeader(t, nodes, "a", "1")
	noError(t, n.Flush())
	noError(t, n.Flush())
	noError(t, cutEnd(largestFile(t, n, "state-*/MANIFEST-*")))

	noError(t, n.Verify(t.Context()))
	if n.Damage() == nil {
		t.Error("no damage was found")
	}
}

// A power cut can tear the last record. Pebble then starts a new index at its next write.
func TestTornIndexOfAnEarlierRunIsNoDamage(t *testing.T) {
	t.Parallel()
	nodes := startCluster(t, 1, 0)
	n := nodes[0]

	putOnLeader(t, nodes, "a", "1")
	noError(t, n.Flush())
	noError(t, n.Flush())
	n.stop()
	noError(t, cutEnd(largestFile(t, n, "state-*/MANIFEST-*")))
	n.start()

	noError(t, n.Verify(t.Context()))
	noError(t, n.Damage())
}
