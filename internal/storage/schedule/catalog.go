package schedule

import (
	"context"
	"errors"
	"io"
	"slices"
	"time"
)

// Snapshot is a stored snapshot that counts.
type Snapshot struct {
	URL       string
	Created   time.Time
	Size      int64
	ClusterID string // "" if the name of a local file is all that is known
	Writer    string // "" for a local file
	Own       bool   // the plan's retention applies to it
}

// ErrForeignURL means that a URL does not name a snapshot in a plan's directory, or under its bucket and prefix.
var ErrForeignURL = errors.New("the URL does not name a snapshot in this schedule's storage")

// Snapshots lists the snapshots in the storage of the plan called name, newest first. Of a local plan, it lists this node's directory.
func (s *Scheduler) Snapshots(ctx context.Context, name string, p Plan) (all []Snapshot, err error) {
	if p.S3 != nil {
		return s.listObjects(ctx, name, p)
	}
	all, err = p.listFiles()
	for i := range all {
		all[i].ClusterID = clusterIDOfFile(all[i].URL)
	}
	slices.SortStableFunc(all, func(a, b Snapshot) int { return b.Created.Compare(a.Created) })
	return all, err
}

// OpenSnapshot opens a snapshot in the plan's storage by its URL, as the status and Snapshots show it. For any other URL
// the error is ErrForeignURL. The caller must check what it reads.
func (p Plan) OpenSnapshot(ctx context.Context, url string) (io.ReadCloser, error) {
	if p.S3 == nil {
		return p.openFile(url)
	}
	return p.openObject(ctx, url)
}
