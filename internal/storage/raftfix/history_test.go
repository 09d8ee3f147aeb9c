package raftfix

import (
	"testing"
	"testing/synctest"

	"github.com/hashicorp/raft"
)

// A reverted leader of an earlier release can delete entries that the log proved committed. Their replacements are not
// committed, so the next leader may replace them too.
func TestTruncationLowersTheProvenCommit(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		n := newNode(t)
		wantCommitted := func(want uint64) {
			t.Helper()
			if got := n.transport.history().current().committed; got != want {
				t.Errorf("committed up to %d, want %d", got, want)
			}
		}

		growth := leader{"a", 3, []uint64{1, 1, 3, 3}}.append(0, 4, 0)
		for _, entry := range growth.Entries[2:] {
			entry.Type, entry.Data = raft.LogConfiguration, raft.EncodeConfiguration(members)
		}
		n.mustAccept(growth, nil)
		n.restart()
		wantCommitted(3)

		// This leader uses term 3 again, so its entry 3 looks like the committed one.
		n.mustAccept(leader{"b", 3, []uint64{1, 2, 3}}.append(1, 3, 0), nil)
		wantCommitted(1)

		n.mustAccept(leader{"a", 4, []uint64{1, 4, 4}}.append(1, 3, 3), nil)
		n.wantApplied("2@4 3@4")
		if n.Forked() {
			t.Error("the node reports another history")
		}
	})
}
