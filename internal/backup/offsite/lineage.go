package offsite

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"time"

	"github.com/strongroom/strongroom/internal/storage/bucket"
)

// Lineage has the newest snapshot of each installation of one cluster, newest first. [Lineage.Judge] needs nothing else from the bucket.
type Lineage []head

// head is the newest snapshot of an installation. Its Receipt is nil if it is unreadable, or cannot affect the verdict.
type head struct {
	Snapshot
	lastStored time.Time // of any of the installation's snapshots, by the bucket's clock

	// legacy is the last snapshot from an earlier release's writer, if later writers followed.
	// Their receipts do not record what it superseded.
	legacy Snapshot
}

// Lineage reads the receipts that decide between the installations of w's cluster in l. If w is alone, it sends no request.
// It reuses the receipts in known. After an error the result still has every installation, but lacks receipts.
func (c *Catalog) Lineage(ctx context.Context, l Listing, w Writer, known Lineage) (Lineage, error) {
	snapshots := filter(l.withReceipts(), func(s Snapshot) bool { return s.ClusterID == w.ClusterID })
	for i, s := range snapshots {
		if at := slices.IndexFunc(known, func(h head) bool { return h.Key == s.Key }); at >= 0 {
			snapshots[i].Receipt = known[at].Receipt
		}
	}
	return c.readLineage(ctx, snapshots, InstallationOf(w.ID))
}

// contenders returns [Verdict.Contenders] for one or more snapshots of a cluster.
func (c *Catalog) contenders(ctx context.Context, snapshots []Snapshot) ([]Snapshot, error) {
	lineage, err := c.readLineage(ctx, snapshots, snapshots[0].Installation())
	if err != nil {
		return nil, err
	}
	return lineage.Judge(Self{}).Contenders, nil
}

// readLineage ignores deleted snapshots unless all are deleted. So deleting a copy's snapshots removes that copy.
// It reads no receipt if own is the only installation.
func (c *Catalog) readLineage(ctx context.Context, snapshots []Snapshot, own string) (Lineage, error) {
	installations := groupByInstallation(prefer(snapshots, isLive))

	var lineage Lineage
	for _, snapshots := range installations {
		last := slices.MaxFunc(snapshots, func(a, b Snapshot) int { return a.storedAt.Compare(b.storedAt) })
		lineage = append(lineage, head{Snapshot: snapshots[0], lastStored: last.storedAt})
	}
	slices.SortFunc(lineage, compareNewestFirst)
	if len(lineage) == 1 && lineage[0].Installation() == own {
		return lineage, nil
	}

	// An outlasted installation is obsolete. Its receipts matter only if all that outlast it are unchanged copies.
	for i, h := range lineage {
		newer := lineage[:i]
		if slices.ContainsFunc(newer, func(other head) bool { return other.outlasts(h) && !other.receipt().Unchanged }) {
			continue
		}

		err := c.readHead(ctx, &lineage[i], installations[h.Installation()])
		mayBeArchived := slices.ContainsFunc(newer, func(other head) bool { return other.outlasts(h) })
		if err != nil && !mayBeArchived {
			return lineage, err
		}
	}
	return lineage, nil
}

func compareNewestFirst(a, b head) int {
	return cmp.Or(b.Created.Compare(a.Created), cmp.Compare(b.WriterID, a.WriterID))
}

// readHead adds the receipts to h. snapshots are those of its installation, newest first.
func (c *Catalog) readHead(ctx context.Context, h *head, snapshots []Snapshot) (err error) {
	h.Snapshot, err = c.withReceipt(ctx, snapshots)
	if err != nil {
		return err
	}

	// An earlier release's writer ID has no suffix, so it equals the installation ID.
	newestLegacy := slices.IndexFunc(snapshots, func(s Snapshot) bool { return s.WriterID == s.Installation() })
	if newestLegacy > 0 { // at 0, it is h.Snapshot itself
		h.legacy, err = c.withReceipt(ctx, snapshots[newestLegacy:])
	}
	return err
}

// withReceipt returns the first snapshot with its receipt. If that is unreadable, it tries the writer's two earlier receipts.
func (c *Catalog) withReceipt(ctx context.Context, snapshots []Snapshot) (Snapshot, error) {
	s := snapshots[0]
	for i, earlier := range snapshots[:min(3, len(snapshots))] {
		if s.Receipt != nil || earlier.WriterID != s.WriterID {
			break
		}

		receipt, err := c.Receipt(ctx, earlier)
		isForbiddenVersion := earlier.Deleted() && errors.Is(err, bucket.ErrPermission)
		if errors.Is(err, ErrDamaged) || errors.Is(err, bucket.ErrNotFound) || isForbiddenVersion {
			continue
		}
		if err != nil {
			return s, err
		}

		if i > 0 { // it has the same ancestors, but says nothing about the later data
			receipt = &Receipt{Origin: receipt.Origin, Supersedes: receipt.Supersedes, Copy: receipt.Copy, Cloned: receipt.Cloned}
		}
		s.Receipt = receipt
	}
	return s, nil
}
