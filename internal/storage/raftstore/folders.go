package raftstore

import (
	"sync"

	"github.com/strongroom/strongroom/internal/storage"
)

// folders remembers at which version a key last appeared in or vanished from the
// folders that were asked for, so that whoever keeps a listing knows that it is still
// the one that the state would give. A version is an index of Raft's log: a state is
// what its log makes it, so the names after an entry are the same in every state.
type folders struct {
	mu   sync.Mutex
	m    map[string]uint64 // 0: a commit under way may change it
	last uint64            // when a key last appeared or vanished anywhere
	// busy while such a change is committed; open are the folders that it concerns,
	// and those that were first asked for meanwhile.
	busy bool
	open []string

	journals journals
}

// folderLimit is the most folders that are remembered; it begins anew beyond.
const folderLimit = 4096

// begin says that the state holds all entries up to applied. Nobody reads it yet.
func (f *folders) begin(applied uint64) { f.m, f.last = map[string]uint64{}, applied }

// changes is storage.Store's FolderChanges.
func (f *folders) changes(folder string, since uint64) (c storage.Changes) {
	f.mu.Lock()
	defer f.mu.Unlock()
	if c.Version = f.version(folder); c.Version != 0 {
		c.Moves, c.Complete = f.journals.since(folder, since, c.Version)
	}
	return c
}

// version returns the version of folder, and follows it from now on. f.mu is held.
func (f *folders) version(folder string) uint64 {
	version, ok := f.m[folder]
	if ok || f.last == 0 {
		return version
	}
	if len(f.m) >= folderLimit {
		clear(f.m) // what is open comes back at the end of the change
	}
	if f.busy {
		f.open = append(f.open, folder)
	} else {
		version = f.last
	}
	f.m[folder] = version
	return version
}

// change commits the entries up to index, which make these moves. Once a reader can see
// a move, the versions of its folders are new or unknown.
func (f *folders) change(moves []storage.Move, index uint64, commit func() error) error {
	if len(moves) == 0 {
		return commit()
	}
	f.mark(moves, index)
	if err := commit(); err != nil {
		return err // the state has stopped, and what it holds stays unknown
	}
	f.mu.Lock()
	defer f.mu.Unlock()
	for _, folder := range f.open {
		f.m[folder] = index
	}
	f.busy, f.open, f.last = false, nil, index
	return nil
}

// mark records moves, and makes the versions of their folders unknown.
func (f *folders) mark(moves []storage.Move, index uint64) {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.busy = true
	if len(f.m) == 0 {
		return
	}
	for _, move := range moves {
		key := move.Key
		for end := len(key); end >= 0; end-- {
			if end > 0 && key[end-1] != '/' {
				continue
			}
			f.journals.record(key[:end], move, index)
			if version := f.m[key[:end]]; version != 0 {
				f.m[key[:end]] = 0
				f.open = append(f.open, key[:end])
			}
		}
	}
}

// replace has the state hold other data, by the entry at index.
func (f *folders) replace(index uint64, swap func()) {
	f.mu.Lock()
	defer f.mu.Unlock()
	swap()
	clear(f.m)
	f.last, f.journals = index, journals{}
}
