package raftfix

import (
	"testing"

	"github.com/hashicorp/raft"
)

// A rival that stayed on record would keep a lagging voter from its snapshot in a later outage.
func TestOnlyALaterEqualHashClearsARival(t *testing.T) {
	rivals := loadRivals(raft.NewInmemStore(), 0)
	rivals.add("a", rival{seenAt: 10})

	rivals.recordEqual("a", 10)
	if !rivals.has("a") {
		t.Error("a hash from before the fork has cleared the rival")
	}

	rivals.recordEqual("a", 11)
	if rivals.has("a") {
		t.Error("a repaired node is still a rival")
	}
}
