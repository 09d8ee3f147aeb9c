package lease

import (
	"context"
	"iter"
	"math"
	"strings"
	"time"

	"github.com/strongroom/strongroom/internal/engine/rotation"
	"github.com/strongroom/strongroom/internal/storage"
)

const (
	// MaxTries is the number of failed attempts after which a lease is listed as irrevocable. Retries continue.
	MaxTries = 6
	// Ellipsis ends a stored error that was truncated.
	Ellipsis = "…"
	maxError = 512 // bytes of an error that are stored
)

// Irrevocable reports whether revoking the lease has failed MaxTries times.
func (l *Lease) Irrevocable() bool { return l.Tries >= MaxTries }

// Expire expires l, and queues its revocation for now. A lease that is already due keeps its place in the queue.
func (b *Book) Expire(tx *storage.Tx, l *Lease) error {
	now := time.Now()
	if l.Due <= now.Unix() {
		return nil
	}

	l.expire(now)
	l.Retry = l.Due // RecordFailure needs the original schedule
	return b.put(tx, l, now.Unix())
}

// RecordFailure records a failed attempt to revoke l, and queues the next one.
// An attempt that Expire moved up is treated as in RequestFailed.
func (b *Book) RecordFailure(tx *storage.Tx, l *Lease, cause error) error {
	originalDue := l.Retry // 0 unless Expire moved this attempt up
	l.Retry = 0

	latest := int64(math.MaxInt64) // the next attempt is not postponed beyond this time
	if isEarly := originalDue > time.Now().Unix(); isEarly {
		latest = originalDue
	} else {
		l.Tries = min(l.Tries+1, MaxTries)
	}

	if l.Irrevocable() {
		tx.Put(b.stuckKey(l.ID), nil)
	}

	backoffEnd := l.expireWithError(cause)
	return b.put(tx, l, min(latest, backoffEnd))
}

// RequestFailed records that a client's request to revoke l has failed. That neither advances the backoff nor postpones the next attempt.
func (b *Book) RequestFailed(tx *storage.Tx, l *Lease, cause error) error {
	backoffEnd := l.expireWithError(cause)
	return b.put(tx, l, min(l.Due, backoffEnd))
}

// expireWithError expires l, stores the error, and returns the time at which its backoff ends.
func (l *Lease) expireWithError(cause error) int64 {
	now := time.Now()
	l.expire(now)

	l.Error = cause.Error()
	if len(l.Error) > maxError {
		l.Error = strings.ToValidUTF8(l.Error[:maxError-len(Ellipsis)], "") + Ellipsis
	}

	return now.Add(rotation.Backoff(l.Tries)).Unix()
}

func (b *Book) Irrevocables(ctx context.Context, tx *storage.Tx) iter.Seq2[string, error] {
	return trimmed(tx.Keys(ctx, b.stuckKey(""), ""), b.stuckKey(""))
}

// AllIrrevocable yields the IDs of the irrevocable leases in the namespaces of queues, which is the result of Queues.
func AllIrrevocable(ctx context.Context, store storage.Store, queues []MountQueue) iter.Seq2[string, error] {
	return func(yield func(string, error) bool) {
		seen := map[string]bool{}
		for _, q := range queues {
			if seen[q.Namespace] {
				continue
			}
			seen[q.Namespace] = true

			for id, err := range Open(q.Namespace).Irrevocables(ctx, storage.Begin(store)) {
				if !yield(id, err) {
					return
				}
			}
		}
	}
}

// CountFailing counts the leases whose last revocation failed, minutes before they become irrevocable. It reads only the leases
// that are due within the longest backoff.
func CountFailing(ctx context.Context, store storage.Store) (n int, err error) {
	queues, err := Queues(ctx, store)
	for _, q := range queues {
		for it, err := range DueAfter(ctx, store, q.Kind, "", time.Now().Add(rotation.MaxBackoff+time.Second)) {
			if err != nil {
				return n, err
			}

			l, _, err := Open(q.Namespace).Get(ctx, storage.Begin(store), it.ID)
			if err != nil {
				return n, err
			}
			if l != nil && l.Error != "" {
				n++
			}
		}
	}
	return n, err
}

// RequeueExpired makes the revocations due that were waiting when the clock was set back.
func RequeueExpired(ctx context.Context, store storage.Store) error {
	queues, err := Queues(ctx, store)
	if err != nil {
		return err
	}

	for _, q := range queues {
		book := Open(q.Namespace)
		requeue := func(ctx context.Context, tx *storage.Tx, it Item) error {
			l, _, err := book.Get(ctx, tx, it.ID)
			if err != nil {
				return err
			}
			if l == nil || !l.isBeingRevoked() {
				return nil
			}
			return book.put(tx, l, time.Now().Unix())
		}

		for it, err := range NotDue(ctx, store, q.Kind, time.Now().Add(rotation.MaxBackoff)) {
			if err != nil {
				return err
			}
			if err := expireTogether(ctx, store, []Item{it}, requeue); err != nil {
				return err
			}
		}
	}
	return nil
}
