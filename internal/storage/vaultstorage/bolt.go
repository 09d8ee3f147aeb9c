package vaultstorage

import (
	"bytes"
	"encoding/binary"
	"fmt"
	"hash/fnv"
	"io"
)

// This file reads bbolt databases without the bbolt library, which memory-maps the file and trusts it. There, a damaged page causes a
// memory fault, a cycle of pages overflows the stack, and every page read adds to the process's memory.
// This reader checks each offset, and keeps only the pages from the root to the current leaf.

const (
	boltMagic     = 0xED0CDAED
	boltVersion   = 2
	boltHeader    = 16 // size in bytes of a page header, a bucket header, or an element
	boltMetaSize  = 64
	boltBranch    = 0x01
	boltLeaf      = 0x02
	boltMaxDepth  = 32
	boltMaxPage   = 4 * maxRecord // bbolt never splits a leaf with four or fewer elements, so one page can hold four maximum-size records
	boltMinPage   = 512
	boltLargePage = 64 << 10
)

var le = binary.LittleEndian

// boltFile is a view of a bbolt database as of its last commit.
type boltFile struct {
	name     string // for errors
	reader   io.ReaderAt
	pageSize uint64
	pages    uint64
	root     uint64
	txid     uint64
}

// pairFunc returns false to stop a scan.
type pairFunc func(key, value []byte) (bool, error)

// openBolt uses the newer of the valid meta pages, as bbolt does.
func openBolt(name string, reader io.ReaderAt, size int64) (*boltFile, error) {
	db := readBoltMeta(reader, 0)

	// The second meta page follows the first, which may be too damaged to give the page size.
	for offset := uint64(boltMinPage); offset <= boltLargePage; offset *= 2 {
		if second := readBoltMeta(reader, offset); second != nil && second.pageSize == offset {
			if db == nil || second.txid > db.txid {
				db = second
			}
			break
		}
	}
	if db == nil {
		return nil, damagedDir("%s is not a bbolt database", name)
	}

	db.name = name
	if db.pages > uint64(size)/db.pageSize {
		return nil, damagedDir("%s is truncated", name)
	}
	return db, nil
}

// readBoltMeta returns nil if there is no valid meta page at offset.
func readBoltMeta(reader io.ReaderAt, offset uint64) *boltFile {
	m := make([]byte, boltMetaSize)
	if _, err := reader.ReadAt(m, int64(offset)+boltHeader); err != nil {
		return nil
	}

	const checksumOffset = 56
	sum := fnv.New64a()
	sum.Write(m[:checksumOffset])
	if le.Uint32(m) != boltMagic || le.Uint32(m[4:]) != boltVersion || le.Uint64(m[checksumOffset:]) != sum.Sum64() {
		return nil
	}

	pageSize := uint64(le.Uint32(m[8:]))
	if pageSize < boltMinPage || pageSize > boltLargePage {
		return nil
	}
	return &boltFile{
		reader:   reader,
		pageSize: pageSize,
		root:     le.Uint64(m[16:]),
		pages:    le.Uint64(m[40:]),
		txid:     le.Uint64(m[48:]),
	}
}

func (db *boltFile) malformed() error { return damagedDir("%s has a malformed page", db.name) }

// readPage reads a page with its overflow pages.
func (db *boltFile) readPage(id uint64) ([]byte, error) {
	if id < 2 || id >= db.pages { // 0 and 1 are the meta pages
		return nil, db.malformed()
	}

	page := make([]byte, db.pageSize)
	if _, err := db.reader.ReadAt(page, int64(id*db.pageSize)); err != nil {
		return nil, fmt.Errorf("read %s: %w", db.name, err)
	}

	storedID := le.Uint64(page)
	overflowPages := uint64(le.Uint32(page[12:]))
	count := 1 + overflowPages
	if storedID != id || count > db.pages-id || count*db.pageSize > boltMaxPage {
		return nil, db.malformed()
	}
	if count > 1 {
		page = make([]byte, count*db.pageSize)
		if _, err := db.reader.ReadAt(page, int64(id*db.pageSize)); err != nil {
			return nil, fmt.Errorf("read %s: %w", db.name, err)
		}
	}
	return page, nil
}

// scan calls visit for each pair in a top-level bucket, in key order, beginning at start. A missing bucket is treated as empty.
func (db *boltFile) scan(bucket string, start []byte, visit pairFunc) error {
	// The root tree maps each bucket's name to its header.
	var header []byte
	find := boltWalk{db: db, start: []byte(bucket), visit: func(key, value []byte) (bool, error) {
		if string(key) == bucket {
			header = value
		}
		return false, nil
	}}
	if _, err := find.descend(db.root, 0); err != nil {
		return err
	}
	if header == nil {
		return nil
	}
	if len(header) < boltHeader {
		return db.malformed()
	}

	w := boltWalk{db: db, start: start, visit: visit}
	var err error
	if root := le.Uint64(header); root != 0 {
		_, err = w.descend(root, 0)
	} else { // a small bucket stores its only page inline, right after the bucket header
		_, err = w.walk(header[boltHeader:], 0)
	}
	return err
}

// get returns nil if the bucket has no such key.
func (db *boltFile) get(bucket, key string) (found []byte, err error) {
	err = db.scan(bucket, []byte(key), func(k, value []byte) (bool, error) {
		if string(k) == key {
			found = value
		}
		return false, nil // only the first pair can match
	})
	return found, err
}

// boltWalk is one pass over a tree of pages.
type boltWalk struct {
	db        *boltFile
	start     []byte
	visit     pairFunc
	lastKey   []byte // the previous key
	pagesRead uint64 // if this exceeds the file's page count, the tree is malformed
}

func (w *boltWalk) descend(id uint64, depth int) (more bool, err error) {
	page, err := w.db.readPage(id)
	if err != nil {
		return false, err
	}

	w.pagesRead += uint64(len(page)) / w.db.pageSize
	if w.pagesRead > w.db.pages || depth > boltMaxDepth {
		return false, w.db.malformed()
	}
	return w.walk(page, depth)
}

func (w *boltWalk) walk(page []byte, depth int) (more bool, err error) {
	elements, leaf := boltElements(page)
	if elements == nil {
		return false, w.db.malformed()
	}
	mayBeEmpty := leaf && depth == 0
	if len(elements) == 0 && !mayBeEmpty {
		return false, w.db.malformed()
	}

	if leaf {
		return w.walkLeaf(elements)
	}
	return w.walkBranch(elements, depth)
}

func (w *boltWalk) walkBranch(elements []boltElement, depth int) (more bool, err error) {
	for i, e := range elements {
		endsBeforeStart := i+1 < len(elements) && bytes.Compare(elements[i+1].key, w.start) <= 0
		if endsBeforeStart {
			continue
		}

		more, err := w.descend(e.child, depth+1)
		if err != nil {
			return false, err
		}
		if !more {
			return false, nil
		}
	}
	return true, nil
}

func (w *boltWalk) walkLeaf(elements []boltElement) (more bool, err error) {
	for _, e := range elements {
		if bytes.Compare(e.key, w.lastKey) <= 0 {
			return false, w.db.malformed()
		}
		if bytes.Compare(e.key, w.start) < 0 {
			continue
		}

		w.lastKey = e.key
		more, err := w.visit(e.key, e.value)
		if err != nil {
			return false, err
		}
		if !more {
			return false, nil
		}
	}
	return true, nil
}

// boltElement is an entry in a page: a key and a value in a leaf, or a child's first key and page ID in a branch.
type boltElement struct {
	key, value []byte
	child      uint64
}

// boltElements returns nil if the page is malformed.
func boltElements(page []byte) (elements []boltElement, leaf bool) {
	if len(page) < boltHeader {
		return nil, false
	}

	pageType := le.Uint16(page[8:])
	if pageType != boltLeaf && pageType != boltBranch {
		return nil, false
	}
	count := int(le.Uint16(page[10:]))
	if boltHeader*(count+1) > len(page) { // the page header and each element have the same size
		return nil, false
	}

	elements = make([]boltElement, count)
	for i := range elements {
		e := page[boltHeader*(i+1):] // an element's offset is relative to the element
		field := func(n int) uint64 { return uint64(le.Uint32(e[4*n:])) }

		var offset, keySize, valueSize uint64
		if pageType == boltLeaf {
			offset = field(1)
			keySize = field(2)
			valueSize = field(3)
		} else {
			offset = field(0)
			keySize = field(1)
			elements[i].child = le.Uint64(e[8:])
		}

		if keySize == 0 || offset+keySize+valueSize > uint64(len(e)) {
			return nil, false
		}
		elements[i].key = e[offset : offset+keySize]
		elements[i].value = e[offset+keySize : offset+keySize+valueSize]
	}
	return elements, pageType == boltLeaf
}
