package loadedsnapshot

import (
	"bufio"
	"encoding/binary"
	"errors"
	"io"
	"os"
	"sort"

	"github.com/strongroom/strongroom/internal/base/tempfile"
)

// indexEntrySize is the size of an index entry: the record's offset (8 bytes), and the lengths of its key and value (4 each).
const indexEntrySize = 16

// table is a sorted list of keys and values in two unlinked files, which disappear with the process.
// A lookup is a binary search on disk, so memory does not grow with the table. After flush it is safe for concurrent use.
type table struct {
	data, index   *os.File
	dataW, indexW *bufio.Writer
	count         int
	size          uint64 // of data
}

func newTable(dir string) (*table, error) {
	data, err := tempfile.Unlinked(dir, ".loaded-*")
	if err != nil {
		return nil, err
	}
	index, err := tempfile.Unlinked(dir, ".loaded-*")
	if err != nil {
		return nil, errors.Join(err, data.Close())
	}
	return &table{data: data, index: index, dataW: bufio.NewWriterSize(data, 64<<10), indexW: bufio.NewWriter(index)}, nil
}

// add appends a record. Keys must ascend.
func (t *table) add(key string, value []byte) error {
	entry := binary.BigEndian.AppendUint64(make([]byte, 0, indexEntrySize), t.size)
	entry = binary.BigEndian.AppendUint32(entry, uint32(len(key)))
	entry = binary.BigEndian.AppendUint32(entry, uint32(len(value)))

	_, indexErr := t.indexW.Write(entry)
	_, keyErr := t.dataW.WriteString(key)
	_, valueErr := t.dataW.Write(value)

	t.count++
	t.size += uint64(len(key) + len(value))
	return errors.Join(indexErr, keyErr, valueErr)
}

func (t *table) flush() error { return errors.Join(t.dataW.Flush(), t.indexW.Flush()) }

// close frees the disk space. Later reads fail with os.ErrClosed.
func (t *table) close() {
	_ = t.data.Close() // the contents are discarded
	_ = t.index.Close()
}

// record returns the key of record i, and a reader of its value.
func (t *table) record(i int) (string, *io.SectionReader, error) {
	var entry [indexEntrySize]byte
	if _, err := t.index.ReadAt(entry[:], int64(i)*indexEntrySize); err != nil {
		return "", nil, err
	}

	offset := binary.BigEndian.Uint64(entry[:])
	keySize := uint64(binary.BigEndian.Uint32(entry[8:]))
	valueSize := uint64(binary.BigEndian.Uint32(entry[12:]))
	if offset > t.size || keySize+valueSize > t.size-offset {
		return "", nil, errors.New("the index is corrupt")
	}

	key := make([]byte, keySize)
	_, err := t.data.ReadAt(key, int64(offset))
	return string(key), io.NewSectionReader(t.data, int64(offset+keySize), int64(valueSize)), err
}

// search returns the position of the first key that is not less than key.
func (t *table) search(key string) (i int, err error) {
	i = sort.Search(t.count, func(i int) bool {
		k, _, readErr := t.record(i)
		if readErr != nil {
			err = readErr
			return true
		}
		return k >= key
	})
	return i, err
}

// find returns a reader of the value of key, or nil.
func (t *table) find(key string) (*io.SectionReader, error) {
	i, err := t.search(key)
	if err != nil {
		return nil, err
	}
	if i == t.count {
		return nil, nil
	}

	k, value, err := t.record(i)
	if err != nil {
		return nil, err
	}
	if k != key {
		return nil, nil
	}
	return value, nil
}
