package offsite

import (
	"context"
	"errors"
	"iter"
	"slices"
	"strings"
	"time"

	"github.com/strongroom/strongroom/internal/storage/bucket"
)

const (
	// maxOldVersions is how many old deleted objects a listing reads before it skips the rest.
	// With their delete markers they fit in one page, so a short history is read whole with one request.
	maxOldVersions = 400

	// maxClockSkew bounds the difference between two writers' clocks. S3 refuses a request whose time is off by over 15 minutes.
	maxClockSkew = 30 * time.Minute
)

// ListWithDeleted is like List, but includes the snapshots that a versioned bucket keeps behind delete markers.
// If there are too many of those, it returns only the live snapshots, provided that there are any.
func (c *Catalog) ListWithDeleted(ctx context.Context) (Listing, error) {
	return c.listWithDeletedSince(ctx, func(Listing) time.Time { return time.Time{} })
}

// ListFor is like ListWithDeleted, but may omit deleted snapshots that are too old for q to select.
// A versioned bucket keeps all that retention ever deleted, which can take hundreds of requests to list.
func (c *Catalog) ListFor(ctx context.Context, q Query) (Listing, error) {
	return c.listWithDeletedSince(ctx, q.deletedCutoff)
}

// deletedCutoff returns the time before which no deleted snapshot can take precedence over the live ones.
// It is zero if the live snapshots do not decide.
func (q Query) deletedCutoff(live Listing) time.Time {
	if !q.At.IsZero() {
		return time.Time{} // retention may have deleted the best match, and all that shows which installations ran then
	}

	newest := slices.IndexFunc(live.Snapshots, q.matches)
	if newest < 0 {
		return time.Time{}
	}
	return live.Snapshots[newest].Created.Add(-maxClockSkew)
}

func (c *Catalog) listWithDeletedSince(ctx context.Context, cutoff func(live Listing) time.Time) (Listing, error) {
	// Live objects go first, so that a concurrently deleted object is in at least one listing.
	objects, err := c.appendObjects(nil, c.store.List(ctx, c.prefix))
	if err != nil {
		return Listing{}, err
	}

	live := c.buildListing(objects)
	if c.bucket == nil {
		return live, nil
	}

	objects, err = c.appendObjects(objects, c.deletedSince(ctx, cutoff(live)))
	if errors.Is(err, errTooManyObjects) && len(live.Snapshots) > 0 {
		return live, nil
	}
	if err != nil {
		return Listing{}, err
	}
	return c.buildListing(objects), nil
}

// deletedSince yields the deleted objects of all snapshots taken since cutoff, and some older ones.
// Keys sort by file prefix and then by time, so it skips ahead once for each file prefix with a long history.
func (c *Catalog) deletedSince(ctx context.Context, cutoff time.Time) iter.Seq2[bucket.Object, error] {
	return func(yield func(bucket.Object, error) bool) {
		marker := ""
	restart:
		for {
			old := 0
			for object, err := range c.bucket.ListDeletedAfter(ctx, c.prefix, marker) {
				if !yield(object, err) {
					return
				}

				s, ok := parseKey(strings.TrimSuffix(object.Key, receiptSuffix))
				if !ok || !s.Created.Before(cutoff) {
					continue
				}
				old++

				// The marker only advances, so the listing ends even if the store ignores it.
				next := c.prefix + s.FilePrefix + "-" + cutoff.UTC().Format(timeLayout)
				if old >= maxOldVersions && next > marker {
					marker = next
					continue restart
				}
			}
			return
		}
	}
}
