package offsite

import (
	"context"
	"regexp"
	"slices"
	"time"

	"github.com/strongroom/strongroom/internal/storage/snapshot"
)

var legacyName = regexp.MustCompile(`^(.*)-(\d{8}T\d{6}\.\d{3}Z)\.snap$`)

// Legacy returns the snapshots in l that were written to the directory c before receipts existed, newest first. They have no writer ID.
// It reads the cluster ID from each file, and leaves it empty if the file is unreadable.
func (l Listing) Legacy(ctx context.Context, c *Catalog) []Snapshot {
	if c.bucket != nil {
		return nil
	}
	return c.describeForeign(ctx, filter(l.Foreign, isLegacy))
}

func isLegacy(s Snapshot) bool {
	_, _, ok := parseLegacyKey(s.Key)
	return ok
}

func parseLegacyKey(key string) (filePrefix string, created time.Time, ok bool) {
	m := legacyName.FindStringSubmatch(key)
	if m == nil {
		return "", time.Time{}, false
	}

	created, err := time.Parse(timeLayout, m[2])
	return m[1], created, err == nil
}

// describeForeign fills in what is known about snapshots with foreign names, and returns them newest first.
// It reads a directory's files, but no objects, because providers charge for each request.
func (c *Catalog) describeForeign(ctx context.Context, foreign []Snapshot) []Snapshot {
	var described []Snapshot
	for _, s := range foreign {
		s.Created = s.storedAt
		if c.bucket == nil {
			meta := c.readMeta(ctx, s.Key)
			s.Created = meta.Created
			s.ClusterID = meta.ClusterID
			s.Index = meta.Index
		}

		if filePrefix, created, ok := parseLegacyKey(s.Key); ok {
			s.FilePrefix, s.Created = filePrefix, created
		}
		described = append(described, s)
	}

	slices.SortFunc(described, func(a, b Snapshot) int { return b.Created.Compare(a.Created) })
	return described
}

// readMeta returns the zero value if the snapshot is unreadable.
func (c *Catalog) readMeta(ctx context.Context, key string) snapshot.Meta {
	r, _, err := c.store.Open(ctx, key, "")
	if err != nil {
		return snapshot.Meta{}
	}
	defer r.Close()

	meta, _, _ := snapshot.State(r)
	return meta
}
