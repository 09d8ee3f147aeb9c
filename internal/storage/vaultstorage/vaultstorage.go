// Package vaultstorage reads the Raft snapshots and data directories of Vault and OpenBao. It converts a directory to a snapshot,
// and copies a snapshot's encrypted records to an indexed temporary file. Decrypting them requires the cluster's unseal keys
// or auto seal. It never interprets a value, but tracks which records have not been read.
//
// docs/format/vault-storage.md describes the formats.
package vaultstorage

import (
	"errors"
	"fmt"
	"iter"
	"os"
	"sort"
	"strings"

	"github.com/strongroom/strongroom/internal/storage/secret"
)

// Errors for [errors.Is].
var (
	// ErrDamaged means that the file is not a complete Vault or OpenBao snapshot.
	ErrDamaged = errors.New("this is not a complete Vault or OpenBao snapshot")
	// ErrKeys means that the keys do not unseal the snapshot.
	ErrKeys = errors.New("the unseal keys do not open this snapshot; provide the keys that the cluster had when the snapshot was taken")
	// ErrSeal means that this server cannot use the snapshot's seal.
	ErrSeal = errors.New("the snapshot's seal cannot be used")
)

func damagedSnapshot(format string, args ...any) error {
	return fmt.Errorf("%w: %s", ErrDamaged, fmt.Sprintf(format, args...))
}

// RecordError reports damaged records in a snapshot or a data directory. It matches ErrDamaged.
type RecordError string

func (e RecordError) Error() string {
	return "Vault's data is damaged: " + string(e) +
		". Restore that record from a backup, or use another snapshot or another node's directory"
}

func (e RecordError) Is(target error) bool { return target == ErrDamaged }

func damagedRecord(format string, args ...any) error {
	return RecordError(fmt.Sprintf(format, args...))
}

// Snapshot is an open snapshot. It is not safe for concurrent use.
type Snapshot struct {
	Members []Server // from meta.json; only ID and Address are set
	recordFile
	ring      keyring
	keys      map[uint32]secret.Bytes
	unsealKey secret.Bytes
}

// recordFile holds the encrypted records in an unlinked file, sorted by key.
type recordFile struct {
	file  *os.File
	size  int64
	count int
	// blocks is a sparse index that starts at the first record. For a million records it takes a few megabytes.
	blocks   []block
	readBits []uint64     // one bit per record, set once the record is read or skipped
	hidden   map[int]bool // indexes of the records that are leftover temporary files
	empty    []string     // keys that have no value; they do not count as records
	cached   cachedBlock
}

// block is a sequence of consecutive records in the file.
type block struct {
	key    string // key of the first record
	offset int64
	first  int // file-wide index of the block's first record
}

// cachedBlock is the most recently read block.
type cachedBlock struct {
	number int // block numbers start at 1; 0 means that no block is cached
	bytes  []byte
}

// Close zeroes the keys and deletes the temporary file.
func (s *Snapshot) Close() error {
	for _, k := range s.keys {
		k.Zero()
	}
	s.unsealKey.Zero()
	clear(s.ring)
	return s.file.Close()
}

// Len returns the number of records.
func (s *Snapshot) Len() int { return s.count }

// EmptyKeys returns the keys without a value, which come from empty files in the file backend. Vault and Get treat them as missing.
func (s *Snapshot) EmptyKeys() []string { return s.empty }

// record is a stored key and value. The value is valid until the next record is read.
type record struct {
	number int
	key    string
	value  []byte
}

// recordsFrom yields the records in key order, beginning at key.
func (s *recordFile) recordsFrom(key string) iter.Seq2[record, error] {
	return func(yield func(record, error) bool) {
		// Block numbers start at 1, so this is the number of the last block that begins at or before key.
		first := sort.Search(len(s.blocks), func(i int) bool { return s.blocks[i].key > key })
		for blockNumber := max(first, 1); blockNumber <= len(s.blocks); blockNumber++ {
			b, err := s.loadBlock(blockNumber)
			if err != nil {
				yield(record{}, err)
				return
			}

			for number := s.blocks[blockNumber-1].first; len(b) > 0; number++ {
				name, value, rest := cutRecord(b)
				b = rest
				if string(name) < key || s.hidden[number] {
					continue
				}
				if !yield(record{number, string(name), value}, nil) {
					return
				}
			}
		}
	}
}

// loadBlock counts blocks from 1.
func (s *recordFile) loadBlock(blockNumber int) ([]byte, error) {
	if s.cached.number == blockNumber {
		return s.cached.bytes, nil
	}

	start := s.blocks[blockNumber-1].offset
	end := s.size
	if blockNumber < len(s.blocks) {
		end = s.blocks[blockNumber].offset // where the next block starts
	}
	b := make([]byte, end-start)
	if _, err := s.file.ReadAt(b, start); err != nil {
		return nil, fmt.Errorf("foreign: read the received snapshot: %w", err)
	}

	s.cached = cachedBlock{blockNumber, b}
	return b, nil
}

// getRaw returns the record at key without decrypting it.
func (s *recordFile) getRaw(key string) (r record, found bool, err error) {
	for r, err := range s.recordsFrom(key) {
		if err != nil {
			return record{}, false, err
		}
		return r, r.key == key, nil // only the first record can match
	}
	return record{}, false, nil
}

// ListKeys yields the keys that begin with prefix, in sorted order.
func (s *Snapshot) ListKeys(prefix string) iter.Seq2[string, error] {
	return s.filterKeys(prefix, func(int) bool { return true })
}

// Unread yields the keys under prefix, except those whose records have been read or skipped.
func (s *Snapshot) Unread(prefix string) iter.Seq2[string, error] {
	return s.filterKeys(prefix, s.isUnread)
}

func (s *Snapshot) filterKeys(prefix string, want func(number int) bool) iter.Seq2[string, error] {
	return func(yield func(string, error) bool) {
		for r, err := range s.recordsFrom(prefix) {
			if err != nil {
				yield("", err)
				return
			}
			if !strings.HasPrefix(r.key, prefix) {
				return
			}

			if !want(r.number) {
				continue
			}
			if !yield(r.key, nil) {
				return
			}
		}
	}
}

func (s *recordFile) isUnread(number int) bool { return s.readBits[number/64]&(1<<(number%64)) == 0 }

func (s *recordFile) markRead(number int) { s.readBits[number/64] |= 1 << (number % 64) }

// Get returns the decrypted value of key, or nil if the key does not exist.
func (s *Snapshot) Get(key string) ([]byte, error) {
	r, found, err := s.getRaw(key)
	if err != nil {
		return nil, err
	}
	if !found {
		return nil, nil
	}

	s.markRead(r.number)
	plain, err := s.ring.decrypt(key, r.value)
	if err != nil {
		return nil, err
	}
	return decompress(key, plain)
}

func (s *Snapshot) MarkUnread(key string) error {
	r, found, err := s.getRaw(key)
	if err != nil {
		return err
	}
	if found {
		s.readBits[r.number/64] &^= 1 << (r.number % 64)
	}
	return nil
}

// Skip marks the records whose keys begin with prefix as not needed, so that Unread leaves them out.
func (s *Snapshot) Skip(prefix string) error {
	for r, err := range s.recordsFrom(prefix) {
		if err != nil {
			return err
		}
		if !strings.HasPrefix(r.key, prefix) {
			return nil
		}
		s.markRead(r.number)
	}
	return nil
}
