package raftstore

import (
	"errors"

	"github.com/hashicorp/raft"
)

// logLimit bounds the log's disk usage.
type logLimit struct {
	log         logStore
	peer        *peer
	trailing    uint64 // TrailingLogs, as configured
	maxBytes    int64
	truncatedAt uint64 // the applied index when the log was last truncated for its size
}

// enforce lowers TrailingLogs and takes a snapshot while the log exceeds l.maxBytes. Entries kept for followers can be large.
func (l *logLimit) enforce() error {
	sized, ok := l.log.(interface{ Size() (int64, error) })
	if !ok {
		return nil
	}
	size, err := sized.Size()
	if err != nil {
		return err
	}

	config := l.peer.raft.ReloadableConfig()
	keep := l.trailing
	if size > l.maxBytes {
		first, err := l.log.FirstIndex()
		if err != nil {
			return err
		}
		last, err := l.log.LastIndex()
		if err != nil {
			return err
		}
		fitting := uint64(float64(last-first+1) * float64(l.maxBytes) / float64(size)) // entries of average size
		keep = min(config.TrailingLogs, max(minTrailing, fitting))
	} else if size > l.maxBytes/2 {
		return nil // too close to the limit to raise TrailingLogs again
	}

	changed := keep != config.TrailingLogs
	if changed {
		if err := l.setTrailing(keep); err != nil {
			return err
		}
	}

	applied := l.peer.fsm.applied.Load()
	alreadyTruncated := !changed && applied == l.truncatedAt
	if size <= l.maxBytes || alreadyTruncated {
		return nil
	}

	err = l.peer.raft.Snapshot().Error()
	if errors.Is(err, raft.ErrNothingNewToSnapshot) || errors.Is(err, raft.ErrRaftShutdown) {
		return nil // a follower needs the log; retry later
	}
	if err != nil {
		return err
	}

	l.truncatedAt = applied
	return nil
}

// purge takes a snapshot, and deletes all entries that it includes.
func (l *logLimit) purge() error {
	usual := l.peer.raft.ReloadableConfig().TrailingLogs
	if err := l.setTrailing(0); err != nil {
		return err
	}

	snapshotErr := l.peer.raft.Snapshot().Error()
	reloadErr := l.setTrailing(usual)
	return errors.Join(snapshotErr, reloadErr)
}

func (l *logLimit) setTrailing(entries uint64) error {
	return l.peer.raft.UpdateConfig(func(c *raft.ReloadableConfig) { c.TrailingLogs = entries })
}
