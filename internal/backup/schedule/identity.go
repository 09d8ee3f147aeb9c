package schedule

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"path"
	"slices"
	"time"

	"github.com/strongroom/strongroom/internal/backup/offsite"
	"github.com/strongroom/strongroom/internal/storage"
	"github.com/strongroom/strongroom/internal/storage/bucket"
)

// history is what a plan remembers about the snapshots in its bucket or directory. It is valid for one writer.
type history struct {
	Writer string  `json:"writer"`
	Seen   *uint64 `json:"seen_index,omitempty"` // see offsite.Self
	Paused bool    `json:"paused,omitempty"`
	Rival  string  `json:"rival,omitempty"` // the URL of offsite.Verdict.Rival
	// Unchecked is why the last upload could not check for a rival, or "".
	Unchecked string `json:"unchecked,omitempty"`
	// Missing is the period whose changes only the rival has. It is zero unless this cluster is behind, and its start may be unknown.
	Missing [2]time.Time `json:"missing,omitzero"`
	// Revision is that of the last good snapshot.
	Revision string `json:"revision,omitempty"`
	// Extra identifies the stored snapshots that were taken between two interval snapshots, by their time in Unix milliseconds.
	Extra []int64 `json:"extra,omitempty"`
}

func (h *history) setRival(verdict offsite.Verdict, i installation) {
	h.Rival = ""
	h.Missing = [2]time.Time{}
	h.Unchecked = ""

	if verdict.Rival != nil {
		h.Rival = verdict.Rival.URL
	}
	if verdict.Behind {
		h.Missing = [2]time.Time{i.Taken, verdict.Rival.Created}
	}
}

// LacksRivalData reports whether this cluster began with older data than the rival has.
func (h history) LacksRivalData() bool { return !h.Missing[1].IsZero() }

// warning explains why a restore might not choose this plan's snapshots, or is "" if it would.
func (h history) warning(name string) string {
	if h.Rival == "" && h.Unchecked != "" {
		return "the snapshot was stored, but a restore may not choose it, " +
			"because the check for other copies of this cluster failed: " + h.Unchecked
	}
	if h.Rival == "" {
		return ""
	}

	missing := "That snapshot may have changes that this cluster lacks"
	if from, to := h.Missing[0], h.Missing[1]; !from.IsZero() && from.Before(to) {
		missing = fmt.Sprintf("This cluster lacks any changes that were made there between %s and %s",
			from.Format(time.RFC3339), to.Format(time.RFC3339))
	}

	return fmt.Sprintf("the snapshot was stored, but a restore would not choose it, because another copy of this cluster stored %s. "+
		"%s. To get them, restore that snapshot, which replaces this cluster's data. "+
		"To give them up, stop any other copy, and then write to sys/storage/raft/snapshot-auto/resume/%s",
		path.Base(h.Rival), missing, name)
}

// resolveWriter lists the snapshots, and sets the writer as offsite's verdict demands. It fails if the plan must pause.
func (a *attempt) resolveWriter(ctx context.Context) error {
	// A resume applies only to a listing that follows it.
	w, err := loadWriter(ctx, storage.Begin(a.Store))
	if err != nil {
		return err
	}
	resumed := slices.Contains(w.Resumed, a.name)

	// An earlier release changes data without deleting the revision.
	writtenByEarlierRelease := len(w.Uploads) > 0 && w.Ledgers == nil
	if writtenByEarlierRelease {
		if err := dropRevision(ctx, a.Raw()); err != nil {
			return err
		}
	}

	if err := a.listAndLoadSelf(ctx); err != nil {
		return err
	}
	_ = a.readLineage(ctx) // an unreadable receipt must not stop backups, and checkRival reports it

	if side := a.judge().Fork; side != offsite.NoFork {
		if err := a.fork(ctx, side); err != nil {
			return err
		}
	}
	if resumed {
		if err := a.takeOver(ctx, a.judge().LastIndexes); err != nil {
			return err
		}
	}

	if a.history.Writer != a.self.Writer.ID {
		*a.history = history{Writer: a.self.Writer.ID}
	}
	return a.checkOriginal()
}

func (a *attempt) judge() offsite.Verdict { return a.lineage.Judge(a.self) }

// listAndLoadSelf lists the snapshots, and compares them with the cluster's records.
func (a *attempt) listAndLoadSelf(ctx context.Context) (err error) {
	a.listing, err = a.catalog.List(ctx)
	if err != nil {
		return err
	}
	return a.loadSelf(ctx)
}

// loadSelf reads what the cluster knows about itself.
func (a *attempt) loadSelf(ctx context.Context) error {
	clusterID, err := a.ClusterID(ctx)
	if err != nil {
		return err
	}
	w, i, err := ensureWriter(ctx, a.Store, a.Raw())
	if err != nil {
		return err
	}
	foreign, err := unrecorded(ctx, a.Store, a.listing.Uploads()...)
	if err != nil {
		return err
	}
	if err := a.readOuterReceipts(ctx, foreign); err != nil {
		return err
	}

	a.installation = i
	a.uploads = w.ledger(a.name)
	a.self.Writer = w.forPlan(clusterID, a.name)
	a.self.Writer.Copy = i.Copy
	a.self.Writer.Cloned = i.Cloned
	a.self.RestoredTerm = i.Term
	a.self.Unrecorded = foreign
	a.self.LastTerm = a.uploads.last().Term
	a.self.LastIndex = a.uploads.last().Indexes[1]
	return nil
}

// readOuterReceipts sorts one installation's snapshots, newest first. It adds the receipts of the first and last, if they are readable.
func (a *attempt) readOuterReceipts(ctx context.Context, snapshots []offsite.Snapshot) error {
	if len(snapshots) == 0 {
		return nil
	}

	slices.SortFunc(snapshots, func(a, b offsite.Snapshot) int { return cmp.Compare(b.Index, a.Index) })
	for _, i := range []int{0, len(snapshots) - 1} {
		receipt, err := a.catalog.Receipt(ctx, snapshots[i])
		if errors.Is(err, bucket.ErrUnavailable) {
			return err
		}
		snapshots[i].Receipt = receipt
	}
	return nil
}

func (a *attempt) readLineage(ctx context.Context) (err error) {
	a.lineage, err = a.catalog.Lineage(ctx, a.listing, a.self.Writer, a.lineage)
	return err
}

// takeOver carries out a Resume: this installation is no longer a copy, and supersedes the others up to the given indexes.
func (a *attempt) takeOver(ctx context.Context, indexes map[string]uint64) error {
	_, err := updateInstallation(ctx, a.Raw(), func(i *installation) {
		i.Copy = false
		i.Provisional = false
		i.Supersedes = mergeIndexes(i.Supersedes, indexes)
	})
	if err != nil {
		return err
	}

	_, err = updateWriter(ctx, a.Store, func(w *writer) {
		w.Supersedes = mergeIndexes(w.Supersedes, indexes)
		w.Resumed = slices.DeleteFunc(w.Resumed, func(name string) bool { return name == a.name })
	})
	if err != nil {
		return err
	}
	return a.loadSelf(ctx)
}

// checkOriginal pauses the plan of a restored cluster if the original never stopped running.
func (a *attempt) checkOriginal() error {
	origin := a.self.Writer.Origin
	if origin == nil {
		return nil
	}

	// The first listing sets the baseline. Only a later snapshot shows that the original still runs.
	if a.history.Seen == nil {
		a.history.Seen = new(a.judge().LastIndexes[offsite.InstallationOf(origin.Writer)])
	}
	a.self.Seen = *a.history.Seen
	original := a.judge().RunningOriginal
	if original == nil {
		return nil
	}

	a.history.Paused = true
	return fmt.Errorf("paused: this cluster is a restored copy, and the original cluster is still running: it stored %s. "+
		"Give this schedule %s, or stop the original cluster "+
		"and then resume the schedule by writing to sys/storage/raft/snapshot-auto/resume/%s",
		original.URL, OtherPrefix(a.name), a.name)
}

// checkRival records whether a restore would choose the snapshot that the attempt has stored.
// It returns errForked if another installation had already declared that snapshot's index obsolete.
func (a *attempt) checkRival(ctx context.Context) error {
	if err := a.readLineage(ctx); err != nil {
		a.Logger.Warn("cannot check whether another copy of this cluster stores snapshots in the same place", "name", a.name, "error", err)
		a.history.Unchecked = err.Error()
		return nil
	}

	verdict := a.judge()
	a.history.setRival(verdict, a.installation)
	if verdict.Rival == nil {
		return nil
	}
	a.Logger.Warn(a.history.warning(a.name))

	index := a.listing.Snapshots[0].Index // upload put its snapshot first
	if index > verdict.ObsoleteUpTo {
		return nil
	}

	// An equal index does not prove a fork, and the next snapshot has a higher one.
	if index < verdict.ObsoleteUpTo {
		if err := a.fork(ctx, offsite.ForkUnknown); err != nil {
			return err
		}
	}
	return errForked
}

// isUnchanged reports whether this cluster is a copy that still has the revision with which it began.
func (a *attempt) isUnchanged() bool {
	inherited := a.self.Revision != "" && offsite.InstallationOf(a.self.Revision) != a.installation.ID
	if a.installation.Provisional && inherited {
		return true
	}
	return a.judge().UnchangedClone
}
