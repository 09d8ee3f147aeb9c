package raftstore

import (
	"sync/atomic"

	"github.com/hashicorp/raft"
)

const (
	recentEntries = 256      // the most that one message holds
	recentSize    = 16 << 10 // per entry, so the cache is at most 4 MiB
)

// recentLog caches the newest small log entries. Raft rereads each one at once: a leader to send it to every follower,
// and a follower to apply it.
type recentLog [recentEntries]atomic.Pointer[raft.Log]

// add caches stored entries, which must not change afterwards.
func (r *recentLog) add(entries []*raft.Log) {
	for _, e := range entries {
		slot := &r[e.Index%recentEntries]
		if len(e.Data)+len(e.Extensions) > recentSize {
			slot.Store(nil)
		} else {
			slot.Store(e)
		}
	}
}

// get returns nil if the entry is not cached.
func (r *recentLog) get(index uint64) *raft.Log {
	if e := r[index%recentEntries].Load(); e != nil && e.Index == index {
		return e
	}
	return nil
}

func (r *recentLog) clear() {
	for i := range r {
		r[i].Store(nil)
	}
}
