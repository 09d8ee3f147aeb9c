package raftfix

import (
	"context"
	"fmt"
	"time"

	"github.com/hashicorp/raft"

	"github.com/strongroom/strongroom/internal/base/timing"
)

// The pause between two repairs of one follower doubles within these bounds, because each reads all data.
const (
	firstRepairPause   = 250 * time.Millisecond
	longestRepairPause = time.Minute
)

// isRepairDue reports whether to send the state to a follower now.
func (t *transport) isRepairDue(id raft.ServerID, term uint64) bool {
	f := t.follower(id, term)
	if !f.report.NeedsState || f.report.Full != "" || time.Now().Before(f.repairAt) {
		return false
	}
	return !t.mustSpare(id, term)
}

// repair sends the state to a follower that has asked for it. Raft sends a snapshot only if the log lacks an entry.
// It runs in the follower's replication goroutine, so the follower gets no entries meanwhile.
func (t *transport) repair(id raft.ServerID, addr raft.ServerAddress, req *raft.AppendEntriesRequest) {
	t.logger.Warn("sending this node's data to a node whose own is damaged, or from another history", "node_id", id)
	if err := t.sendState(id, addr, req); err != nil {
		t.logger.Error("cannot replace another node's data; trying again", "node_id", id, "error", err)
	}

	t.updateFollower(id, req.Term, func(f *follower) {
		f.repairPause = timing.NextBackoff(f.repairPause, firstRepairPause, longestRepairPause)
		f.repairAt = time.Now().Add(f.repairPause)
		f.report.NeedsState = false // until it asks again
	})
}

func (t *transport) sendState(id raft.ServerID, addr raft.ServerAddress, req *raft.AppendEntriesRequest) error {
	// The follower gives up its log only for a snapshot with all entries that it has acknowledged.
	matched := t.follower(id, req.Term).matched
	hasApplied := func() bool { return t.appliedIndex() >= matched }
	if err := await(context.Background(), t.inbox.raft, hasApplied, nil); err != nil {
		return fmt.Errorf("wait for entry %d to be applied: %w", matched, err)
	}

	meta, err := t.describeState()
	if err != nil {
		return err
	}
	stream, size, err := t.inbox.state.Export()
	if err != nil {
		return err
	}
	defer stream.Close()

	return t.InstallSnapshot(id, addr, &raft.InstallSnapshotRequest{
		RPCHeader:          req.RPCHeader,
		SnapshotVersion:    raft.SnapshotVersionMax,
		Term:               req.Term,
		LastLogIndex:       meta.Index,
		LastLogTerm:        meta.Term,
		Configuration:      raft.EncodeConfiguration(meta.Configuration),
		ConfigurationIndex: meta.ConfigurationIndex,
		Size:               size,
	}, new(raft.InstallSnapshotResponse), stream)
}

// appliedIndex returns an index up to which the state has all entries. Unlike State.Applied, it counts those without data.
func (t *transport) appliedIndex() uint64 {
	in := t.inbox
	snapshot, _ := latestSnapshot(in.snapshots) // a lower index is still true
	index := max(in.state.Applied(), snapshot.index)

	committed := in.raft.CommitIndex()
	for index < committed {
		var next raft.Log
		if err := in.log.Log.GetLog(index+1, &next); err != nil || next.Type == raft.LogCommand {
			break
		}
		index++
	}
	return index
}

// describeState describes the state as a snapshot. Raft cannot take one before it commits, which may need this very follower.
func (t *transport) describeState() (raft.SnapshotMeta, error) {
	meta, err := latestMeta(t.inbox.snapshots)
	if err != nil {
		return meta, err
	}

	applied := max(t.appliedIndex(), 1) // the first entry creates the cluster, and has no data
	for meta.Index < applied {
		var entry raft.Log
		if err := t.inbox.log.Log.GetLog(meta.Index+1, &entry); err != nil {
			return meta, fmt.Errorf("read log entry %d: %w", meta.Index+1, err)
		}

		meta.Index, meta.Term = entry.Index, entry.Term
		if entry.Type == raft.LogConfiguration {
			meta.Configuration = raft.DecodeConfiguration(entry.Data)
			meta.ConfigurationIndex = entry.Index
		}
	}
	return meta, nil
}
