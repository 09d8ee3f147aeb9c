package raftstore

import (
	"context"
	"errors"
	"fmt"
	"io"

	"github.com/cockroachdb/pebble/v2/vfs"
	"github.com/hashicorp/go-hclog"
	"github.com/hashicorp/raft"

	"github.com/strongroom/strongroom/internal/storage"
	"github.com/strongroom/strongroom/internal/storage/raftfix"
)

// RaceEnabled reports whether the race detector is on.
const RaceEnabled = raceEnabled

// ShortSegment is the length of the log's files with WithShortSegments.
const ShortSegment = shortSegment

// WithShortSegments is cfg with a log of short files, of which it drops only whole
// ones.
func WithShortSegments(cfg Config) Config {
	cfg.segment = shortSegment
	return cfg
}

// OpenOn opens a Store whose state and log are on fsys. Raft uses the log through wrap.
func OpenOn(cfg Config, fsys vfs.FS, wrap func(raftfix.Log) raftfix.Log) (*Store, error) {
	cfg.Dir = "/node"
	return open(cfg, fsys, func(ctx context.Context, logger hclog.Logger) (logStore, io.Closer, error) {
		log, files, err := logOn(ctx, fsys, logger)
		if err != nil {
			return nil, nil, err
		}
		return wrap(log), files, nil
	})
}

// MarkDamaged acts as if a read had found damage in the state.
func MarkDamaged(s *Store) {
	if st := s.home.current.Load(); st != nil {
		st.trouble.damage.Store(errCorrupt)
	}
}

// DropTimeline rewrites a stopped node's manifest as an earlier release does.
func DropTimeline(fsys vfs.FS) error {
	h := &home{fs: fsys, dir: "/node"}
	m, err := h.readManifest()
	if err != nil {
		return err
	}

	m.Snapshot.Peers = nil
	return h.writeManifest(m)
}

// OpenSnapshot opens and closes the stream that Raft would send to a follower.
func OpenSnapshot(s *Store) error {
	_, stream, err := snapshots{s.home}.Open("")
	if err != nil {
		return err
	}
	return stream.Close()
}

// LogFailure and LastFailure let a wrapper of the log pass its failures on.
type LogFailure = logFailure

func LastFailure(log raftfix.Log) *LogFailure { return log.(*retryLog).LastFailure() }

// PurgeLog makes every follower that lags need a snapshot.
func PurgeLog(s *Store) error { return s.limit.purge() }

// Snapshot makes the state durable and truncates the log behind it.
func (s *Store) Snapshot(ctx context.Context) error {
	if s.closing.Load() {
		return storage.ErrClosed
	}
	if err := s.await(ctx, func() error { return s.raft.Snapshot().Error() }); err != nil && !errors.Is(err, raft.ErrNothingNewToSnapshot) {
		return fmt.Errorf("raftstore: snapshot: %w", err)
	}
	return nil
}

// HasState reports whether this node is or was in a cluster.
func (s *Store) HasState() bool { return len(s.members()) > 0 }
