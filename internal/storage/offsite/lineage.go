package offsite

import (
	"context"
	"errors"
	"slices"
	"time"

	"github.com/strongroom/strongroom/internal/storage/bucket"
)

// abandonedAfter is how long a writer must outlast another before that one no longer makes a selection ambiguous.
// Nothing deletes the snapshots of a drill, so without a limit one drill would block every later restore.
const abandonedAfter = 7 * 24 * time.Hour

// history is what the bucket shows of one writer.
type history struct {
	newest Snapshot
	origin Origin    // zero if the writer was never restored, or its receipts are unreadable
	start  time.Time // its restore, or else its oldest remaining snapshot
}

// readHistory reads one receipt of a writer, whose snapshots are sorted newest first. It tries three.
func (c *Catalog) readHistory(ctx context.Context, own []Snapshot) (history, error) {
	h := history{newest: own[0], start: own[len(own)-1].Created}
	for _, s := range own[:min(3, len(own))] {
		receipt, err := c.Receipt(ctx, s)
		if errors.Is(err, ErrDamaged) || errors.Is(err, bucket.ErrNotFound) {
			continue
		}
		if err == nil && receipt.Origin != nil {
			if h.origin = *receipt.Origin; !h.origin.Restored.IsZero() && h.origin.Restored.Before(h.start) {
				h.start = h.origin.Restored
			}
		}
		return h, err
	}
	return h, nil
}

// continues reports whether h was restored from the last snapshot of other, or a later state. This needs no clock.
func (h history) continues(other history) bool {
	return h.origin.Writer == other.newest.WriterID && h.origin.Index != 0 && h.origin.Index >= other.newest.Index
}

// overlaps reports whether both writers ran at the same time.
func (h history) overlaps(other history) bool {
	// A parent ran before its child's restore, even if retention has deleted the evidence.
	startedBefore := func(a, b history) bool {
		return b.origin.Writer == a.newest.WriterID || a.start.Before(b.newest.Created)
	}
	return startedBefore(h, other) && startedBefore(other, h)
}

// newestOfCluster returns the newest of candidates, which belong to one cluster, unless another writer ran at the same time.
// all also has the snapshots after the query's time. Both are sorted newest first.
func (c *Catalog) newestOfCluster(ctx context.Context, candidates, all []Snapshot) (Snapshot, error) {
	var heads []Snapshot // each writer's newest candidate
	for _, s := range candidates {
		if !slices.ContainsFunc(heads, func(head Snapshot) bool { return head.WriterID == s.WriterID }) {
			heads = append(heads, s)
		}
	}
	writers := groupByWriter(all)
	newest := heads[0]
	heads = filter(heads, func(s Snapshot) bool {
		return newest.Created.Sub(writers[s.WriterID][0].Created) < abandonedAfter || s.Key == newest.Key
	})
	if len(heads) == 1 {
		return newest, nil
	}
	histories := map[string]history{}
	for _, head := range heads {
		h, err := c.readHistory(ctx, writers[head.WriterID])
		if err != nil {
			return Snapshot{}, err
		}
		histories[head.WriterID] = h
	}
	current := filter(heads, func(s Snapshot) bool {
		return !slices.ContainsFunc(heads, func(other Snapshot) bool { return histories[other.WriterID].continues(histories[s.WriterID]) })
	})
	if len(current) == 0 {
		current = heads // receipts that form a cycle prove nothing
	}
	for _, other := range current[1:] {
		if histories[current[0].WriterID].overlaps(histories[other.WriterID]) {
			return Snapshot{}, refuse(ErrAmbiguous, "two copies of the cluster wrote to %s at the same time; specify the snapshot to use: %s or %s",
				c.URL(), describeHead(current[0], histories), describeHead(other, histories))
		}
	}
	return current[0], nil
}

func describeHead(s Snapshot, histories map[string]history) string {
	if restored := histories[s.WriterID].origin.Restored; !restored.IsZero() {
		return s.URL + " (from the cluster restored at " + restored.UTC().Format(time.RFC3339) + ")"
	}
	return s.URL + " (from the original cluster)"
}

// ActiveOriginal tells a restored cluster whether an older copy of it still writes to this prefix.
// It returns that copy's newest snapshot in l, if that was created after both the restore and since. Otherwise it returns nil.
// Copies that were restored later than w are ignored, so a drill never stops the cluster that it copied.
// It sends a request only for each other writer that has such a snapshot.
func (c *Catalog) ActiveOriginal(ctx context.Context, w Writer, l Listing, since time.Time) (*Snapshot, error) {
	if w.Origin == nil {
		return nil, nil
	}
	self := history{origin: *w.Origin}
	others := filter(l.Snapshots, func(s Snapshot) bool { return s.ClusterID == w.ClusterID && s.WriterID != w.ID })
	for _, own := range groupByWriter(others) {
		if !own[0].Created.After(w.Origin.Restored) || !own[0].Created.After(since) || self.continues(history{newest: own[0]}) {
			continue
		}
		h, err := c.readHistory(ctx, own)
		if err != nil {
			return nil, err
		}
		if h.newest.WriterID == w.Origin.Writer || h.origin.Writer != w.ID && h.origin.Restored.Before(w.Origin.Restored) {
			return &h.newest, nil
		}
	}
	return nil, nil
}
