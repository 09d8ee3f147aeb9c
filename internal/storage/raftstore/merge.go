package raftstore

import (
	"bytes"
	"context"
	"encoding/binary"
	"errors"
	"fmt"

	"github.com/cockroachdb/pebble/v2"

	"github.com/strongroom/strongroom/internal/storage"
)

// A merge is replicated like a restore: every node stages the new pairs where no read sees them. The last entry checks the
// conditions, copies the existing data to the staged pairs, and switches over. Until then the data is unchanged.

// Merge implements storage.Merger. Reads continue throughout. Writes wait while the last entry copies the existing data.
// Only that entry can have an unknown outcome, and ctx does not interrupt it.
func (s *Store) Merge(ctx context.Context, m storage.Merge) error {
	m, applied := s.watchMerge(m)
	if err := m.Batch().Validate(); err != nil {
		return err
	}

	r := s.restorer
	if err := r.proposals.peer.writable(); err != nil {
		return err
	}
	if locked := r.running.TryLock(); !locked {
		return fmt.Errorf("%w: a restore or another import is in progress", storage.ErrConflict)
	}
	defer r.running.Unlock()

	return r.staged(ctx, func(id uint64) error {
		count, err := r.sendPuts(ctx, id, m)
		if err != nil {
			return notChanged(err)
		}
		if _, err := r.proposals.propose(context.WithoutCancel(ctx), encodeMerge(id, count, m), applied); err != nil {
			return fmt.Errorf("raftstore: commit the merge: %w", err)
		}
		return nil
	})
}

// sendPuts replicates the new pairs of m, and returns their number.
func (r *restorer) sendPuts(ctx context.Context, id uint64, m storage.Merge) (uint64, error) {
	sender := r.newPairSender(id)
	last := ""
	for w, err := range m.Puts {
		if err != nil {
			return 0, err
		}
		if w.Key <= last || w.Delete {
			return 0, fmt.Errorf("%w: the keys of a merge must be in ascending order", storage.ErrMalformed)
		}
		if err := (storage.Batch{Writes: []storage.Write{w}}).Validate(); err != nil {
			return 0, err
		}

		last = w.Key
		if err := sender.add(ctx, []byte(w.Key), w.Value); err != nil {
			return 0, err
		}
	}

	err := sender.flush(ctx)
	return sender.count, errors.Join(err, ctx.Err())
}

// merge applies the last entry of a merge up to the switch: it copies the existing data to the staged pairs.
// If a condition fails, it copies nothing and returns storage.ErrConflict as refusal.
//
// The copy takes several Pebble batches, which do not advance the applied index. After a crash, the replayed entry finds
// some of its own copies. Unlike staged pairs, they have nonzero versions.
func (f *fsm) merge(s *state, e restoreEntry) (refusal, err error) {
	defer f.absent.reset()

	err = f.check(s, e.batch.Checks)
	if errors.Is(err, storage.ErrConflict) {
		return err, nil
	}
	if err != nil {
		return nil, err
	}

	for _, prefix := range e.empty {
		found, err := s.hasPrefix(prefix)
		if err != nil {
			return nil, err
		}
		if found {
			return fmt.Errorf("%w: keys already exist under the prefix %s", storage.ErrConflict, prefix), nil
		}
	}

	checked := make(map[string]bool, len(e.batch.Checks))
	for _, c := range e.batch.Checks {
		checked[c.Key] = true
	}
	err = s.eachExisting(func(key, _ []byte, staged bool) error {
		if staged && !checked[string(key)] {
			return fmt.Errorf("%w: %s exists", storage.ErrConflict, key)
		}
		return nil
	})
	if errors.Is(err, storage.ErrConflict) {
		return err, nil
	}
	if err != nil {
		return nil, err
	}

	return nil, s.copyExisting(e.batch.Writes)
}

func (s *state) hasPrefix(prefix string) (bool, error) {
	it, err := s.iterate(context.Background(), prefix, "")
	if err != nil {
		return false, err
	}
	found := it.First()
	return found, it.Close()
}

// eachExisting calls visit with each key of the data, its stored value, and whether a staged pair has the same key.
func (s *state) eachExisting(visit func(key, stored []byte, staged bool) error) (err error) {
	existing, err := s.iterate(context.Background(), "", "")
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, existing.Close()) }()

	stagingPrefix := s.place.Load().other()
	staging, err := s.db.NewIter(&pebble.IterOptions{LowerBound: []byte{stagingPrefix}, UpperBound: []byte{stagingPrefix + 1}})
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, staging.Close()) }()

	var stagingKey []byte
	for ok := existing.First(); ok; ok = existing.Next() {
		key := existing.Key()[1:] // without the prefix byte
		stagingKey = append(append(stagingKey[:0], stagingPrefix), key...)
		positioned := staging.SeekGE(stagingKey)
		found := positioned && bytes.Equal(staging.Key(), stagingKey)
		staged := found && bytes.HasPrefix(staging.Value(), make([]byte, versionSize)) // a staged pair has version 0

		stored, err := existing.ValueAndErr()
		if err := errors.Join(err, staging.Error()); err != nil {
			return err
		}
		if len(stored) < versionSize {
			return fmt.Errorf("a stored value is too short (%d bytes): %w", len(stored), errCorrupt)
		}

		if err := visit(key, stored, staged); err != nil {
			return err
		}
	}
	return nil
}

// copyExisting copies the data, with its versions, to the staged pairs. It skips staged and deleted keys.
func (s *state) copyExisting(deletes []storage.Write) error {
	deleted := make(map[string]bool, len(deletes))
	for _, w := range deletes {
		deleted[w.Key] = true
	}

	place := *s.place.Load()
	batch := s.db.NewBatch()
	defer func() { _ = batch.Close() }() // only frees memory

	var version [versionSize]byte
	err := s.eachExisting(func(key, stored []byte, staged bool) error {
		if staged || deleted[string(key)] {
			return nil
		}

		storedVersion, value := binary.BigEndian.Uint64(stored), stored[versionSize:]
		binary.BigEndian.PutUint64(version[:], place.version(storedVersion))
		if err := setDeferred(batch, place.other(), string(key), version[:], value); err != nil {
			return err
		}
		if batch.Len() < restorePiece {
			return nil
		}

		err := batch.Commit(pebble.NoSync)
		_ = batch.Close()
		batch = s.db.NewBatch()
		return err
	})
	if err != nil {
		return err
	}
	return batch.Commit(pebble.NoSync)
}
