package raftstore

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"slices"
	"strings"

	"github.com/cockroachdb/pebble/v2/vfs"
	"github.com/hashicorp/raft"
)

const (
	verdictName = "verdict"
	savedPrefix = "mismatch-"
)

// errUnconfirmed keeps this node's data from spreading. A node that had received it would confirm it in the next comparison.
var errUnconfirmed = errors.New("raftstore: cannot send a snapshot, because no majority has the same data as this node: " +
	"see docs/operations/data-mismatch.md")

// Verdict is what comparing digests has shown. The zero Verdict means that no difference is known.
type Verdict struct {
	// Differs lists the members whose data differed from this node's, in ascending order.
	Differs []string `json:"differs,omitempty"`
	// Diverged means that a majority of the voters agreed on other data.
	Diverged bool `json:"diverged,omitempty"`
	// SuspectSince is 0, unless this node's data differs and has no majority. The Store then sends no Raft snapshot.
	// Such data may have the only copy of a write, so the Store saves it under this index.
	SuspectSince uint64 `json:"suspect_since,omitempty"`

	// Savers lists the other members that last reported HasSavedData, in ascending order. Equal ignores it.
	Savers []string `json:"savers,omitempty"`
}

// Equal reports whether v and other say the same about the members' current data.
func (v Verdict) Equal(other Verdict) bool {
	return v.Diverged == other.Diverged && v.SuspectSince == other.SuspectSince && slices.Equal(v.Differs, other.Differs)
}

// Disputed reports whether a node had other data than this one, and no majority has decided between them.
func (v Verdict) Disputed() bool { return v.SuspectSince != 0 && !v.Diverged }

// Mismatch reports whether any member may hold wrong data.
func (v Verdict) Mismatch() bool { return v.Diverged || v.Disputed() || len(v.Differs) > 0 }

// SavedStates returns the names of the subdirectories with a saved state, oldest first. They outlast the Verdict.
func (s *Store) SavedStates() ([]string, error) { return s.home.listSaved() }

// HasSavedData reports whether this node has a saved state, or is about to save one. It does not touch the disk.
func (s *Store) HasSavedData() bool { return s.raft.Forked() || s.home.hasAnySaved.Load() }

// listSaved also updates hasAnySaved.
func (h *home) listSaved() ([]string, error) {
	h.listing.Lock()
	defer h.listing.Unlock()

	names, err := h.fs.List(h.dir)
	if err != nil {
		return nil, fmt.Errorf("raftstore: list the saved states: %w", err)
	}

	names = slices.DeleteFunc(names, func(name string) bool { return !strings.HasPrefix(name, savedPrefix) })
	// The names end in an index without leading zeros, so a shorter one is older.
	slices.SortFunc(names, func(a, b string) int { return cmp.Or(cmp.Compare(len(a), len(b)), cmp.Compare(a, b)) })
	h.hasAnySaved.Store(len(names) > 0)
	return names, nil
}

// IsSaved reports whether the copy that the Verdict calls for exists.
func (s *Store) IsSaved() bool { return s.home.hasSaved(s.Verdict().SuspectSince) }

func (h *home) savedPath(index uint64) string { return h.path(fmt.Sprint(savedPrefix, index)) }

func (h *home) hasSaved(index uint64) bool {
	_, err := h.fs.Stat(h.savedPath(index))
	return err == nil
}

// unusedIndex returns the first index, from index on, that names no copy. An existing copy may be of another history.
func (h *home) unusedIndex(index uint64) uint64 {
	for h.hasSaved(index) {
		index++
	}
	return index
}

// Verdict returns the last Verdict that was set, in this process or an earlier one.
func (s *Store) Verdict() Verdict { return *s.home.verdict.Load() }

// SetVerdict stores v, and saves a suspect state. v takes effect even if the disk fails: call SetVerdict again then.
// It raises a new SuspectSince that already names a copy.
func (s *Store) SetVerdict(v Verdict) error {
	h := s.home
	if v.SuspectSince != 0 && v.SuspectSince != s.Verdict().SuspectSince {
		v.SuspectSince = h.unusedIndex(v.SuspectSince)
	}
	h.verdict.Store(&v)

	if err := h.writeVerdict(); err != nil {
		return fmt.Errorf("raftstore: store the result of comparing the nodes' data: %w", err)
	}
	if v.SuspectSince == 0 {
		return nil
	}
	return h.saveState(v.SuspectSince)
}

func (h *home) writeVerdict() error {
	h.judging.Lock()
	defer h.judging.Unlock()

	text, err := json.Marshal(h.verdict.Load())
	if err != nil {
		return err
	}

	tmp := h.path(verdictName + ".tmp")
	if err := h.writeFile(tmp, string(text)+"\n"); err != nil {
		return err
	}
	if err := h.fs.Rename(tmp, h.path(verdictName)); err != nil {
		return err
	}
	return h.sync()
}

func (h *home) loadVerdict() error {
	v := new(Verdict)
	h.verdict.Store(v)

	file, err := h.fs.Open(h.path(verdictName))
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	if err != nil {
		return fmt.Errorf("raftstore: open the result of comparing the nodes' data: %w", err)
	}
	defer file.Close()

	if err := json.NewDecoder(io.LimitReader(file, 1<<20)).Decode(v); err != nil {
		return fmt.Errorf("raftstore: cannot read %s; rename only that file, and the nodes will compare their data again: %w",
			h.path(verdictName), err)
	}
	return nil
}

// saveIfSuspect saves the current state if no majority has it. The node may have acknowledged writes since the last copy.
func (h *home) saveIfSuspect() error {
	if h.verdict.Load().SuspectSince == 0 {
		return nil
	}

	h.saving.Lock()
	defer h.saving.Unlock()

	current, err := h.stateVersion()
	if err != nil {
		return err
	}
	if current == h.lastSaved && h.hasSaved(h.lastSavedAs) {
		return nil
	}
	return h.saveAs(h.unusedIndex(current.applied), func(string) error { return nil })
}

// stateVersion identifies the contents of a state. An index alone does not, because another history repeats it.
type stateVersion struct {
	name    string
	applied uint64
}

func (h *home) stateVersion() (stateVersion, error) {
	s, err := h.acquire()
	if err != nil {
		return stateVersion{}, err
	}
	defer s.release()

	applied, err := s.applied()
	return stateVersion{name: s.name, applied: applied}, err
}

// saveState copies the current state to a directory named after index, unless that exists. The copy outlasts later
// writes, a restore, and a snapshot from the leader.
func (h *home) saveState(index uint64) error {
	h.saving.Lock()
	defer h.saving.Unlock()

	if h.hasSaved(index) {
		return nil
	}
	return h.saveAs(index, func(string) error { return nil })
}

// saveAs copies the current state, calls complete to finish the copy, and then names it after index. The caller holds h.saving.
func (h *home) saveAs(index uint64, complete func(dir string) error) error {
	version, err := h.stateVersion() // read first, so that the copy is at least this new
	if err != nil {
		return fmt.Errorf("raftstore: save this node's data in %s: %w", h.savedPath(index), err)
	}

	tmp := h.path("mismatch.tmp")
	if err := h.checkpoint(tmp); err != nil {
		return fmt.Errorf("raftstore: save this node's data in %s: %w", h.savedPath(index), err)
	}
	if err := complete(tmp); err != nil {
		return fmt.Errorf("raftstore: save this node's data in %s: %w", h.savedPath(index), err)
	}

	if err := h.fs.Rename(tmp, h.savedPath(index)); err != nil {
		return fmt.Errorf("raftstore: save this node's data: %w", err)
	}
	if err := h.sync(); err != nil {
		return err
	}

	h.lastSaved, h.lastSavedAs = version, index
	_, err = h.listSaved()
	return err
}

// checkpoint creates a storage directory with the current state and no log, from which peers.json can start a node.
// Pebble links its files instead of copying them, if it can.
func (h *home) checkpoint(dir string) error {
	s, err := h.acquire()
	if err != nil {
		return err
	}
	defer s.release()

	if err := h.fs.RemoveAll(dir); err != nil {
		return err
	}
	if err := makeDir(h.fs, dir); err != nil {
		return err
	}

	saved := &home{fs: h.fs, dir: dir}
	if err := h.flush(s); err != nil { // the state has no write-ahead log
		return err
	}
	if err := h.copyState(s, saved.path(stateName(1))); err != nil {
		return err
	}

	// Read afterwards, so that it is at least the copy's index.
	applied, err := s.applied()
	if err != nil {
		return err
	}
	return saved.writeManifest(manifest{Format: 1, State: stateName(1), Seq: 1, Snapshot: savedSnapshot(applied)})
}

// copyState writes a checkpoint of s. If damage prevents that, it copies the files as they are, so that s can still be replaced.
func (h *home) copyState(s *state, to string) error {
	err := s.db.Checkpoint(to)
	if err == nil {
		return nil
	}
	if h.stateDamage() == nil {
		return err
	}

	_, err = vfs.Clone(h.fs, h.fs, h.path(s.name), to, vfs.CloneTryLink, vfs.CloneSync)
	return err
}

func savedSnapshot(index uint64) *raft.SnapshotMeta {
	return &raft.SnapshotMeta{Version: raft.SnapshotVersionMax, Index: index, Term: 1}
}
