package schedule

import (
	"context"
	"encoding/json"
	"fmt"
	"reflect"
	"time"

	"github.com/strongroom/strongroom/internal/backup/offsite"
	"github.com/strongroom/strongroom/internal/storage"
	"github.com/strongroom/strongroom/internal/storage/snapshot"
)

// InstallationKey stores the installation. It is outside the barrier, because a rollback keeps it and may replace the keyring.
const InstallationKey = "core/installation"

// installation identifies one Raft log. A rollback continues the log, and a restore into an empty server starts another.
type installation struct {
	ID    string `json:"id,omitempty"`    // empty until a schedule first runs
	Index uint64 `json:"index,omitempty"` // of the snapshot that was restored last
	Term  uint64 `json:"term,omitempty"`  // of the snapshot that created this copy; 0 after a rollback
	Copy  bool   `json:"copy,omitempty"`  // it began with a restore, and no schedule has been resumed since
	// Supersedes is what a Resume declared obsolete. Unlike what a restore supersedes, it survives a rollback.
	Supersedes map[string]uint64 `json:"supersedes,omitempty"`
	// Ancestors has, by installation ID, the index up to which the snapshot that was restored last continues or supersedes it.
	// The snapshot's writer cannot tell: until a schedule runs, a restored cluster still has the writer of another Raft log.
	Ancestors map[string]uint64 `json:"ancestors,omitempty"`

	// Taken is the time of the last snapshot that this cluster shares with the history that it was copied from, if it is known.
	Taken time.Time `json:"taken,omitzero"`
	// Provisional means that it began as a copy, and has had no rollback or Resume. Until its first change, a restore may ignore it.
	Provisional bool     `json:"provisional,omitempty"`
	Cloned      []string `json:"cloned,omitempty"` // see offsite.Writer
}

// restoredFrom returns the installation that begins with a snapshot. record is the snapshot's value of InstallationKey, or nil.
func restoredFrom(meta snapshot.Meta, record []byte) installation {
	i := installation{Index: meta.Index, Term: meta.Term, Taken: meta.Created.UTC(), Copy: true, Provisional: true}

	var source installation
	if err := json.Unmarshal(record, &source); err != nil {
		return i // a restore must not depend on this record
	}

	i.Ancestors = mergeIndexes(source.Ancestors, source.Supersedes)
	if source.ID != "" {
		i.Ancestors[source.ID] = meta.Index
	} else {
		// The source never ran a schedule, so only the snapshot that it restored can be compared with stored ones.
		i.Index, i.Term = source.Index, source.Term
	}
	return i
}

// RecordRestore records in the unencrypted store that a snapshot was restored into an empty server.
// record is the snapshot's value of InstallationKey, or nil.
func RecordRestore(ctx context.Context, raw storage.Store, meta snapshot.Meta, record []byte) error {
	if _, err := updateInstallation(ctx, raw, func(i *installation) { *i = restoredFrom(meta, record) }); err != nil {
		return err
	}

	// A snapshot that was saved by hand, or by an earlier release, may have no revision. All its copies get the same one.
	var source installation
	if err := json.Unmarshal(record, &source); err != nil || source.ID == "" {
		return nil
	}
	revision := fmt.Sprintf("%s-%08x%08x", source.ID, uint32(meta.Created.UnixMilli()), uint32(meta.Index))
	_, err := ensureRevision(ctx, raw, revision)
	return err
}

// RecordRollback is like RecordRestore, for a running cluster that is about to restore the snapshot.
func RecordRollback(ctx context.Context, raw storage.Store, meta snapshot.Meta, record []byte) error {
	restored := restoredFrom(meta, record)
	_, err := updateInstallation(ctx, raw, func(i *installation) {
		i.Index = restored.Index
		i.Term = 0
		i.Ancestors = restored.Ancestors
		i.Taken = restored.Taken
		i.Provisional = false
	})
	if err != nil {
		return err
	}
	return dropRevision(ctx, raw)
}

// ensureInstallation returns the installation, and gives it an ID if it has none. w is the stored writer.
func ensureInstallation(ctx context.Context, raw storage.Store, w writer) (installation, error) {
	return updateInstallation(ctx, raw, func(i *installation) {
		if i.ID != "" {
			return
		}

		i.ID = offsite.NewID()
		i.Copy = i.Copy || w.Parent != ""
		if w.ID != "" { // from an earlier release; the writer stays, so that it still owns its snapshots
			i.ID = offsite.InstallationOf(w.ID)
		}
	})
}

// updateInstallation writes the installation only if it differs after change, which must not modify the map in place.
func updateInstallation(ctx context.Context, raw storage.Store, change func(*installation)) (i installation, err error) {
	err = storage.Transact(ctx, raw, func(tx *storage.Tx) error {
		var stored installation
		if _, err := storage.GetJSON(ctx, tx, InstallationKey, &stored); err != nil {
			return err
		}

		i = stored
		change(&i)
		if reflect.DeepEqual(i, stored) {
			return nil
		}
		return storage.PutJSON(tx, InstallationKey, i)
	})
	return i, err
}
