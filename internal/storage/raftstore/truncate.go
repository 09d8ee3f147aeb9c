package raftstore

import (
	"encoding/binary"
	"errors"
	"fmt"
	"hash/crc32"
	"slices"

	"github.com/hashicorp/raft"
	"github.com/hashicorp/raft-wal/segment"
	"github.com/hashicorp/raft-wal/types"
)

// raft-wal 0.4.0 has two bugs in DeleteRange that leave a log unreadable, one of them its #31. This file works around both.
// It keeps raft-wal's file format, and can be deleted once its tests pass without it on a later version.

// DeleteRange implements raft.LogStore. It first waits for a pending rotation to the next segment,
// which would otherwise run after the truncation and seal the wrong segment.
func (c checkedLog) DeleteRange(from, to uint64) error {
	last, err := c.LastIndex()
	if err != nil {
		return err
	}

	if last > 0 {
		// Only StoreLogs waits for the rotation. It then rejects this duplicate index and writes nothing.
		if err := c.WAL.StoreLogs([]*raft.Log{{Index: last}}); err == nil {
			return fmt.Errorf("the log accepted entry %d twice: %w", last, errCorrupt)
		}
	}
	return c.WAL.DeleteRange(from, to)
}

// sealingMeta writes a segment's index frame before the metadata marks the segment as sealed.
// raft-wal omits the frame when it truncates the tail, and cannot read such a segment after a restart.
type sealingMeta struct {
	types.MetaStore
	dir   string
	files types.VFS
	// indexStarts maps segment IDs to the frames written here, which raft-wal sees only after it reopens.
	// raft-wal's write lock guards it.
	indexStarts map[uint64]uint64
}

func (m *sealingMeta) CommitState(state types.PersistentState) error {
	state.Segments = slices.Clone(state.Segments)
	indexStarts := map[uint64]uint64{}
	for i, s := range state.Segments {
		isSealed := !s.SealTime.IsZero()
		hasIndexFrame := s.IndexStart != 0
		if !isSealed || hasIndexFrame {
			continue
		}

		start, ok := m.indexStarts[s.ID]
		if !ok {
			var err error
			start, err = sealSegment(m.dir, m.files, s)
			if err != nil {
				return fmt.Errorf("finalize the Raft log file %s: %w", segment.FileName(s), err)
			}
		}
		state.Segments[i].IndexStart = start
		indexStarts[s.ID] = start
	}

	if err := m.MetaStore.CommitState(state); err != nil {
		return err
	}
	m.indexStarts = indexStarts
	return nil
}

// sealSegment appends an index frame to a segment that has none, and returns the offset of the frame's payload.
func sealSegment(dir string, files types.VFS, s types.SegmentInfo) (indexStart uint64, err error) {
	f, err := files.OpenWriter(dir, segment.FileName(s))
	if err != nil {
		return 0, err
	}
	defer func() { err = errors.Join(err, f.Close()) }()

	b, _, err := readSparse(f)
	if err != nil {
		return 0, err
	}
	tail := scanTail(b)
	firstUnreadable := s.BaseIndex + uint64(len(tail.offsets))
	if firstUnreadable <= s.MaxIndex {
		return 0, fmt.Errorf("the file is damaged near byte %d, before entry %d: %w", tail.stop, s.MaxIndex, errCorrupt)
	}
	if tail.index != 0 { // synced by the append that filled the file; after a failed write, repairTail has run instead
		return tail.index, nil
	}

	if _, err := f.WriteAt(indexBatch(tail.offsets), int64(tail.end)); err != nil {
		return 0, err
	}
	return uint64(tail.end) + walFrame, f.Sync()
}

// indexBatch encodes an index frame with the offsets of a segment's entries, followed by its commit frame.
func indexBatch(offsets []uint32) []byte {
	order := binary.LittleEndian
	b := order.AppendUint32(nil, frameIndex)
	b = order.AppendUint32(b, uint32(4*len(offsets)))
	for _, offset := range offsets {
		b = order.AppendUint32(b, offset)
	}
	b = append(b, make([]byte, len(b)%walFrame)...) // four bytes of padding after an odd number of offsets

	sum := crc32.Checksum(b, castagnoli)
	b = order.AppendUint32(b, frameCommit)
	return order.AppendUint32(b, sum)
}
