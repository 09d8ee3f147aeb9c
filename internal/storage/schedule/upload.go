package schedule

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"slices"
	"time"

	"github.com/strongroom/strongroom/internal/storage/offsite"
	"github.com/strongroom/strongroom/internal/storage/snapshot"
)

// history is what a plan remembers about its bucket. It is valid for one writer.
type history struct {
	Writer string `json:"writer"`
	// Seen is the time of the other writers' newest snapshot, when this writer began or was resumed. It is by their clocks, so
	// the last snapshot of a dead original cannot pause a restored cluster whose clock is behind.
	Seen   *time.Time `json:"seen,omitempty"`
	Paused bool       `json:"paused,omitempty"`
}

// bucketAttempt uploads a snapshot to the plan's bucket.
type bucketAttempt struct {
	Config
	name    string
	plan    Plan
	catalog *offsite.Catalog
	writer  offsite.Writer
	listing offsite.Listing // providers charge for listings, so an attempt makes one; its own snapshot is added in front
}

func (a *bucketAttempt) store(ctx context.Context, h *history, announce func(url string) error) (size int64, err error) {
	if a.catalog, err = a.plan.openCatalog(); err != nil {
		return 0, err
	}
	defer a.catalog.Close()
	if a.listing, err = a.catalog.List(ctx); err != nil {
		return 0, err
	}
	if err := a.identify(ctx, h); err != nil {
		return 0, err
	}
	if err := a.checkOriginal(ctx, h); err != nil {
		return 0, err
	}
	file, err := spoolFile(a.DataDir())
	if err != nil {
		return 0, fmt.Errorf("create a temporary file in the data directory: %w", err)
	}
	defer file.Close()
	upload, err := a.spool(ctx, file)
	if err != nil {
		return 0, fmt.Errorf("write the snapshot to the data directory: %w", err)
	}
	if err := recordUpload(ctx, a.Store, a.writer, upload.Index); err != nil {
		return 0, err
	}
	if err := announce(a.catalog.URLFor(upload)); err != nil {
		return 0, err
	}
	// The client cancels a request that stalls. This is for one that only trickles.
	limit := 10*time.Minute + time.Duration(upload.Size/10_000)*time.Second
	ctx, cancel := context.WithTimeoutCause(ctx, limit, fmt.Errorf("the upload took more than %v; check the network", limit))
	defer cancel()
	upload.Check = func(r io.Reader) error { return a.Source.CheckSnapshot(ctx, r) }
	stored, err := a.catalog.Upload(ctx, upload)
	if err == nil {
		a.listing.Snapshots = slices.Insert(a.listing.Snapshots, 0, stored)
	}
	return upload.Size, err
}

// identify sets the writer. If the bucket has an upload of this writer that the cluster does not remember, then the
// data directories were restored from copies of their volumes. That is a restore too, so the cluster becomes a new writer.
func (a *bucketAttempt) identify(ctx context.Context, h *history) error {
	clusterID, err := a.ClusterID(ctx)
	if err != nil {
		return err
	}
	w, err := ensureWriter(ctx, a.Store, "")
	if err != nil {
		return err
	}
	own := a.listing.Own(w.forPlan(clusterID, a.name))
	if slices.ContainsFunc(own, func(s offsite.Snapshot) bool { return s.Index > w.Uploads[a.name] }) {
		a.Logger.Warn("some snapshots in the bucket are newer than this cluster's last recorded upload, which can happen after a volume restore; those snapshots will not be deleted", "name", a.name)
		if w, err = ensureWriter(ctx, a.Store, w.ID); err != nil {
			return err
		}
	}
	if a.writer = w.forPlan(clusterID, a.name); h.Writer != w.ID {
		*h = history{Writer: w.ID}
	}
	return nil
}

// checkOriginal pauses a restored cluster if the one that it was copied from still writes here.
func (a *bucketAttempt) checkOriginal(ctx context.Context, h *history) error {
	if a.writer.Origin == nil {
		return nil
	}
	if h.Seen == nil {
		var seen time.Time
		for _, s := range a.listing.Snapshots {
			if s.ClusterID == a.writer.ClusterID && s.WriterID != a.writer.ID {
				seen = latest(seen, s.Created)
			}
		}
		h.Seen = &seen
	}
	original, err := a.catalog.ActiveOriginal(ctx, a.writer, a.listing, *h.Seen)
	if err != nil || original == nil {
		return err
	}
	h.Paused = true
	return fmt.Errorf("paused: this cluster is a restored copy, and the original cluster wrote to %s at %s. "+
		"Give this schedule another path_prefix, or stop the original cluster and then resume the schedule by writing to sys/storage/raft/snapshot-auto/resume/%s",
		a.catalog.URL(), original.Created.Format(time.RFC3339), a.name)
}

// spool writes a snapshot to file, and describes its upload.
func (a *bucketAttempt) spool(ctx context.Context, file *os.File) (offsite.Upload, error) {
	if err := a.Source.Snapshot(ctx, file); err != nil {
		return offsite.Upload{}, err
	}
	size, err := file.Seek(0, io.SeekCurrent)
	if err != nil {
		return offsite.Upload{}, err
	}
	meta, _, err := snapshot.State(io.NewSectionReader(file, 0, size))
	return offsite.Upload{File: file, Size: size, Writer: a.writer, FilePrefix: a.plan.FilePrefix, Created: meta.Created, Index: meta.Index,
		ClusterName: meta.ClusterName, ServerVersion: meta.ServerVersion}, err
}

// maxDeletes bounds one pruning, so that a backlog of deletions does not delay the next snapshot.
const maxDeletes = 50

func (a *bucketAttempt) prune(ctx context.Context) (err error) {
	defer a.catalog.Close()
	ctx, cancel := context.WithTimeout(ctx, time.Minute)
	defer cancel()
	objects := a.listing.Snapshots
	expired := a.plan.expired(a.plan.describe(objects, a.writer), objects[0].Created)
	for _, s := range expired[:min(len(expired), maxDeletes)] {
		i := slices.IndexFunc(objects, func(o offsite.Snapshot) bool { return o.URL == s.URL })
		if err = a.catalog.Delete(ctx, objects[i]); err != nil {
			break // in a locked bucket, the later ones are locked too
		}
	}
	return errors.Join(err, a.catalog.Clean(ctx, a.writer, a.listing))
}
