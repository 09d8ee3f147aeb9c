package offsite

import (
	"context"
	"errors"
	"slices"

	"github.com/strongroom/strongroom/internal/storage/bucket"
)

// Delete removes a snapshot. The receipt goes first, so that an interruption leaves no receipt without its snapshot.
// The caller checks [Writer.Owns]. In a locked bucket, the error matches [bucket.ErrPermission].
func (c *Catalog) Delete(ctx context.Context, s Snapshot) error {
	if err := c.store.Delete(ctx, s.Key+receiptSuffix); err != nil {
		return err
	}
	return c.store.Delete(ctx, s.Key)
}

// Clean removes the leftovers of w's failed uploads and deletions: snapshots without a receipt, receipts without a snapshot,
// and unfinished multipart uploads. It touches only what is older than w's newest valid snapshot in l,
// so it is safe while another node uploads. Usually it sends no request.
func (c *Catalog) Clean(ctx context.Context, w Writer, l Listing) error {
	own := l.Own(w)
	if len(own) == 0 {
		return nil
	}

	stale := func(s Snapshot) bool {
		return w.Owns(s) && !s.Deleted() && s.Created.Before(own[0].Created) && compareIndex(s, own[0]) < 0
	}
	for _, s := range filter(slices.Concat(l.Unverified, l.Lost), stale) {
		if err := c.Delete(ctx, s); err != nil {
			return err
		}
	}

	if c.bucket == nil || !slices.ContainsFunc(own, func(s Snapshot) bool { return s.Size > bucket.PartSize }) {
		return nil // providers charge for each listing, and small snapshots have no parts
	}
	err := c.bucket.AbortUploads(ctx, func(key string) bool {
		s, ok := parseKey(key)
		return ok && stale(s)
	})
	if errors.Is(err, bucket.ErrPermission) {
		return nil // this permission is optional, because a lifecycle rule can do the same
	}
	return err
}
