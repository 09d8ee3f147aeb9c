package offsite

import (
	"cmp"
	"context"
	"iter"
	"maps"
	"path"
	"slices"
	"strings"

	"github.com/strongroom/strongroom/internal/storage/bucket"
)

// maxEntries bounds the time and memory of a listing.
const maxEntries = 500_000

// Listing is the content of a prefix. Its lists are sorted newest first.
type Listing struct {
	Snapshots  []Snapshot // with a receipt; only these are valid
	Unverified []Snapshot // without a receipt: in flight, interrupted or partly deleted
	Lost       []Snapshot // receipts whose snapshot is missing
	Foreign    []Snapshot // .snap objects with other names, in no order

	hasSubdirectories bool
	markers           []Snapshot
}

// Own returns the valid snapshots that w owns and has not deleted, newest first.
func (l Listing) Own(w Writer) []Snapshot {
	return filter(l.Snapshots, func(s Snapshot) bool { return w.Owns(s) && !s.Deleted() })
}

// Uploads returns all that writers have stored, valid or not.
func (l Listing) Uploads() []Snapshot { return slices.Concat(l.Snapshots, l.Unverified, l.Lost) }

// SplitExpired separates the valid snapshots that retention may have deleted on purpose.
// Those are behind a delete marker, while a newer snapshot of the same writer and schedule is not.
func (l Listing) SplitExpired() (current, expired []Snapshot) {
	hasNewerLive := map[[2]string]bool{}
	for _, s := range l.Snapshots {
		owner := [2]string{s.WriterID, s.schedule}
		if s.Deleted() && hasNewerLive[owner] {
			expired = append(expired, s)
		} else {
			current = append(current, s)
			hasNewerLive[owner] = isLive(s)
		}
	}
	return current, expired
}

// withReceipts returns the snapshots that have a receipt, including the lost ones, newest first.
func (l Listing) withReceipts() []Snapshot { return newestFirst(slices.Concat(l.Snapshots, l.Lost)) }

func filter(snapshots []Snapshot, keep func(Snapshot) bool) []Snapshot {
	return slices.DeleteFunc(slices.Clone(snapshots), func(s Snapshot) bool { return !keep(s) })
}

// prefer is like filter, but returns all snapshots if none would remain.
func prefer(snapshots []Snapshot, keep func(Snapshot) bool) []Snapshot {
	if kept := filter(snapshots, keep); len(kept) > 0 {
		return kept
	}
	return snapshots
}

func isLive(s Snapshot) bool { return !s.Deleted() }

// List returns the snapshots directly below the prefix, of all clusters and writers. It reads no object.
func (c *Catalog) List(ctx context.Context) (Listing, error) {
	objects, err := c.appendObjects(nil, c.store.List(ctx, c.prefix))
	if err != nil {
		return Listing{}, err
	}
	return c.buildListing(objects), nil
}

// appendObjects appends the entries of a listing, and fails if the total exceeds the catalog's limit.
func (c *Catalog) appendObjects(objects []bucket.Object, listing iter.Seq2[bucket.Object, error]) ([]bucket.Object, error) {
	for object, err := range listing {
		if err != nil {
			return nil, err
		}
		if len(objects) >= c.limit {
			return nil, tooManyObjectsError(c.URL(), c.limit)
		}
		objects = append(objects, object)
	}
	return objects, nil
}

// buildListing matches snapshots with their receipts. If a key appears again, the last entry applies.
func (c *Catalog) buildListing(entries []bucket.Object) (l Listing) {
	objects, receipts := map[string]Snapshot{}, map[string]Snapshot{}
	for _, object := range entries {
		key, isReceipt := strings.CutSuffix(object.Key, receiptSuffix)
		s, ours := parseKey(key)
		s.URL = c.store.URL(key)
		s.storedAt = object.Modified
		m, isMarker := parseMarker(object.Key)

		switch {
		case isMarker && object.Version == "": // a deleted marker was cleared
			m.URL = c.store.URL(m.Key)
			l.markers = append(l.markers, m)
		case ours && isReceipt:
			s.receiptVersion = object.Version
			receipts[key] = s
		case strings.HasSuffix(object.Key, snapshotSuffix):
			s.Size, s.version = object.Size, object.Version
			objects[key] = s
		case strings.HasSuffix(object.Key, "/") && object.Key != c.prefix:
			l.hasSubdirectories = true
		}
	}

	for key, s := range objects {
		if receipt, ok := receipts[key]; ok {
			s.receiptVersion = receipt.receiptVersion
			l.Snapshots = append(l.Snapshots, s)
		} else if !s.hasForeignName() {
			l.Unverified = append(l.Unverified, s)
		} else {
			l.Foreign = append(l.Foreign, s)
		}
		delete(receipts, key)
	}

	// A receipt behind a delete marker does not imply a loss: a lifecycle rule may remove the snapshot's version first.
	lost := filter(slices.Collect(maps.Values(receipts)), isLive)
	l.Snapshots = newestFirst(l.Snapshots)
	l.Unverified = newestFirst(l.Unverified)
	l.Lost = newestFirst(lost)
	return l
}

// concat yields the entries of several listings of url, and fails beyond limit entries.
func concat(url string, limit int, listings ...iter.Seq2[bucket.Object, error]) iter.Seq2[bucket.Object, error] {
	return func(yield func(bucket.Object, error) bool) {
		entries := 0
		for _, listing := range listings {
			for object, err := range listing {
				entries++
				if entries > limit {
					err = tooManyObjectsError(url, limit)
				}
				if err != nil {
					yield(object, err)
					return
				}
				if !yield(object, nil) {
					return
				}
			}
		}
	}
}

// newestFirst sorts by time. Clocks can be wrong, so it then reorders each installation's snapshots among themselves by index.
func newestFirst(snapshots []Snapshot) []Snapshot {
	slices.SortFunc(snapshots, func(a, b Snapshot) int { return cmp.Or(b.Created.Compare(a.Created), cmp.Compare(b.Key, a.Key)) })

	// Each installation keeps its positions in the list, and fills them in index order.
	groups := groupByInstallation(snapshots)
	for i, s := range snapshots {
		id := s.Installation()
		snapshots[i] = groups[id][0]
		groups[id] = groups[id][1:]
	}
	return snapshots
}

// groupByInstallation returns the snapshots of each installation, newest first.
func groupByInstallation(snapshots []Snapshot) map[string][]Snapshot {
	groups := map[string][]Snapshot{}
	for _, s := range snapshots {
		groups[s.Installation()] = append(groups[s.Installation()], s)
	}
	for _, group := range groups {
		slices.SortFunc(group, func(a, b Snapshot) int { return compareIndex(b, a) })
	}
	return groups
}

// deeperPrefixes returns the URLs of up to five deeper prefixes that contain snapshots, for a user whose prefix is too short.
func (c *Catalog) deeperPrefixes(ctx context.Context) ([]string, error) {
	var found []string
	for object, err := range concat(c.URL(), c.limit, c.bucket.Walk(ctx, c.prefix), c.bucket.WalkDeleted(ctx, c.prefix)) {
		if err != nil {
			if len(found) > 0 {
				break // some prefixes are enough for a hint
			}
			return nil, err
		}
		if len(found) == 5 {
			break
		}

		directory, name := path.Split(strings.TrimSuffix(object.Key, receiptSuffix))
		url := c.bucket.URL(directory)
		isDeeperSnapshot := strings.HasSuffix(name, snapshotSuffix) && url != c.URL()
		if isDeeperSnapshot && !slices.Contains(found, url) {
			found = append(found, url)
		}
	}
	return found, nil
}
