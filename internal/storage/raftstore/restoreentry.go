package raftstore

import (
	"encoding/binary"
	"slices"

	"github.com/strongroom/strongroom/internal/storage"
)

// restoreVersion is the first byte of every restore entry.
const restoreVersion = 2

const (
	restoreBegin = 0
	restorePairs = 1
	restoreEnd   = 2
	restoreAbort = 3
	restoreMerge = 4
)

// restoreEntry is one step of a restore or merge. id is the index of its restoreBegin entry.
type restoreEntry struct {
	kind  byte
	id    uint64
	count uint64          // end and merge: the number of pairs
	pairs []storage.Write // pairs
	keep  []string        // end: keys to leave unchanged
	empty []string        // merge: prefixes that must have no keys
	batch storage.Batch   // merge: checks and deletes
}

func encodeBegin() []byte { return []byte{restoreVersion, restoreBegin} }

func encodePairs(id uint64) []byte {
	return binary.AppendUvarint([]byte{restoreVersion, restorePairs}, id)
}

func encodeEnd(id, count uint64) []byte {
	return binary.AppendUvarint(binary.AppendUvarint([]byte{restoreVersion, restoreEnd}, id), count)
}

func encodeMerge(id, count uint64, m storage.Merge) []byte {
	entry := binary.AppendUvarint(binary.AppendUvarint([]byte{restoreVersion, restoreMerge}, id), count)
	entry = appendField(entry, encodeEntry(m.Batch()))
	for _, prefix := range m.Empty {
		entry = appendField(entry, prefix)
	}
	return entry
}

func encodeAbort(id uint64) []byte {
	return binary.AppendUvarint([]byte{restoreVersion, restoreAbort}, id)
}

func appendPair(entry, key, value []byte) []byte {
	return appendField(appendField(entry, key), value)
}

func appendField[T string | []byte](b []byte, field T) []byte {
	return append(binary.AppendUvarint(b, uint64(len(field))), field...)
}

// decodeRestore accepts only what the encode functions produce.
func decodeRestore(data []byte) (e restoreEntry, err error) {
	d := reader{buf: data}
	if version := d.byte(); version != restoreVersion {
		d.fail("no restore")
	}

	e.kind = d.byte()
	switch e.kind {
	case restoreBegin:
	case restorePairs:
		e.id = d.uvarint()
		for d.err == nil && len(d.buf) > 0 {
			e.pairs = append(e.pairs, storage.Write{Key: string(d.bytes()), Value: d.bytes()})
		}
	case restoreEnd:
		e.id = d.uvarint()
		e.count = d.uvarint()
		for d.err == nil && len(d.buf) > 0 {
			e.keep = append(e.keep, string(d.bytes()))
		}
	case restoreMerge:
		e.id = d.uvarint()
		e.count = d.uvarint()
		e.batch, err = decodeEntry(d.bytes())
		isPut := func(w storage.Write) bool { return !w.Delete }
		if err != nil || slices.ContainsFunc(e.batch.Writes, isPut) {
			d.fail("malformed merge conditions")
		}
		for d.err == nil && len(d.buf) > 0 {
			e.empty = append(e.empty, string(d.bytes()))
		}
	case restoreAbort:
		e.id = d.uvarint()
	default:
		d.fail("unknown restore step")
	}

	if d.err == nil && len(d.buf) > 0 {
		d.fail("trailing bytes")
	}
	return e, d.err
}
