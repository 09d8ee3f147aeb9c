package lease

import (
	"context"
	"strconv"
	"time"

	"github.com/strongroom/strongroom/internal/storage"
)

// ExpireAndRetry expires l now, for a caller that will revoke it. The sweeper takes over after at most delay. A lease that has already
// expired keeps its schedule.
func (b *Book) ExpireAndRetry(tx *storage.Tx, l *Lease, delay time.Duration) error {
	now := time.Now()
	if l.Over(now) {
		return nil
	}

	l.expire(now)
	return b.put(tx, l, min(l.Due, now.Add(delay).Unix()))
}

// Requeue is like Expire, but clears the last error. Any error in the record then comes from a later attempt.
func (b *Book) Requeue(tx *storage.Tx, l *Lease) error {
	l.Error = ""
	if err := b.put(tx, l, l.Due); err != nil {
		return err
	}
	return b.Expire(tx, l)
}

// PrefixRequest is a request to revoke a prefix whose leases and tokens are not all queued yet.
type PrefixRequest struct {
	Version uint64    // of its record; 0 if there is none
	Time    time.Time // zero in an old record
}

// QueueRevocation records a PrefixRequest. It replaces an earlier one for the same prefix.
func (b *Book) QueueRevocation(tx *storage.Tx, prefix string) {
	tx.Put(b.prefixRequestKey(prefix), strconv.AppendInt(nil, time.Now().UnixNano(), 10))
}

func (b *Book) prefixRequestKey(prefix string) string { return laterPrefix + b.ns + "/" + prefix }

// PrefixRequest returns what QueueRevocation has recorded for prefix.
func (b *Book) PrefixRequest(ctx context.Context, store storage.Reader, prefix string) (PrefixRequest, error) {
	e, err := store.Get(ctx, b.prefixRequestKey(prefix))
	p := PrefixRequest{Version: e.Version}
	if nanos, err := strconv.ParseInt(string(e.Value), 10, 64); err == nil {
		p.Time = time.Unix(0, nanos)
	}
	return p, err
}

// WrittenSince reports whether the lease or token id was written with or after the record of p.
func (b *Book) WrittenSince(ctx context.Context, store storage.Store, id string, p PrefixRequest) (bool, error) {
	if p.Time.IsZero() {
		return false, nil
	}
	version, err := store.Version(ctx, b.idKey(id))
	return version >= p.Version, err
}
