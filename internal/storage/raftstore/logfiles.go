package raftstore

import (
	"errors"
	"fmt"
	"hash/crc32"
	"os"
	"path/filepath"
	"slices"
	"sync"

	"github.com/cockroachdb/pebble/v2/vfs"
	"github.com/hashicorp/raft-wal/metadb"
	"github.com/hashicorp/raft-wal/segment"
	"github.com/hashicorp/raft-wal/types"
)

// logFiles wraps the log's index, which lists its segments, and has the term and the vote. That file has no checksum,
// so logFiles remembers one after each write. A nil logFiles stands for a log in memory.
type logFiles struct {
	types.MetaStore
	dir    string
	damage atomicError

	mu       sync.Mutex
	segments []types.SegmentInfo
	sum      uint32
	hasSum   bool
}

func (s *Store) logFiles() *logFiles {
	log, ok := s.log.(*retryLog)
	if !ok {
		return nil
	}

	files, _ := log.meta.(*logFiles)
	return files
}

// Load implements types.MetaStore. It may create the file.
func (f *logFiles) Load(dir string) (state types.PersistentState, err error) {
	err = f.write(func() error {
		state, err = f.MetaStore.Load(dir)
		if err != nil {
			return err
		}
		f.segments = slices.Clone(state.Segments)
		return nil
	})
	return state, err
}

// CommitState implements types.MetaStore.
func (f *logFiles) CommitState(state types.PersistentState) error {
	return f.write(func() error {
		if err := f.MetaStore.CommitState(state); err != nil {
			return err
		}
		f.segments = slices.Clone(state.Segments)
		return nil
	})
}

// SetStable implements types.MetaStore.
func (f *logFiles) SetStable(key, value []byte) error {
	return f.write(func() error { return f.MetaStore.SetStable(key, value) })
}

// write runs change, which writes the index, and remembers the file's new checksum.
func (f *logFiles) write(change func() error) error {
	f.mu.Lock()
	defer f.mu.Unlock()

	// The next checksum would include any damage. Both reads use the page cache, because an election waits for them.
	_ = f.recordIndexDamage(os.ReadFile)
	err := change()

	sum, sumErr := f.readSum(os.ReadFile)
	f.sum = sum
	f.hasSum = err == nil && sumErr == nil
	return err
}

func (f *logFiles) indexPath() string { return filepath.Join(f.dir, metadb.FileName) }

func (f *logFiles) readSum(read func(string) ([]byte, error)) (uint32, error) {
	content, err := read(f.indexPath())
	return crc32.Checksum(content, castagnoli), err
}

// recordIndexDamage compares the index with its remembered checksum. It returns an error only if it could not check.
func (f *logFiles) recordIndexDamage(read func(string) ([]byte, error)) error {
	if !f.hasSum {
		return fmt.Errorf("raftstore: the last write to %s failed", f.indexPath())
	}

	sum, err := f.readSum(read)
	if isInconclusive(err) || errors.Is(err, os.ErrPermission) {
		return err
	}

	if err != nil {
		f.damage.Store(damagedFile(f.indexPath(), err))
	} else if sum != f.sum {
		f.damage.Store(damagedFile(f.indexPath(), errors.New("it has changed since this node wrote it")))
	}
	return nil
}

func (f *logFiles) verifyIndex() error {
	if f == nil {
		return nil
	}

	f.mu.Lock()
	defer f.mu.Unlock()
	return f.recordIndexDamage(readUncached)
}

// indexDamage returns the damage that nothing repairs. The node must be replaced.
func (f *logFiles) indexDamage() error {
	if f == nil {
		return nil
	}
	return f.damage.Load()
}

// verifySegments checks that the log's files have all of its entries.
func (l *retryLog) verifySegments(fs vfs.FS) error {
	files := l.meta.(*logFiles)
	segments, last, err := l.listSegments(files)
	if err != nil {
		return err
	}

	for _, s := range segments {
		path := filepath.Join(files.dir, segment.FileName(s))
		damage := verifySegment(fs, path, s, last)
		if damage == nil {
			continue
		}

		// The failure is damage only if the segment was not truncated or deleted meanwhile.
		current, _, err := l.listSegments(files)
		if err != nil {
			return err
		}

		isSame := func(other types.SegmentInfo) bool { return other.ID == s.ID && other.MaxIndex == s.MaxIndex }
		if slices.ContainsFunc(current, isSame) {
			return damagedFile(path, damage)
		}
	}
	return nil
}

// listSegments returns the segments and the last index as of one moment.
func (l *retryLog) listSegments(files *logFiles) ([]types.SegmentInfo, uint64, error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	files.mu.Lock()
	defer files.mu.Unlock()

	last, err := l.LastIndex()
	return files.segments, last, err
}

func verifySegment(fs vfs.FS, path string, s types.SegmentInfo, last uint64) error {
	isSealed := !s.SealTime.IsZero()
	if isSealed {
		last = s.MaxIndex
	}
	if last < s.BaseIndex { // it has no entries, and need not exist
		return nil
	}

	file, err := fs.Open(path)
	if err != nil {
		return err
	}
	defer file.Close()

	content, _, err := readSparse(file)
	if err != nil {
		return err
	}

	intact := scanTail(content)
	firstUnreadable := s.BaseIndex + uint64(len(intact.offsets))
	lacksEntries := firstUnreadable <= last
	lacksIndex := isSealed && intact.index == 0
	if lacksEntries || lacksIndex {
		return fmt.Errorf("it is unreadable after byte %d", intact.end)
	}
	return nil
}
