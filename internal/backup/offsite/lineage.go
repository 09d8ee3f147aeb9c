package offsite

import (
	"cmp"
	"context"
	"errors"
	"slices"

	"github.com/strongroom/strongroom/internal/storage/bucket"
)

// Lineage has the snapshots of one cluster that may have changes of their own, newest first. It is all that the rule needs.
type Lineage []head

// head is the newest snapshot of an installation, or one that a clone uploaded at the same time.
// Its Receipt is nil if it is unreadable, or cannot affect the verdict.
type head struct {
	Snapshot
	newest Snapshot // of the installation
}

// Lineage returns the markers of w's cluster in l, and its other installations' snapshots. It reads the receipts that w has not
// found obsolete before, unless they are in known. After an error the result only lacks receipts.
func (c *Catalog) Lineage(ctx context.Context, l Listing, w Writer, known Lineage) (Lineage, error) {
	snapshots := filter(slices.Concat(l.withReceipts(), l.markers), func(s Snapshot) bool {
		return s.ClusterID == w.ClusterID && s.Installation() != InstallationOf(w.ID)
	})
	for i, s := range snapshots {
		if at := slices.IndexFunc(known, func(h head) bool { return h.Key == s.Key }); at >= 0 {
			snapshots[i] = known[at].Snapshot
		}
	}

	return c.readLineage(ctx, snapshots, func(h head) bool { return !w.Names(h.newest) })
}

// HasForkOf reports whether another cluster has used w's ID too, and has taken a new one.
func (l Lineage) HasForkOf(w Writer) bool {
	return slices.ContainsFunc(l, func(h head) bool { return h.Receipt != nil && h.Receipt.ForkedFrom == w.ID })
}

// HasNews reports whether l has a snapshot that known does not name.
func (l Lineage) HasNews(known Obsolete) bool {
	return slices.ContainsFunc(l, func(h head) bool { return !known.Names(h.newest) })
}

// UsesBranch reports whether the node with that branch has uploaded one of the snapshots.
func (l Lineage) UsesBranch(snapshots []Snapshot, branch string) bool {
	return slices.ContainsFunc(l, func(h head) bool {
		isListed := slices.ContainsFunc(snapshots, func(s Snapshot) bool { return s.Key == h.Key })
		return isListed && h.Receipt != nil && h.Receipt.Branch == branch
	})
}

// contenders returns [Lineage.Contenders] for one or more snapshots of a cluster, which are sorted newest first.
// It ignores deleted snapshots unless all are deleted. So deleting a copy's snapshots discards that copy.
func (c *Catalog) contenders(ctx context.Context, snapshots []Snapshot) (contenders []Snapshot, err error) {
	snapshots = prefer(snapshots, isLive)

	// Providers charge for each request, and the newest receipt usually names all the others.
	isNewest := func(h head) bool { return h.Installation() == snapshots[0].Installation() }
	for _, wants := range []func(head) bool{isNewest, func(head) bool { return true }} {
		var lineage Lineage
		lineage, err = c.readLineage(ctx, snapshots, wants)
		contenders = lineage.Contenders()
		if len(contenders) == 1 {
			break
		}
	}

	if len(contenders) == 1 && contenders[0].Receipt != nil {
		return contenders, nil // an obsolete snapshot may be archived
	}
	return contenders, err
}

// readLineage reads the receipts of the installations that wants selects.
func (c *Catalog) readLineage(ctx context.Context, snapshots []Snapshot, wants func(head) bool) (lineage Lineage, err error) {
	for _, installation := range groupByInstallation(snapshots) {
		newest := head{installation[0], installation[0]}
		if wants(newest) {
			err = cmp.Or(c.readHead(ctx, &newest), err)
		}
		lineage = append(lineage, newest)

		for _, s := range newest.missed(installation[1:]) {
			concurrent := head{s, installation[0]}
			err = cmp.Or(c.readHead(ctx, &concurrent), err)
			lineage = append(lineage, concurrent)
		}
	}

	slices.SortFunc(lineage, func(a, b head) int { return cmp.Or(b.Created.Compare(a.Created), cmp.Compare(b.Key, a.Key)) })
	return lineage, err
}

// missed returns the snapshots that have the writer of h, but may have been stored without that writer's knowledge.
func (h head) missed(earlier []Snapshot) []Snapshot {
	if h.Receipt == nil || len(h.Receipt.Changes) == 0 {
		return nil
	}

	earlier = filter(earlier, func(s Snapshot) bool { return s.WriterID == h.WriterID && s.schedule == h.schedule })
	uses := map[uint64]int{}
	for _, s := range earlier {
		uses[s.Index]++
	}

	return filter(earlier, func(s Snapshot) bool {
		isRecorded := slices.ContainsFunc(h.Receipt.Uploads, func(r [2]uint64) bool { return r[0] <= s.Index && s.Index <= r[1] })
		return !isRecorded || uses[s.Index] > 1
	})
}

// readHead adds the receipt to h. One that will stay unreadable is no error: it only proves nothing.
func (c *Catalog) readHead(ctx context.Context, h *head) (err error) {
	if h.Receipt != nil {
		return nil
	}
	if h.Move != nil {
		return c.readMarker(ctx, &h.Snapshot)
	}

	h.Receipt, err = c.Receipt(ctx, h.Snapshot)
	isForbiddenVersion := h.Deleted() && errors.Is(err, bucket.ErrPermission)
	if errors.Is(err, ErrDamaged) || errors.Is(err, bucket.ErrNotFound) || isForbiddenVersion {
		return nil
	}
	return err
}
