// Package offsite is the catalog of the snapshots in a bucket or a directory: it uploads, lists, selects, downloads and deletes them.
//
// A snapshot is valid once it has a receipt, which is written only after the snapshot was read back and checked.
// docs/format/bucket.md specifies names and receipts, and ADR 33 gives the reasons.
package offsite

import (
	"context"
	"errors"
	"path/filepath"
	"strings"

	"github.com/strongroom/strongroom/internal/storage/bucket"
)

// Catalog manages the snapshots directly below one bucket prefix, or in one directory. It is safe for concurrent use.
type Catalog struct {
	store  store
	bucket *bucket.Bucket // for object versions and multipart uploads; nil for a directory
	prefix string         // key prefix
	exact  bool           // prefix is the key of one snapshot
	limit  int            // maximum entries in a listing
}

// Open returns the catalog at the prefix of c. It sends no request.
// A prefix that ends in ".snap" is the key of one snapshot, which Select returns.
func Open(c bucket.Config) (*Catalog, error) {
	b, err := bucket.Open(c)
	if err != nil {
		return nil, err
	}

	catalog := &Catalog{store: bucketStore{b}, bucket: b, prefix: b.Prefix(), limit: maxEntries}
	if key := strings.TrimSuffix(b.Prefix(), "/"); strings.HasSuffix(key, snapshotSuffix) {
		catalog.prefix = key
		catalog.exact = true
	}
	return catalog, nil
}

// OpenDirectory returns the catalog in a directory. The first upload creates the directory.
func OpenDirectory(path string) *Catalog {
	return &Catalog{store: directory(filepath.Clean(path)), limit: maxEntries}
}

func (c *Catalog) Close() {
	if c.bucket != nil {
		c.bucket.Close()
	}
}

// URL returns s3://BUCKET/PREFIX/ or file://DIRECTORY/.
func (c *Catalog) URL() string { return c.store.URL(c.prefix) }

// Address is [bucket.Config.Address]. The catalog must be in a bucket.
func (c *Catalog) Address() string { return c.bucket.Address() }

// Probe checks that snapshots can be stored in the catalog, which must be in a bucket. See [bucket.Bucket.Probe].
func (c *Catalog) Probe(ctx context.Context) (warnings []string, err error) {
	if c.exact {
		return nil, errors.New(`the prefix must not end in ".snap", because a URL with that ending refers to a single snapshot`)
	}
	return c.bucket.Probe(ctx)
}
