// Package offsite is the catalog of the snapshots in a bucket: it uploads, lists, selects, downloads and deletes them.
//
// A snapshot is valid once it has a receipt, which is written only after the snapshot was read back and checked.
// docs/format/bucket.md specifies names and receipts, and ADR 33 gives the reasons.
package offsite

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"path"
	"slices"
	"strings"

	"github.com/strongroom/strongroom/internal/storage/bucket"
)

// maxEntries bounds the time and memory of a listing.
const maxEntries = 500_000

// Catalog is the snapshots directly below one prefix. It is safe for concurrent use.
type Catalog struct {
	bucket *bucket.Bucket
}

// Open returns the catalog at the prefix of c. It sends no request.
// A prefix that ends in ".snap" is the key of one snapshot, which Select returns.
func Open(c bucket.Config) (*Catalog, error) {
	b, err := bucket.Open(c)
	if err != nil {
		return nil, err
	}
	return &Catalog{b}, nil
}

// Close closes idle connections.
func (c *Catalog) Close() { c.bucket.Close() }

// URL returns s3://BUCKET/PREFIX/.
func (c *Catalog) URL() string { return c.bucket.URL(c.bucket.Prefix()) }

// exactKey returns the prefix as a key, if it names one snapshot.
func (c *Catalog) exactKey() (string, bool) {
	key := strings.TrimSuffix(c.bucket.Prefix(), "/")
	return key, strings.HasSuffix(key, snapshotSuffix)
}

// Probe checks that snapshots can be stored here. See [bucket.Bucket.Probe].
func (c *Catalog) Probe(ctx context.Context) (warnings []string, err error) {
	if _, exact := c.exactKey(); exact {
		return nil, errors.New(`the prefix must not end in ".snap", because a URL with that ending refers to a single snapshot`)
	}
	return c.bucket.Probe(ctx)
}

// Listing is what a prefix contains. Each list has the newest first.
type Listing struct {
	Snapshots  []Snapshot // with a receipt; only these are valid
	Unverified []Snapshot // without a receipt: in flight, interrupted or partly deleted
	Lost       []Snapshot // receipts whose snapshot is missing

	foreign     string // the key of a .snap object with a foreign name, if there is one
	directories bool   // whether the prefix has subdirectories
}

// Own returns the valid snapshots that w owns, newest first.
func (l Listing) Own(w Writer) []Snapshot {
	return filter(l.Snapshots, w.Owns)
}

func filter(snapshots []Snapshot, keep func(Snapshot) bool) []Snapshot {
	return slices.DeleteFunc(slices.Clone(snapshots), func(s Snapshot) bool { return !keep(s) })
}

// List returns the snapshots directly below the prefix, of all clusters and writers. It reads no object.
func (c *Catalog) List(ctx context.Context) (Listing, error) {
	var l Listing
	prefix, entries := c.bucket.Prefix(), 0
	if key, exact := c.exactKey(); exact {
		prefix = key
	}
	objects, receipts := map[string]Snapshot{}, map[string]Snapshot{}
	for object, err := range c.bucket.List(ctx, prefix) {
		if err != nil {
			return Listing{}, err
		}
		if entries++; entries > maxEntries {
			return Listing{}, errTooLarge(c.URL())
		}
		key, isReceipt := strings.CutSuffix(object.Key, receiptSuffix)
		s, ours := parseKey(key)
		s.URL, s.stored = c.bucket.URL(key), object.Modified
		switch {
		case ours && isReceipt:
			receipts[key] = s
		case ours:
			s.Size = object.Size
			objects[key] = s
		case strings.HasSuffix(object.Key, snapshotSuffix):
			l.foreign = object.Key
		case strings.HasSuffix(object.Key, "/") && object.Key != prefix:
			l.directories = true
		}
	}
	for key, s := range objects {
		if _, ok := receipts[key]; ok {
			l.Snapshots = append(l.Snapshots, s)
		} else {
			l.Unverified = append(l.Unverified, s)
		}
		delete(receipts, key)
	}
	l.Snapshots, l.Unverified, l.Lost = newestFirst(l.Snapshots), newestFirst(l.Unverified), newestFirst(slices.Collect(maps.Values(receipts)))
	return l, nil
}

func errTooLarge(url string) error {
	return fmt.Errorf("%s has more than %d objects; use a prefix that contains only snapshots", url, maxEntries)
}

// newestFirst sorts by time. Then it reorders each writer's snapshots among their own positions, in case its clock was set back.
func newestFirst(snapshots []Snapshot) []Snapshot {
	slices.SortFunc(snapshots, func(a, b Snapshot) int { return cmp.Or(b.Created.Compare(a.Created), cmp.Compare(b.Key, a.Key)) })
	writers := groupByWriter(snapshots)
	for i, s := range snapshots {
		snapshots[i], writers[s.WriterID] = writers[s.WriterID][0], writers[s.WriterID][1:]
	}
	return snapshots
}

// groupByWriter returns the snapshots of each writer ID, newest first.
func groupByWriter(snapshots []Snapshot) map[string][]Snapshot {
	writers := map[string][]Snapshot{}
	for _, s := range snapshots {
		writers[s.WriterID] = append(writers[s.WriterID], s)
	}
	for _, own := range writers {
		slices.SortFunc(own, func(a, b Snapshot) int { return compareWithinWriter(b, a) })
	}
	return writers
}

// Below returns the URLs of up to five deeper prefixes that contain snapshots, for a user whose prefix is too short.
func (c *Catalog) Below(ctx context.Context) ([]string, error) {
	var found []string
	entries := 0
	for object, err := range c.bucket.Walk(ctx, c.bucket.Prefix()) {
		if entries++; entries > maxEntries {
			err = errTooLarge(c.URL())
		}
		if len(found) == 5 || err != nil && len(found) > 0 {
			break
		}
		if err != nil {
			return nil, err
		}
		directory, name := path.Split(strings.TrimSuffix(object.Key, receiptSuffix))
		if url := c.bucket.URL(directory); strings.HasSuffix(name, snapshotSuffix) && url != c.URL() && !slices.Contains(found, url) {
			found = append(found, url)
		}
	}
	return found, nil
}
