package raftstore

import (
	"bytes"

	"github.com/strongroom/strongroom/internal/storage"
)

// A pair's version is the index of the entry that wrote it. So in one history, a later state's pair is also in every earlier state
// from that index on. This shows a fork without a timeline, which an earlier release does not keep (ADR 46).

// findContradicted returns the current state if received is from another history, or else nil.
func (h *home) findContradicted(received *state) *state {
	current, err := h.acquire()
	if err != nil {
		return nil
	}
	defer current.release()

	isContradicted, err := h.compareStates(current, received)
	if err != nil && h.stateDamage() == nil { // the snapshot may be the cure, so it is not refused
		h.logger.Warn("cannot compare this node's data with the leader's snapshot", "error", err)
	}
	if !isContradicted {
		return nil
	}
	return current
}

// compareStates reports whether two states contradict each other. The caller holds both.
func (h *home) compareStates(a, b *state) (contradict bool, err error) {
	a.acquire()
	earlier, err := openStateReader(a, &h.closing)
	if err != nil {
		return false, err
	}
	defer earlier.Close()

	b.acquire()
	later, err := openStateReader(b, &h.closing)
	if err != nil {
		return false, err
	}
	defer later.Close()

	if earlier.applied > later.applied {
		earlier, later = later, earlier
	}
	return hasUnexplainedPair(later, earlier)
}

// hasUnexplainedPair reports whether later has a pair that earlier should have too, but does not.
// The opposite proves nothing, because a later entry may have deleted the key.
func hasUnexplainedPair(later, earlier *stateReader) (bool, error) {
	for ok := later.iter.First(); ok; ok = later.iter.Next() {
		if later.stop.Load() {
			return false, storage.ErrClosed
		}

		version, value, err := later.pair()
		if err != nil {
			return false, err
		}
		if version > earlier.applied {
			continue
		}

		found, err := earlier.hasPair(string(later.iter.Key()[1:]), version, value)
		if err != nil {
			return false, err
		}
		if !found {
			return true, nil
		}
	}
	return false, later.iter.Error()
}

// hasPair moves the iterator.
func (r *stateReader) hasPair(key string, version uint64, value []byte) (bool, error) {
	stored := r.place.append(nil, key)
	if isPositioned := r.iter.SeekGE(stored); !isPositioned {
		return false, r.iter.Error()
	}
	if !bytes.Equal(r.iter.Key(), stored) {
		return false, nil
	}

	ownVersion, ownValue, err := r.pair()
	return ownVersion == version && bytes.Equal(ownValue, value), err
}
