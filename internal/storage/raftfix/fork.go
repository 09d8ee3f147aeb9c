package raftfix

import (
	"errors"
	"fmt"
	"hash/fnv"
	"math"

	"github.com/hashicorp/raft"
)

// abandonedKey holds the hash of a timeline. Once the snapshot has that timeline, the log is from another history.
const abandonedKey = "AbandonedFor"

var errReplacing = errors.New("raftfix: this node is replacing its data")

// replaceFork saves this node's data, and installs a snapshot of another history. Its indexes and terms may be lower, or the same.
func (in *inbox) replaceFork(req raft.InstallSnapshotRequest, received Received, t timeline) (*raft.InstallSnapshotResponse, error) {
	in.replacing.Store(true)
	defer in.replacing.Store(false)

	if err := in.state.Save(); err != nil {
		return nil, err
	}
	if err := in.log.Log.SetUint64([]byte(abandonedKey), hashOf(t.encode())); err != nil {
		return nil, err
	}

	resp, err := in.restore(req, received, t)
	if err != nil {
		return nil, err
	}
	if err := DropAbandonedLog(in.log.Log, in.snapshots); err != nil {
		return nil, err
	}

	if !resp.Success {
		return resp, nil
	}

	in.rivals.clear() // of the history that this node has given up
	return resp, in.rewind(req)
}

// rewind lowers Raft's last entry and commit index to the snapshot, because Raft remembers those of the abandoned log.
// It appends the snapshot's last entry, which logStore does not store. Raft then commits up to its last entry.
func (in *inbox) rewind(snapshot raft.InstallSnapshotRequest) error {
	in.log.rewinding.Store(true)
	defer in.log.rewinding.Store(false)
	in.log.phantom.Store(snapshot.LastLogIndex)
	defer in.log.phantom.Store(0)

	for {
		resp, err := deliver[*raft.AppendEntriesResponse](in, raft.RPC{Command: &raft.AppendEntriesRequest{
			RPCHeader:         snapshot.RPCHeader,
			Term:              in.raft.CurrentTerm(), // a heartbeat may raise it again
			Entries:           []*raft.Log{{Index: snapshot.LastLogIndex, Term: snapshot.LastLogTerm, Type: raft.LogNoop}},
			LeaderCommitIndex: math.MaxUint64,
		}})
		if err != nil {
			return err
		}
		if resp.Success {
			return nil
		}
	}
}

// DropAbandonedLog empties the log if a snapshot of another history has replaced the state. A crash can come between the two,
// and the log's terms may match by chance. Call it before anything reads the log.
func DropAbandonedLog(log Log, snapshots raft.SnapshotStore) error {
	timelineHash, err := log.GetUint64([]byte(abandonedKey))
	if err != nil {
		return err
	}
	if timelineHash == 0 { // no replacement is pending
		return nil
	}

	snapshot, err := latestMeta(snapshots)
	if err != nil {
		return err
	}
	first, last, err := bounds(log)
	if err != nil {
		return err
	}

	isStateReplaced := hashOf(snapshot.Peers) == timelineHash // Peers holds the snapshot's timeline
	if isStateReplaced && last > 0 {
		if err := log.DeleteRange(first, last); err != nil {
			return fmt.Errorf("empty the log: %w", err)
		}
	}
	return log.SetUint64([]byte(abandonedKey), 0)
}

func hashOf(b []byte) uint64 {
	h := fnv.New64a()
	h.Write(b)
	return h.Sum64()
}
