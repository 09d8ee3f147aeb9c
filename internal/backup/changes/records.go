package changes

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"io"
	"maps"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/strongroom/strongroom/internal/storage"
	"github.com/strongroom/strongroom/internal/storage/raftstore"
	"github.com/strongroom/strongroom/internal/storage/snapshot"
)

// These keys are outside the barrier, because a restore writes them before the unseal.
const (
	setKey     = "core/changes"  // the Set before the marks; never written in the same batch as a mark
	markPrefix = "core/changes/" // followed by a branch; see Branch.Mark
	leaderKey  = "core/leader"
	sealKey    = "core/seal"

	// Data from before changes were marked has these instead. Nothing reads them.
	legacyInstallationKey = "core/installation"
	legacyRevisionKey     = "core/revision"
)

const (
	maxMarks    = 64
	maxBranches = 2000
)

// IsRecord reports whether key describes the changes of one Raft log. A restore must not copy it.
func IsRecord(key string) bool {
	return key == setKey || strings.HasPrefix(key, markPrefix) || key == legacyInstallationKey || key == legacyRevisionKey
}

// records has setKey, leaderKey and the marks.
type records map[string]storage.Entry

func load(ctx context.Context, tx *storage.Tx) (records, error) {
	keys := []string{setKey, leaderKey}
	for key, err := range tx.Store().Keys(ctx, markPrefix, "") {
		if err != nil {
			return nil, err
		}
		keys = append(keys, key)
	}

	r := records{}
	for _, key := range keys {
		entry, err := tx.Get(ctx, key)
		if err != nil {
			return nil, err
		}
		if entry.Version != 0 {
			r[key] = entry
		}
	}
	return r, nil
}

// marks returns the keys of the marks, oldest first.
func (r records) marks() []string {
	keys := slices.DeleteFunc(slices.Collect(maps.Keys(r)), func(key string) bool { return !strings.HasPrefix(key, markPrefix) })
	slices.SortFunc(keys, func(a, b string) int { return cmp.Compare(r[a].Version, r[b].Version) })
	return keys
}

// set returns the known changes. isComplete is false if the data may have others, from before changes were marked.
func (r records) set() (s Set, isComplete bool) {
	isComplete = json.Unmarshal(r[setKey].Value, &s) == nil

	if entry, ok := r[leaderKey]; ok {
		var leader struct {
			MarksChanges bool `json:"marks_changes"`
		}
		err := json.Unmarshal(entry.Value, &leader)
		isComplete = isComplete && err == nil && leader.MarksChanges
	}

	for _, key := range r.marks() {
		mark := r[key]
		if mark.Version == r[setKey].Version { // a restore that copied the marks has overwritten the index
			isComplete = false
			continue
		}

		seconds, _ := strconv.ParseInt(string(mark.Value), 10, 64)
		s = s.with(Change{Branch: strings.TrimPrefix(key, markPrefix), Index: mark.Version, Time: time.Unix(seconds, 0).UTC()})
	}
	return s, isComplete
}

// Load returns the changes of the data. raw is the store below the barrier.
func Load(ctx context.Context, raw storage.Store) (Set, error) {
	r, err := load(ctx, storage.Begin(raw))
	s, _ := r.set()
	return s, err
}

// InSnapshot returns the changes of a snapshot file. It reads only the beginning, and verifies nothing.
func InSnapshot(file io.Reader) (Set, error) {
	meta, state, err := snapshot.State(file)
	if err != nil {
		return nil, err
	}

	r := records{}
	errDone := errors.New("no more records")
	err = raftstore.ScanEntries(state, func(key string, entry storage.Entry) error {
		if key > leaderKey {
			return errDone
		}
		if key == leaderKey || IsRecord(key) {
			r[key] = storage.Entry{Value: bytes.Clone(entry.Value), Version: entry.Version}
		}
		return nil
	})
	if err != nil && !errors.Is(err, errDone) {
		return nil, err
	}

	s, isComplete := r.set()
	if !isComplete {
		s = s.with(Untracked(meta.Created, meta.Index))
	}
	return s, nil
}

// Replace records that the data has just the changes in s, because it now belongs to another cluster.
func Replace(ctx context.Context, raw storage.Store, s Set) error {
	return storage.Transact(ctx, raw, func(tx *storage.Tx) error {
		r, err := load(ctx, tx)
		if err != nil {
			return err
		}
		return r.replace(tx, s)
	})
}

func (r records) replace(tx *storage.Tx, s Set) error {
	for _, key := range r.marks() {
		tx.Delete(key)
	}

	tx.MarkRoutine()
	return storage.PutJSON(tx, setKey, s.Newest(maxBranches))
}

// Inherit records that the data has the changes in other.
func Inherit(ctx context.Context, raw storage.Store, other Set) error {
	return storage.Transact(ctx, raw, func(tx *storage.Tx) error {
		var s Set
		if _, err := storage.GetJSON(ctx, tx, setKey, &s); err != nil {
			return err
		}

		tx.MarkRoutine()
		return storage.PutJSON(tx, setKey, s.with(other...).Newest(maxBranches))
	})
}

// Add records a change that no Branch has marked. That change has replaced or discarded those in other.
func Add(ctx context.Context, raw storage.Store, other Set) error {
	mark := storage.Batch{Writes: []storage.Write{NewBranch().Mark()}, Routine: true}

	// The mark goes first. Without it, two copies that have discarded each other would look equal.
	if err := raw.Apply(ctx, mark); err != nil {
		return err
	}
	if len(other) == 0 {
		return nil
	}

	if err := Inherit(ctx, raw, other); err != nil {
		return err
	}
	return raw.Apply(ctx, mark) // otherwise a snapshot from between the two commits would seem to have everything
}

// CatchUp adds a change if the cluster is new, its last leader marked no changes, or the seal was migrated without an active node.
// It also compacts the marks. It must run before a node records that it leads. Usually it writes nothing.
func CatchUp(ctx context.Context, raw storage.Store) error {
	return storage.Transact(ctx, raw, func(tx *storage.Tx) error {
		r, err := load(ctx, tx)
		if err != nil {
			return err
		}
		sealVersion, err := tx.Version(ctx, sealKey)
		if err != nil {
			return err
		}

		s, isComplete := r.set()
		marks := r.marks()
		isAfterSeal := func(key string) bool { return r[key].Version >= sealVersion }
		hasSeal := isAfterSeal(setKey) || slices.ContainsFunc(marks, isAfterSeal)
		if !isComplete || !hasSeal {
			s = s.with(Change{Branch: NewBranch().ID(), Index: 1, Time: time.Now().UTC().Truncate(time.Second)})
		} else if len(marks) <= maxMarks {
			return nil
		}
		return r.replace(tx, s)
	})
}
