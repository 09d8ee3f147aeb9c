package raftstore

import (
	"slices"

	"github.com/strongroom/strongroom/internal/storage"
)

// journals records the keys that are created and deleted in listed folders. folders.mu guards it.
// A journal that exceeds a limit is dropped, and its folder is then listed again.
type journals struct {
	m    map[string]*journal
	size int // total bytes
}

// journal holds every move in one folder after the version from.
type journal struct {
	from     uint64
	moves    []storage.Move // append-only, because readers share it
	versions []uint64       // of each move
	size     int            // bytes
}

// Byte limits for one journal and for all, and the estimated overhead of a journal or a move.
const (
	journalLimit    = 256 << 10
	journalsLimit   = 2 << 20
	journalOverhead = 96
)

// since returns the moves in folder between the versions then and now, and whether they are complete.
// It starts a journal if there is none.
func (j *journals) since(folder string, then, now uint64) (moves []storage.Move, complete bool) {
	one := j.m[folder]
	if one == nil {
		if j.m == nil {
			j.m = map[string]*journal{}
		}
		one = &journal{from: now}
		j.m[folder] = one
		j.charge(folder, one, len(folder))
	}

	if then < one.from || then > now {
		return nil, false
	}
	first, _ := slices.BinarySearch(one.versions, then+1)
	return slices.Clip(one.moves[first:]), true
}

// record adds a move to the journal of folder, if it has one.
func (j *journals) record(folder string, move storage.Move, version uint64) {
	if one := j.m[folder]; one != nil {
		one.moves = append(one.moves, move)
		one.versions = append(one.versions, version)
		j.charge(folder, one, len(move.Key))
	}
}

// charge counts bytes against the limits, and drops the journals that exceed them.
func (j *journals) charge(folder string, one *journal, bytes int) {
	one.size += journalOverhead + bytes
	j.size += journalOverhead + bytes

	switch {
	case one.size > journalLimit:
		delete(j.m, folder)
		j.size -= one.size
	case j.size > journalsLimit:
		*j = journals{}
	}
}
