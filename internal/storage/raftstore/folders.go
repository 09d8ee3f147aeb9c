package raftstore

import (
	"sync"

	"github.com/strongroom/strongroom/internal/storage"
)

// folders tracks the version at which a key was last created or deleted in each requested folder, to validate cached listings.
// A version is a Raft index. The log determines the state, so a version means the same names on every node.
type folders struct {
	mu         sync.Mutex
	versions   map[string]uint64 // 0: a commit in flight may change the folder
	lastChange uint64            // version of the last creation or deletion in any folder
	// committing is set while such a change commits. pending lists the folders that it affects, and those first requested meanwhile.
	committing bool
	pending    []string

	journals journals
}

// folderLimit bounds the tracked folders. At the limit, all are forgotten.
const folderLimit = 4096

// begin initializes f for a state that has all entries up to applied. It must run before any read.
func (f *folders) begin(applied uint64) {
	f.versions = map[string]uint64{}
	f.lastChange = applied
}

// changes implements storage.Store.FolderChanges.
func (f *folders) changes(folder string, since uint64) (c storage.Changes) {
	f.mu.Lock()
	defer f.mu.Unlock()

	c.Version = f.version(folder)
	if c.Version != 0 {
		c.Moves, c.Complete = f.journals.since(folder, since, c.Version)
	}
	return c
}

// version returns the version of folder, or 0 if it is unknown, and starts tracking it. The caller holds f.mu.
func (f *folders) version(folder string) uint64 {
	version, isTracked := f.versions[folder]
	if isTracked || f.lastChange == 0 {
		return version
	}

	if len(f.versions) >= folderLimit {
		clear(f.versions) // change restores the folders in f.pending after its commit
	}

	if f.committing {
		f.pending = append(f.pending, folder) // its version stays 0 until the commit
	} else {
		version = f.lastChange
	}
	f.versions[folder] = version
	return version
}

// change commits the entries up to index, which cause moves. It marks their folders first,
// so that a reader who can see a move gets a new or unknown version.
func (f *folders) change(moves []storage.Move, index uint64, commit func() error) error {
	if len(moves) == 0 {
		return commit()
	}

	f.mark(moves, index)
	if err := commit(); err != nil {
		return err // the state machine has stopped, so the versions stay unknown
	}

	f.mu.Lock()
	defer f.mu.Unlock()
	for _, folder := range f.pending {
		f.versions[folder] = index
	}
	f.committing = false
	f.pending = nil
	f.lastChange = index
	return nil
}

// mark records moves, and makes the versions of their folders unknown.
func (f *folders) mark(moves []storage.Move, index uint64) {
	f.mu.Lock()
	defer f.mu.Unlock()

	f.committing = true
	if len(f.versions) == 0 {
		return
	}

	// A move affects every folder above its key, up to the root "".
	for _, move := range moves {
		key := move.Key
		for end := len(key); end >= 0; end-- {
			isFolder := end == 0 || key[end-1] == '/'
			if !isFolder {
				continue
			}

			folder := key[:end]
			f.journals.record(folder, move, index)
			if version := f.versions[folder]; version != 0 {
				f.versions[folder] = 0
				f.pending = append(f.pending, folder)
			}
		}
	}
}

// replace calls swap, which replaces all data at index, and forgets every folder.
func (f *folders) replace(index uint64, swap func()) {
	f.mu.Lock()
	defer f.mu.Unlock()

	swap()
	clear(f.versions)
	f.lastChange = index
	f.journals = journals{}
}
