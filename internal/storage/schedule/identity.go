package schedule

import (
	"context"
	"fmt"
	"path"
	"slices"

	"github.com/strongroom/strongroom/internal/storage"
	"github.com/strongroom/strongroom/internal/storage/offsite"
)

// history is what a plan remembers about the snapshots in its bucket or directory. It is valid for one writer.
type history struct {
	Writer string `json:"writer"`
	// Seen is the original's last index when this copy first listed the snapshots. Only a later snapshot proves that it is running.
	Seen   *uint64 `json:"seen_index,omitempty"`
	Paused bool    `json:"paused,omitempty"`
	Rival  string  `json:"rival,omitempty"` // see offsite.Catalog.Rival
	// Extra identifies the stored snapshots that were taken between two interval snapshots, by their time in Unix milliseconds.
	Extra []int64 `json:"extra,omitempty"`
}

// warning explains why a restore would not choose this plan's snapshots, or is "" if it would.
func (h history) warning(name string) string {
	if h.Rival == "" {
		return ""
	}
	return fmt.Sprintf("the snapshot was stored, but a restore would have to name it, because another copy of this cluster stored %s. "+
		"If you reverted this cluster's volumes, that snapshot may have writes that the cluster has lost. "+
		"If this cluster is the one to restore, stop any other copy, and then write to sys/storage/raft/snapshot-auto/resume/%s", path.Base(h.Rival), name)
}

// identify lists the snapshots and sets the writer. It fails if this cluster turns out to be a test copy.
func (a *attempt) identify(ctx context.Context, h *history) error {
	clusterID, err := a.ClusterID(ctx)
	if err != nil {
		return err
	}
	w, err := loadWriter(ctx, storage.Begin(a.Store))
	if err != nil {
		return err
	}
	resumed := slices.Contains(w.Resumed, a.name)
	if a.listing, err = a.catalog.List(ctx); err != nil {
		return err
	}
	w, i, err := a.currentWriter(ctx)
	if err == nil && resumed {
		w, i, err = a.takeOver(ctx, a.listing.LastIndexes(w.forPlan(clusterID, a.name)))
	}
	if err != nil {
		return err
	}
	if h.Writer != w.ID {
		*h = history{Writer: w.ID}
	}
	a.writer = w.forPlan(clusterID, a.name)
	a.writer.Copy = i.Copy
	return a.checkOriginal(ctx, h, i.Term)
}

// currentWriter returns this cluster's writer and installation. An upload that the installation has no record of means that
// the data volumes were restored from copies. That forks the Raft log, so a new installation begins.
func (a *attempt) currentWriter(ctx context.Context) (w writer, i installation, err error) {
	if w, i, err = ensureWriter(ctx, a.Store, a.Raw()); err != nil {
		return w, i, err
	}

	foreign, err := unrecorded(ctx, a.Store, a.listing.Uploads()...)
	if err != nil || len(foreign) == 0 {
		return w, i, err
	}

	if err := a.fork(ctx, i.ID, foreign); err != nil {
		return w, i, err
	}
	return ensureWriter(ctx, a.Store, a.Raw())
}

// takeOver carries out a Resume: this installation is no longer a copy, and supersedes the others up to the given indexes.
func (a *attempt) takeOver(ctx context.Context, indexes map[string]uint64) (w writer, i installation, err error) {
	if i, err = updateInstallation(ctx, a.Raw(), func(i *installation) { i.Copy, i.Supersedes = false, mergeIndexes(i.Supersedes, indexes) }); err != nil {
		return w, i, err
	}
	w, err = updateWriter(ctx, a.Store, func(w *writer) {
		w.Supersedes = mergeIndexes(w.Supersedes, indexes)
		w.Resumed = slices.DeleteFunc(w.Resumed, func(name string) bool { return name == a.name })
	})
	return w, i, err
}

// checkOriginal pauses the plan of a restored cluster if the original never stopped running.
func (a *attempt) checkOriginal(ctx context.Context, h *history, term uint64) error {
	if a.writer.Origin == nil {
		return nil
	}
	if h.Seen == nil {
		h.Seen = new(a.listing.LastIndexes(a.writer)[offsite.InstallationOf(a.writer.Origin.Writer)])
	}
	original, err := a.catalog.RunningOriginal(ctx, a.writer, a.listing, term, *h.Seen)
	if err != nil || original == nil {
		return err
	}
	h.Paused = true
	return fmt.Errorf("paused: this cluster is a restored copy, and the original cluster is still running: it stored %s. "+
		"Give this schedule another path_prefix, or stop the original cluster and then resume the schedule by writing to sys/storage/raft/snapshot-auto/resume/%s",
		original.URL, a.name)
}
