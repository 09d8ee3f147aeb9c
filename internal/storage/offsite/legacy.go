package offsite

import (
	"context"
	"regexp"
	"slices"
	"time"

	"github.com/strongroom/strongroom/internal/storage/snapshot"
)

var legacyName = regexp.MustCompile(`^(.*)-(\d{8}T\d{6}\.\d{3}Z)\.snap$`)

// Legacy returns the snapshots in l that earlier releases wrote to the directory c, newest first. They have no receipt or writer ID.
// It reads the cluster ID from each file, and leaves it empty if the file is unreadable.
func (l Listing) Legacy(ctx context.Context, c *Catalog) (files []Snapshot) {
	for _, s := range l.Foreign {
		m := legacyName.FindStringSubmatch(s.Key)
		if m == nil || c.bucket != nil {
			continue
		}
		created, err := time.Parse(timeLayout, m[2])
		if err != nil {
			continue
		}
		s.FilePrefix, s.Created = m[1], created
		if r, _, err := c.store.Open(ctx, s.Key, ""); err == nil {
			meta, _, _ := snapshot.State(r)
			s.ClusterID = meta.ClusterID
			r.Close()
		}
		files = append(files, s)
	}
	slices.SortFunc(files, func(a, b Snapshot) int { return b.Created.Compare(a.Created) })
	return files
}
