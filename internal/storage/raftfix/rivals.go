package raftfix

import (
	"encoding/json"
	"sync"

	"github.com/hashicorp/raft"
)

// rivalsKey holds the IDs of a rivalSet as a JSON list.
const rivalsKey = "Rivals"

// rivalSet has the nodes that last showed another history than this node's, as its leader or as its follower.
// Unlike a census, it outlasts a term and a restart, because such a node may be down afterwards.
type rivalSet struct {
	ids     sync.Map // the value is this node's last index when it saw the other history
	changed chan struct{}
}

// loadRivals ignores errors, because the key is usually missing, and stores report that in different ways.
func loadRivals(log raft.StableStore, lastIndex uint64) *rivalSet {
	var ids []raft.ServerID
	stored, _ := log.Get([]byte(rivalsKey))
	_ = json.Unmarshal(stored, &ids)

	s := &rivalSet{changed: make(chan struct{}, 1)}
	for _, id := range ids {
		s.ids.Store(id, lastIndex)
	}
	return s
}

// storeChanges runs until stopped is closed. It keeps the other methods from waiting for the disk.
func (s *rivalSet) storeChanges(log raft.StableStore, stopped <-chan struct{}) {
	for {
		select {
		case <-s.changed:
		case <-stopped:
			return
		}

		var ids []any
		for id := range s.ids.Range {
			ids = append(ids, id)
		}
		encoded, _ := json.Marshal(ids)         // cannot fail
		_ = log.Set([]byte(rivalsKey), encoded) // retries until the node stops
	}
}

func (s *rivalSet) markChanged() {
	select {
	case s.changed <- struct{}{}:
	default:
	}
}

func (s *rivalSet) add(id raft.ServerID, lastIndex uint64) {
	if _, found := s.ids.Swap(id, lastIndex); !found {
		s.markChanged()
	}
}

func (s *rivalSet) remove(id raft.ServerID) {
	if _, found := s.ids.LoadAndDelete(id); found {
		s.markChanged()
	}
}

// recordEqual removes a node that has this node's data at index, unless the histories may have parted after that index.
func (s *rivalSet) recordEqual(id raft.ServerID, index uint64) {
	seenAt, found := s.ids.Load(id)
	if !found || index <= seenAt.(uint64) {
		return
	}

	s.ids.CompareAndDelete(id, seenAt)
	s.markChanged()
}

func (s *rivalSet) has(id raft.ServerID) bool {
	_, found := s.ids.Load(id)
	return found
}

func (s *rivalSet) clear() {
	s.ids.Clear()
	s.markChanged()
}
