package raftstore_test

import (
	"fmt"
	"reflect"
	"strings"
	"testing"

	"github.com/strongroom/strongroom/internal/storage"
	"github.com/strongroom/strongroom/internal/storage/storagetest"
)

// interrupted is a merge of three Raft entries, which calls interrupt after step of them.
func interrupted(step int, interrupt func()) storage.Merge {
	return storage.Merge{Puts: func(yield func(storage.Write, error) bool) {
		for i := range 4 {
			if i == step {
				interrupt()
			}
			if i < 3 && !yield(storagetest.Put(fmt.Sprintf("new/%d", i), strings.Repeat("x", 1<<20)), nil) {
				return
			}
		}
	}}
}

// A change of leader at any step of a merge leaves every node as it was. A whole merge also reaches a node that restarts during it.
func TestMergeOnThree(t *testing.T) {
	t.Parallel()
	nodes := startCluster(t, 3, 0)
	fill(t, nodes, "old", 50, 100)
	before := dump(t, leader(t, nodes))
	for step := range 4 {
		first := leader(t, nodes)
		err := first.Merge(t.Context(), interrupted(step, func() {
			for first.Barrier(t.Context()) == nil {
				to := others(nodes, first)[0]
				_ = first.Transfer(t.Context(), to.id) // repeated until it works
			}
		}))
		if !lost(err) {
			t.Fatalf("step %d: %v", step, err)
		}
		now := leader(t, nodes)
		if !reflect.DeepEqual(dump(t, now), before) {
			t.Fatalf("step %d: the state has changed", step)
		}
		same(t, now, nodes)
	}
	onLeader(t, nodes, func(n *node) error {
		if len(dump(t, n)) > len(before) { // an attempt with an unknown outcome has succeeded
			return nil
		}
		away := others(nodes, n)[0]
		return n.Merge(t.Context(), interrupted(2, func() {
			away.stop()
			away.start()
		}))
	})
	now := leader(t, nodes)
	if got := len(dump(t, now)); got != len(before)+3 {
		t.Errorf("%d keys, want %d", got, len(before)+3)
	}
	same(t, now, nodes)
}
