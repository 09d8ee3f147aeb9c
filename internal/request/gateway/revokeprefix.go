package gateway

import (
	"context"
	"errors"
	"strings"
	"time"

	"github.com/strongroom/strongroom/internal/core/lease"
	"github.com/strongroom/strongroom/internal/storage"
)

// End revokes the lease or token with that id, or all below id, before it returns. It
// returns one of the errors that occurred.
func (r *LeaseRevoker) End(ctx context.Context, ns, id string, how lease.Revocation) error {
	book := lease.Open(ns)
	rec, tok, err := book.Get(ctx, storage.Begin(r.store), id)
	if err != nil {
		return err
	}
	if rec != nil || tok != "" {
		return r.endOne(ctx, ns, id, how)
	}
	var batch []string
	var failed error
	flush := func() {
		if err := each(batch, func(id string) error { return r.endOne(ctx, ns, id, how) }); err != nil {
			failed = err
		}
		batch = batch[:0]
	}
	for id, err := range book.Under(ctx, r.store, folder(id), "") {
		if err != nil {
			return err
		}
		if batch = append(batch, id); len(batch) == leaseBatch {
			flush()
		}
		if ctx.Err() != nil {
			return ctx.Err()
		}
	}
	flush()
	return failed
}

func (r *LeaseRevoker) endOne(ctx context.Context, ns, id string, how lease.Revocation) error {
	tok := ""
	err := retry(ctx, func() error {
		tx := storage.Begin(r.store)
		var err error
		if _, tok, err = lease.Open(ns).Get(ctx, tx, id); err != nil || tok == "" {
			return err
		}
		if _, err := r.tokens.At(ns).End(ctx, tx, pathOf(id), tok, ""); err != nil {
			return err
		}
		if how.Essential {
			tx.MarkEssential()
		}
		return tx.Commit(ctx)
	})
	if err != nil || tok != "" {
		return err
	}
	_, err = r.end(ctx, ns, id, 0, how)
	return err
}

// pathOf is a lease id without its last segment.
func pathOf(id string) string { return id[:max(0, strings.LastIndexByte(id, '/'))] }

// EndLater ends the lease or token with that id, or all below id. It does so in tx as
// far as one transaction holds them, and leaves the rest to SweepLater.
func (r *LeaseRevoker) EndLater(ctx context.Context, tx *storage.Tx, ns, id string) error {
	book := lease.Open(ns)
	rec, tok, err := book.Get(ctx, tx, id)
	switch {
	case err != nil:
		return err
	case rec != nil:
		return book.End(tx, rec)
	case tok != "":
		_, err := r.tokens.At(ns).End(ctx, tx, pathOf(id), tok, "")
		return err
	}
	last, err := r.endBatch(ctx, tx, ns, folder(id), "", "")
	if err == nil && last != "" {
		book.EndLater(tx, folder(id))
	}
	return err
}

// endBatch revokes up to leaseBatch of the leases and tokens below prefix, starting after the ID after. It returns the
// last ID of a full batch, or "" at the end. With a uuid, it revokes only those of that mount, and skips the ones under
// the mount's current path if that is at or below prefix.
func (r *LeaseRevoker) endBatch(ctx context.Context, tx *storage.Tx, ns, prefix, after, uuid string) (last string, err error) {
	current, err := r.pathBelow(ctx, tx, ns, prefix, uuid)
	if err != nil {
		return "", err
	}
	book, n := lease.Open(ns), 0
	for id, err := range book.Under(ctx, r.store, prefix, after) {
		if err != nil {
			return "", err
		}
		if n == leaseBatch {
			return last, nil
		}
		rec, tok, err := book.Get(ctx, tx, id)
		switch {
		case err != nil, current != "" && strings.HasPrefix(id, current):
		case tok != "":
			_, err = r.tokens.At(ns).End(ctx, tx, pathOf(id), tok, uuid)
		case rec != nil && !rec.Over(time.Now()) && (uuid == "" || rec.Mount == uuid):
			err = book.End(tx, rec)
		}
		if err != nil {
			return "", err
		}
		last = id
		n++
	}
	return "", nil
}

// endUnder repeats endBatch until there are no more. The last transaction also writes
// what then does.
func (r *LeaseRevoker) endUnder(ctx context.Context, ns, prefix, uuid string, then func(tx *storage.Tx)) error {
	after := ""
	for {
		tx := storage.Begin(r.store)
		last, err := r.endBatch(ctx, tx, ns, prefix, after, uuid)
		if err != nil {
			return err
		}
		if last == "" {
			then(tx)
		}
		switch err := tx.Commit(ctx); {
		case errors.Is(err, storage.ErrConflict):
			continue // somebody else has changed one of them
		case err != nil:
			return err
		case last == "":
			return nil
		}
		after = last
	}
}

// SweepLater ends the leases and tokens that EndLater left over.
func (r *LeaseRevoker) SweepLater(ctx context.Context) (n int, err error) {
	for later, err := range lease.Later(ctx, r.store) {
		if err != nil {
			return n, err
		}
		ns, prefix := later[0], later[1]
		if err := r.endUnder(ctx, ns, prefix, "", func(tx *storage.Tx) { lease.Open(ns).EndedAll(tx, prefix) }); err != nil {
			return n, err
		}
		n++
	}
	return n, nil
}

// folder returns prefix with a slash at its end, so that it stands for whole segments of ids.
func folder(prefix string) string {
	if prefix == "" || strings.HasSuffix(prefix, "/") {
		return prefix
	}
	return prefix + "/"
}
