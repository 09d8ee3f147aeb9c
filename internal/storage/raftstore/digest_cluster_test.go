package raftstore_test

import (
	"bytes"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"
	"testing"

	"github.com/strongroom/strongroom/internal/storage"
	"github.com/strongroom/strongroom/internal/storage/raftstore"
	"github.com/strongroom/strongroom/test/helpers/poll"
)

// wantEqualDigests writes markers in quick succession, and expects all nodes to agree at the last one.
func wantEqualDigests(t *testing.T, nodes []*node, after string) {
	t.Helper()
	var index uint64
	for range 10 {
		onLeader(t, nodes, func(n *node) (err error) {
			index, err = n.WriteMarker(t.Context())
			return err
		})
	}

	found := map[raftstore.Digest]bool{}
	for _, n := range nodes {
		poll.Until(t, "the digest of "+n.id, func() bool {
			digests, _ := n.Digests()
			if len(digests) == 0 || digests[0].Index != index {
				return false
			}
			found[digests[0]] = digests[0].Hash != ""
			return true
		})
	}
	for _, hashed := range found {
		if len(found) != 1 || !hashed {
			t.Fatalf("after %s, the digests are %v", after, found)
		}
	}
}

func putOnLeader(t *testing.T, nodes []*node, key, value string) {
	t.Helper()
	onLeader(t, nodes, func(n *node) error {
		return n.Apply(t.Context(), storage.Batch{Writes: []storage.Write{{Key: key, Value: []byte(value)}}})
	})
}

// outrun makes the leader drop the entries that a stopped node would need to catch up.
func outrun(t *testing.T, nodes []*node) {
	t.Helper()
	for i := range 8 {
		putOnLeader(t, nodes, fmt.Sprint("filler/", i), string(make([]byte, raftstore.ShortSegment)))
	}
	onLeader(t, nodes, func(n *node) error { return n.Snapshot(t.Context()) })
}

func writePeersFile(t *testing.T, dir string, nodes ...*node) {
	t.Helper()
	list := "["
	for _, n := range nodes {
		list += fmt.Sprintf(`{"id": %q, "address": %q},`, n.id, n.addr)
	}
	if err := os.WriteFile(filepath.Join(dir, "peers.json"), []byte(list+"]"), 0o600); err != nil {
		t.Fatal(err)
	}
}

// Restores, merges and snapshots leave equal data under different prefixes, and with differently stored versions.
func TestEqualDataHasEqualDigests(t *testing.T) {
	t.Parallel()
	ctx := t.Context()
	nodes := startCluster(t, 3, 1)
	putOnLeader(t, nodes, "kept", "1")
	putOnLeader(t, nodes, "restored", "1")

	backup, err := leader(t, nodes).Backup(ctx)
	if err != nil {
		t.Fatal(err)
	}
	stream, err := io.ReadAll(backup)
	if err != nil {
		t.Fatal(err)
	}
	backup.Close()

	nodes[2].stop()
	onLeader(t, nodes[:2], func(n *node) error {
		open := func() (io.Reader, error) { return bytes.NewReader(stream), nil }
		return n.Restore(ctx, open, func(key string) bool { return key == "kept" })
	})
	outrun(t, nodes[:2])
	nodes[2].start()
	poll.Until(t, "the snapshot", func() bool { return nodes[2].Replaced() > 0 })
	wantEqualDigests(t, nodes, "a restore that one node received as a snapshot")

	onLeader(t, nodes, func(n *node) error {
		return n.Merge(ctx, storage.Merge{Puts: func(yield func(storage.Write, error) bool) {
			wantEqualDigests(t, nodes, "the beginning of a merge")
			yield(storage.Write{Key: "merged", Value: []byte("1")}, nil)
		}})
	})
	wantEqualDigests(t, nodes, "a merge")

	// One survivor has an entry that was never committed.
	last := slices.Index(nodes, leader(t, nodes))
	nodes[0], nodes[last] = nodes[last], nodes[0]
	nodes[1].stop()
	nodes[2].stop()
	nodes[0].Raft().Apply([]byte{1, 0, 1, 0, 1, 'a', 1, '1'}, 0)
	poll.Until(t, "an uncommitted entry", func() bool { return nodes[0].Stats().LastIndex > nodes[0].Stats().CommitIndex })
	nodes[0].stop()
	for _, n := range nodes[:2] {
		writePeersFile(t, n.dir, nodes[:2]...)
		n.start()
	}
	onLeader(t, nodes[:2], func(n *node) error { return n.Barrier(ctx) })
	poll.Until(t, "the recovered follower", func() bool { return nodes[0].Stats().CommitIndex == nodes[1].Stats().CommitIndex })
	wantEqualDigests(t, nodes[:2], "a recovery with peers.json")
}

func TestStateWithoutAMajorityIsSavedAndNotSent(t *testing.T) {
	t.Parallel()
	nodes := startCluster(t, 3, 1)
	putOnLeader(t, nodes, "k", "first")
	wantEqualDigests(t, nodes, "a write")

	odd := nodes[2]
	verdict := raftstore.Verdict{Differs: []string{"n1"}, SuspectSince: odd.Applied()}
	if err := odd.SetVerdict(verdict); err != nil {
		t.Fatal(err)
	}
	if err := odd.Snapshot(t.Context()); err != nil {
		t.Fatal(err)
	}
	if err := raftstore.OpenSnapshot(odd.Store); err == nil {
		t.Error("the node would send its state")
	}

	// The first copy lacks this write.
	putOnLeader(t, nodes, "k", "only copy")
	wantEqualDigests(t, nodes, "a second write")
	saved := filepath.Join(odd.dir, fmt.Sprint("mismatch-", odd.Applied()))
	odd.stop()

	putOnLeader(t, nodes[:2], "k", "later")
	outrun(t, nodes[:2])

	// Entries may still be in flight to the old address. At a new one, the snapshot arrives first.
	odd.addr = "127.0.0.1:0"
	odd.start()
	onLeader(t, nodes[:2], func(n *node) error { return n.AddVoter(t.Context(), odd.id, odd.addr) })
	poll.Until(t, "the snapshot", func() bool { return odd.Replaced() > 0 })
	if !odd.Verdict().Equal(verdict) {
		t.Error("the verdict did not survive a restart")
	}
	if names, err := odd.SavedStates(); len(names) != 2 {
		t.Errorf("the saved states are %q: %v", names, err)
	}

	odd.stop()
	odd.dir = saved
	writePeersFile(t, saved, odd)
	odd.start()
	putOnLeader(t, nodes[2:], "other", "1")
	if e, err := odd.Get(t.Context(), "k"); err != nil || string(e.Value) != "only copy" {
		t.Errorf("the saved state has %q: %v", e.Value, err)
	}
}
