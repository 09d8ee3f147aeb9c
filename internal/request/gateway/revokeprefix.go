package gateway

import (
	"context"
	"strings"
	"time"

	"github.com/strongroom/strongroom/internal/base/egress"
	"github.com/strongroom/strongroom/internal/core/lease"
	"github.com/strongroom/strongroom/internal/core/token"
	"github.com/strongroom/strongroom/internal/storage"
)

// selection is a set of leases and tokens under a prefix.
type selection struct {
	ns, prefix string
	// mount, if set, selects only those of the mount with this UUID. It excludes those under the mount's current path,
	// if that is at or below prefix.
	mount string
	// request is set if a client asked for the revocation. Leases whose revocation has failed are then retried at once.
	request *lease.PrefixRequest
}

// QueueRevocation revokes the token with that ID, or queues the lease with that ID, or does both for everything under id. It
// does so in tx as far as one transaction allows, and leaves the rest to SweepLater.
func (r *LeaseRevoker) QueueRevocation(ctx context.Context, tx *storage.Tx, ns, id string) error {
	rec, tokenID, err := lease.Open(ns).Get(ctx, tx, id)
	if err != nil {
		return err
	}
	if err := egress.Check(ctx); err != nil { // a trial does not process the queue
		return errTrial
	}

	if rec != nil || tokenID != "" {
		return selection{ns: ns}.revokeOrQueue(ctx, r, tx, id)
	}

	underPrefix := selection{ns: ns, prefix: withTrailingSlash(id), request: &lease.PrefixRequest{}}
	if err := r.tokens.At(ns).RevokeNeverExpiring(ctx, tx, underPrefix.prefix); err != nil {
		return err
	}

	last, err := underPrefix.revokeBatch(ctx, r, tx, "")
	if err != nil {
		return err
	}
	if last != "" { // the batch was full, so more may be left
		lease.Open(ns).QueueRevocation(tx, underPrefix.prefix)
	}
	return nil
}

// SweepLater finishes what QueueRevocation left over.
func (r *LeaseRevoker) SweepLater(ctx context.Context) (n int, err error) {
	for later, err := range lease.Later(ctx, r.store) {
		if err != nil {
			return n, err
		}

		ns, prefix := later[0], later[1]
		book := lease.Open(ns)
		request, err := book.PrefixRequest(ctx, r.store, prefix)
		if err != nil {
			return n, err
		}

		underPrefix := selection{ns: ns, prefix: prefix, request: &request}
		err = underPrefix.revokeAll(ctx, r, func(tx *storage.Tx) error {
			current, err := book.PrefixRequest(ctx, tx, prefix)
			if err != nil {
				return err
			}
			if current.Version == request.Version { // a newer request needs a sweep of its own
				book.EndedAll(tx, prefix)
			}
			return nil
		})
		if err != nil {
			return n, err
		}
		n++
	}
	return n, nil
}

// revokeAll repeats revokeBatch until nothing is left. If finish is set, it adds its writes to the last transaction.
func (s selection) revokeAll(ctx context.Context, r *LeaseRevoker, finish func(*storage.Tx) error) error {
	after := ""
	for {
		var last string
		err := storage.Transact(ctx, r.store, func(tx *storage.Tx) (err error) {
			last, err = s.revokeBatch(ctx, r, tx, after)
			if err != nil {
				return err
			}
			if last == "" && finish != nil {
				return finish(tx)
			}
			return nil
		})
		if err != nil {
			return err
		}
		if last == "" {
			return nil
		}
		after = last
	}
}

// revokeBatch handles up to leaseBatch IDs, starting after the ID after. It returns the last ID of a full batch, or "" at the end.
func (s selection) revokeBatch(ctx context.Context, r *LeaseRevoker, tx *storage.Tx, after string) (last string, err error) {
	currentPath, err := r.pathBelow(ctx, tx, s.ns, s.prefix, s.mount)
	if err != nil {
		return "", err
	}

	n := 0
	for id, err := range lease.Open(s.ns).Under(ctx, r.store, s.prefix, after) {
		if err != nil {
			return "", err
		}
		if n == leaseBatch {
			return last, nil
		}

		last = id
		n++
		atCurrentPath := currentPath != "" && strings.HasPrefix(id, currentPath)
		if atCurrentPath {
			continue
		}

		selected, err := s.selects(ctx, r, id)
		if err != nil {
			return "", err
		}
		if !selected {
			continue
		}
		if err := s.revokeOrQueue(ctx, r, tx, id); err != nil {
			return "", err
		}
	}
	return "", nil
}

// selects reports whether id is still to be revoked or queued. It reads outside the batch's transaction, which would
// otherwise conflict with the sweeper's work on every lease that is already queued.
func (s selection) selects(ctx context.Context, r *LeaseRevoker, id string) (bool, error) {
	now := time.Now()
	rec, tokenID, err := lease.Open(s.ns).Get(ctx, r.store, id)
	if err != nil {
		return false, err
	}
	if rec == nil && tokenID == "" {
		return false, nil
	}

	isLease := rec != nil
	if s.request == nil {
		if !isLease {
			return true, nil
		}
		matchesMount := s.mount == "" || rec.Mount == s.mount
		return matchesMount && !rec.Over(now), nil
	}

	alreadyQueued := isLease && rec.Over(now) && rec.Error == ""
	if alreadyQueued {
		return false, nil
	}

	// Skip what was issued after the request. The time alone does not prove that, because the nodes' clocks differ.
	writtenSinceRequest, err := lease.Open(s.ns).WrittenSince(ctx, r.store, id, *s.request)
	if err != nil {
		return true, err
	}
	if !writtenSinceRequest {
		return true, nil
	}

	if isLease {
		return !rec.Over(now) && !rec.IssuedAt().After(s.request.Time), nil
	}
	created, err := token.CreatedAt(ctx, storage.Begin(r.store), r.tokens.At(s.ns), tokenID)
	return !created.After(s.request.Time), err
}

// revokeOrQueue revokes the token id, or queues the lease id.
func (s selection) revokeOrQueue(ctx context.Context, r *LeaseRevoker, tx *storage.Tx, id string) error {
	rec, tokenID, err := lease.Open(s.ns).Get(ctx, tx, id)
	if err != nil {
		return err
	}

	switch {
	case rec != nil:
		return lease.Open(s.ns).Requeue(tx, rec)
	case tokenID != "":
		_, err := r.tokens.At(s.ns).RevokeByID(ctx, tx, pathOf(id), tokenID, s.mount)
		return err
	}
	return nil
}

func pathOf(id string) string { return id[:max(0, strings.LastIndexByte(id, '/'))] }

// withTrailingSlash returns prefix with a trailing slash, so that it matches only whole segments of IDs.
func withTrailingSlash(prefix string) string {
	if prefix == "" || strings.HasSuffix(prefix, "/") {
		return prefix
	}
	return prefix + "/"
}
