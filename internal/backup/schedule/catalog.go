package schedule

import (
	"context"
	"errors"
	"io"
	"slices"
	"time"

	"github.com/strongroom/strongroom/internal/backup/offsite"
	"github.com/strongroom/strongroom/internal/storage"
	"github.com/strongroom/strongroom/internal/storage/bucket"
)

// Snapshot is a valid stored snapshot.
type Snapshot struct {
	URL       string
	Created   time.Time
	Size      int64
	ClusterID string // "" for an unreadable legacy file
	Writer    string // "" for a legacy file
	Own       bool   // the plan's retention applies to it

	extra bool // see history.Extra; set only for retention
}

// ErrForeignURL means that a URL does not name a snapshot in a plan's directory, or under its bucket and prefix.
var ErrForeignURL = errors.New("the URL does not name a snapshot in this schedule's storage")

// Snapshots lists a plan's stored snapshots, newest first. For a local plan, it lists this node's directory.
// This installation's snapshots come before all others, regardless of their timestamps.
func (s *Scheduler) Snapshots(ctx context.Context, name string, p Plan) ([]Snapshot, error) {
	w, err := loadWriter(ctx, storage.Begin(s.config.Store))
	if err != nil {
		return nil, err
	}
	id, err := s.config.ClusterID(ctx)
	if err != nil {
		return nil, err
	}

	catalog, err := p.openCatalog()
	if err != nil {
		return nil, err
	}
	defer catalog.Close()

	ctx, cancel := context.WithTimeout(ctx, listTimeout)
	defer cancel()
	listing, err := catalog.ListFor(ctx, offsite.Query{ClusterID: id})
	if err != nil {
		return nil, err
	}

	current, _ := listing.SplitExpired()
	var ours, others []Snapshot
	for _, one := range p.describe(current, w.forPlan(id, name)) {
		if offsite.InstallationOf(one.Writer) == offsite.InstallationOf(w.ID) {
			ours = append(ours, one)
		} else {
			others = append(others, one)
		}
	}

	legacy := slices.DeleteFunc(listing.Legacy(ctx, catalog), func(o offsite.Snapshot) bool { return o.FilePrefix != p.FilePrefix })
	return slices.Concat(ours, others, p.describe(legacy, w.forPlan(id, name))), nil
}

func (p Plan) describe(objects []offsite.Snapshot, w offsite.Writer) []Snapshot {
	all := make([]Snapshot, len(objects))
	for i, o := range objects {
		all[i] = Snapshot{
			URL:       o.URL,
			Created:   o.Created,
			Size:      o.Size,
			ClusterID: o.ClusterID,
			Writer:    o.WriterID,
			Own:       w.Owns(o) && o.FilePrefix == p.FilePrefix && !o.Deleted(),
		}
	}
	return all
}

// OpenSnapshot opens a snapshot by the URL that the status and Snapshots show. Any other URL is ErrForeignURL.
// If the content does not match its receipt, the stream ends with an error.
func (p Plan) OpenSnapshot(ctx context.Context, url string) (io.ReadCloser, error) {
	catalog, err := p.openCatalog()
	if err != nil {
		return nil, err
	}

	found, err := catalog.Find(ctx, url)
	isMissingFile := p.S3 == nil && errors.Is(err, bucket.ErrNotFound)
	if errors.Is(err, offsite.ErrNoMatch) || isMissingFile {
		err = ErrForeignURL
	}
	if err != nil {
		catalog.Close()
		return nil, err
	}

	r, w := io.Pipe()
	go func() { // exits at its next write after r is closed
		defer catalog.Close()
		w.CloseWithError(catalog.Download(ctx, found, w, nil))
	}()
	return r, nil
}
