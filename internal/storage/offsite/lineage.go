package offsite

import (
	"context"
	"errors"
	"maps"
	"slices"
	"time"

	"github.com/strongroom/strongroom/internal/storage/bucket"
)

// abandonedAfter is how long an installation must outlast another to supersede it.
// Nothing deletes the snapshots of a test copy, so without a limit a forgotten one would block every later restore.
const abandonedAfter = 7 * 24 * time.Hour

// installation is the snapshots of one installation of a cluster, newest first.
type installation []Snapshot

// outlasts reports whether i kept uploading for abandonedAfter after other stopped, by both the writers' clocks and the bucket's.
// A writer's clock can be wrong, and copying a bucket resets its timestamps. A directory has no timestamps, so there it is never true.
func (i installation) outlasts(other installation) bool {
	lastStored := func(i installation) time.Time {
		return slices.MaxFunc(i, func(a, b Snapshot) int { return a.stored.Compare(b.stored) }).stored
	}
	return i[0].Created.Sub(other[0].Created) >= abandonedAfter && lastStored(i).Sub(lastStored(other)) >= abandonedAfter
}

// supersedes reports whether s, whose receipt was read, makes the newest snapshot of another installation obsolete.
func (s Snapshot) supersedes(newest Snapshot) bool {
	if s.Receipt == nil || s.Installation() == newest.Installation() {
		return false
	}
	if index, ok := s.Receipt.Supersedes[newest.Installation()]; ok {
		return index >= newest.Index
	}
	// Earlier releases recorded only the time of a restore.
	origin := s.Receipt.Origin
	return origin != nil && origin.Index == 0 && newest.Created.Before(origin.Restored) && !newest.stored.After(s.stored)
}

// withReceipt returns the newest snapshot of i with its receipt. If that is unreadable, it tries the writer's two earlier receipts.
func (c *Catalog) withReceipt(ctx context.Context, i installation) (s Snapshot, err error) {
	s = i[0]
	for _, earlier := range i[:min(3, len(i))] {
		if s.Receipt != nil || earlier.WriterID != s.WriterID {
			break
		}
		s.Receipt, err = c.Receipt(ctx, earlier)
		unreadable := errors.Is(err, ErrDamaged) || errors.Is(err, bucket.ErrNotFound) || earlier.Deleted() && errors.Is(err, bucket.ErrPermission)
		if err != nil && !unreadable {
			return s, err
		}
	}
	return s, nil
}

// contenders returns the newest snapshot of each installation of one cluster that no other supersedes, newest first.
// A restore needs exactly one. If only one installation has uploaded recently, contenders sends no request. It ignores deleted
// snapshots unless all are deleted, so deleting a test copy's snapshots removes it, and a schedule need not list versions.
func (c *Catalog) contenders(ctx context.Context, snapshots []Snapshot) ([]Snapshot, error) {
	all := slices.Collect(maps.Values(groupByInstallation(prefer(snapshots, isLive))))
	recent := slices.DeleteFunc(slices.Clone(all), func(i []Snapshot) bool {
		return slices.ContainsFunc(all, func(other []Snapshot) bool { return installation(other).outlasts(i) })
	})
	if len(recent) == 1 {
		return recent[0][:1], nil
	}
	var heads, witnesses []Snapshot
	for _, i := range recent {
		head, err := c.withReceipt(ctx, i)
		if err != nil {
			return nil, err
		}
		heads, witnesses = append(heads, head), append(witnesses, head)
		// A writer of an earlier release has its installation's ID. Later writers' receipts do not record what it superseded.
		if first := slices.IndexFunc(i, func(s Snapshot) bool { return s.WriterID == s.Installation() }); first > 0 {
			witness, err := c.withReceipt(ctx, i[first:])
			if err != nil {
				return nil, err
			}
			witnesses = append(witnesses, witness)
		}
	}
	current := filter(heads, func(head Snapshot) bool {
		return !slices.ContainsFunc(witnesses, func(s Snapshot) bool { return s.supersedes(head) })
	})
	if len(current) == 0 {
		current = heads // receipts that form a cycle prove nothing
	}
	return newestFirst(current), nil
}

// otherInstallations returns the other installations of w's cluster, by ID.
func (l Listing) otherInstallations(w Writer) map[string]installation {
	others := map[string]installation{}
	for id, snapshots := range groupByInstallation(l.ofCluster(w.ClusterID)) {
		if id != InstallationOf(w.ID) {
			others[id] = snapshots
		}
	}
	return others
}

func (l Listing) ofCluster(id string) []Snapshot {
	return filter(l.withReceipts(), func(s Snapshot) bool { return s.ClusterID == id })
}

// LastIndexes returns the index of the newest snapshot of each other installation of w's cluster.
func (l Listing) LastIndexes(w Writer) map[string]uint64 {
	indexes := map[string]uint64{}
	for id, snapshots := range l.otherInstallations(w) {
		indexes[id] = snapshots[0].Index
	}
	return indexes
}

// Rival returns the URL of a snapshot that keeps a restore from choosing w's newest one in l; "" if there is none.
func (c *Catalog) Rival(ctx context.Context, w Writer, l Listing) (string, error) {
	contenders, err := c.contenders(ctx, l.ofCluster(w.ClusterID))
	for _, s := range contenders {
		if s.Installation() != InstallationOf(w.ID) {
			return s.URL, nil
		}
	}
	return "", err
}

// SupersededUpTo returns the highest index of w's installation that another one has declared obsolete, or 0.
func (c *Catalog) SupersededUpTo(ctx context.Context, w Writer, l Listing) (uint64, error) {
	own := installation(l.Own(w))
	var index uint64
	for _, other := range l.otherInstallations(w) {
		if len(own) > 0 && own.outlasts(other) {
			continue // a restore ignores it, and its receipt may be archived
		}

		newest, err := c.withReceipt(ctx, other)
		if err != nil {
			return 0, err
		}
		if newest.Receipt != nil {
			index = max(index, newest.Receipt.Supersedes[InstallationOf(w.ID)])
		}
	}
	return index, nil
}

// RunningOriginal detects a test copy. It returns the newest snapshot of the installation that w was restored from, or nil.
// That installation must not be a copy itself, must be past the index seen, and must still be in the restored snapshot's Raft term.
// A cluster that has since lost power or quorum is in a later term.
func (c *Catalog) RunningOriginal(ctx context.Context, w Writer, l Listing, term, seen uint64) (*Snapshot, error) {
	if w.Origin == nil || !w.Copy || term == 0 {
		return nil, nil
	}
	original := l.otherInstallations(w)[InstallationOf(w.Origin.Writer)]
	if original == nil || original[0].Index <= seen {
		return nil, nil
	}
	s, err := c.withReceipt(ctx, original[:1])
	if err != nil || s.Receipt == nil || s.Receipt.Copy || s.Receipt.Term != term {
		return nil, err
	}
	return &s, nil
}
