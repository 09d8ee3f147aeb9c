// Package foreign reads Raft snapshots and data directories of Vault and OpenBao with the keys of
// their owner. It gives what those servers have stored as keys and plain values,
// and never interprets a value. It knows which records nobody has asked for.
//
// docs/format/foreign.md describes what it reads.
package foreign

import (
	"errors"
	"fmt"
	"iter"
	"os"
	"sort"
	"strings"
	"time"

	"github.com/strongroom/strongroom/internal/storage/secret"
)

// Errors of this package, which others are wrapped in.
var (
	// ErrDamaged: the file is no whole snapshot of Vault or OpenBao.
	ErrDamaged = errors.New("this is not a complete Vault or OpenBao snapshot")
	// ErrKeys: the keys do not open the snapshot.
	ErrKeys = errors.New("the unseal keys do not open this snapshot; provide the keys that the cluster had when the snapshot was taken")
	// ErrSeal: the snapshot is under a seal that cannot be opened here.
	ErrSeal = errors.New("the snapshot's seal cannot be opened")
)

func damagedSnapshot(format string, args ...any) error {
	return fmt.Errorf("%w: %s", ErrDamaged, fmt.Sprintf(format, args...))
}

// RecordError is an ErrDamaged about the stored records, whether they come from a snapshot or a directory.
type RecordError string

func (e RecordError) Error() string {
	return "Vault's data is damaged: " + string(e) + ". Restore that record from a backup, or use another snapshot or another node's directory"
}

// Is makes it match ErrDamaged.
func (e RecordError) Is(target error) bool { return target == ErrDamaged }

func damagedRecord(format string, args ...any) error {
	return RecordError(fmt.Sprintf(format, args...))
}

// Snapshot is an opened snapshot. It is used by one goroutine at a time.
type Snapshot struct {
	Taken time.Time // when its last entry was written, as far as the archive says; zero: unknown
	recordFile
	ring      keyring
	keys      map[uint32]secret.Bytes
	unsealKey secret.Bytes
}

// recordFile holds the encrypted records in the order of their keys, in a file without a name.
type recordFile struct {
	file  *os.File
	size  int64
	count int
	// blocks begins with the first record. Between two of them are a few records, so
	// that the index of a million takes a few megabytes.
	blocks   []block
	readBits []uint64     // a bit for each record that was asked for
	hidden   map[int]bool // numbers of the records that are temporary files
	empty    []string     // keys without a value, which are not records
	cached   cachedBlock
}

// block is a run of records in the file.
type block struct {
	key    string // of the first
	offset int64
	first  int // number of the first
}

// cachedBlock is the block that was read last.
type cachedBlock struct {
	number int // 1 is the first; 0: none
	bytes  []byte
}

// Close lets go of the file, which is gone then.
func (s *Snapshot) Close() error {
	for _, k := range s.keys {
		k.Zero()
	}
	s.unsealKey.Zero()
	clear(s.ring)
	return s.file.Close()
}

// Len is the number of records.
func (s *Snapshot) Len() int { return s.count }

// Empty returns the keys that have no value: empty files of the file backend. Vault treats them as missing, and so does Get.
func (s *Snapshot) Empty() []string { return s.empty }

// record is a stored pair. Its value is valid until the next is read.
type record struct {
	number int
	key    string
	value  []byte
}

// recordsFrom yields the records whose keys are not below key, in their order.
func (s *recordFile) recordsFrom(key string) iter.Seq2[record, error] {
	return func(yield func(record, error) bool) {
		blockNumber := max(sort.Search(len(s.blocks), func(i int) bool { return s.blocks[i].key > key }), 1)
		for ; blockNumber <= len(s.blocks); blockNumber++ {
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

// loadBlock reads a block; 1 is the first.
func (s *recordFile) loadBlock(blockNumber int) ([]byte, error) {
	if s.cached.number == blockNumber {
		return s.cached.bytes, nil
	}
	end := s.size
	if blockNumber < len(s.blocks) {
		end = s.blocks[blockNumber].offset
	}
	b := make([]byte, end-s.blocks[blockNumber-1].offset)
	if _, err := s.file.ReadAt(b, s.blocks[blockNumber-1].offset); err != nil {
		return nil, fmt.Errorf("foreign: read the received snapshot: %w", err)
	}
	s.cached = cachedBlock{blockNumber, b}
	return b, nil
}

// getRaw is the stored value of key; found is false if there is none.
func (s *recordFile) getRaw(key string) (r record, found bool, err error) {
	for r, err := range s.recordsFrom(key) {
		return r, err == nil && r.key == key, err
	}
	return record{}, false, nil
}

// Names yields the keys that begin with prefix, in their order.
func (s *Snapshot) Names(prefix string) iter.Seq2[string, error] {
	return s.filterKeys(prefix, func(int) bool { return true })
}

// Unread yields those of Names that nobody has got or passed over.
func (s *Snapshot) Unread(prefix string) iter.Seq2[string, error] {
	return s.filterKeys(prefix, func(n int) bool { return s.readBits[n/64]&(1<<(n%64)) == 0 })
}

func (s *Snapshot) filterKeys(prefix string, want func(number int) bool) iter.Seq2[string, error] {
	return func(yield func(string, error) bool) {
		for r, err := range s.recordsFrom(prefix) {
			if err == nil && !strings.HasPrefix(r.key, prefix) {
				return
			}
			if (err != nil || want(r.number)) && !yield(r.key, err) {
				return
			}
		}
	}
}

// Forget has all records count as unread again.
func (s *Snapshot) Forget() { clear(s.readBits) }

func (s *recordFile) markRead(number int) { s.readBits[number/64] |= 1 << (number % 64) }

// Get returns the plain value of key, or nil if there is none.
func (s *Snapshot) Get(key string) ([]byte, error) {
	r, found, err := s.getRaw(key)
	if err != nil || !found {
		return nil, err
	}
	s.markRead(r.number)
	plain, err := s.ring.decrypt(key, r.value)
	if err != nil {
		return nil, err
	}
	return decompress(key, plain)
}

// Return has the record at key count as unread again.
func (s *Snapshot) Return(key string) error {
	r, found, err := s.getRaw(key)
	if found {
		s.readBits[r.number/64] &^= 1 << (r.number % 64)
	}
	return err
}

// Pass notes that the records that begin with prefix are known and not needed.
func (s *Snapshot) Pass(prefix string) error {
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
