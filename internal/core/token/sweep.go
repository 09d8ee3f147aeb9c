package token

import (
	"context"
	"errors"
	"fmt"
	"iter"
	"strings"
	"time"

	"github.com/strongroom/strongroom/internal/core/lease"
	"github.com/strongroom/strongroom/internal/storage"
)

// sweepBatch is how many records one transaction of background work changes at the most.
const sweepBatch = 200

// SweepExpired revokes the expired tokens of all namespaces, and returns their number. It commits them in batches.
// One by one, a slow disk would expire fewer tokens than it issues, and the other background jobs would wait.
func (s *Records) SweepExpired(ctx context.Context, store storage.Store) (int, error) {
	return lease.Sweep(ctx, store, LeaseKind, sweepBatch, s.Expire)
}

// Expire is the lease.Expirer of tokens.
func (s *Records) Expire(ctx context.Context, tx *storage.Tx, it lease.Item) error {
	tx.Delete(it.Key())
	at, id := s.resolveNamespacedID(it.ID)
	t, err := at.loadRecord(ctx, tx, id)
	if err != nil || t == nil || t.Expires != it.At {
		return err
	}
	return at.Revoke(ctx, tx, t)
}

// SweepBroken ends the children and leases of ended tokens, a bounded batch a
// transaction, generation by generation, and says how many.
func (s *Records) SweepBroken(ctx context.Context, store storage.Store) (int, error) {
	total := 0
	for broken, err := range store.Keys(ctx, queues+"broken/", "") {
		if err != nil {
			return total, err
		}
		at, parent := s.resolveNamespacedID(strings.TrimPrefix(broken, queues+"broken/"))
		for n := sweepBatch; n == sweepBatch; {
			err := storage.Transact(ctx, store, func(tx *storage.Tx) (err error) {
				n, err = at.endBatch(ctx, store, tx, parent)
				if err != nil {
					return err
				}
				if n < sweepBatch {
					tx.Delete(broken)
				}
				return nil
			})
			if err != nil {
				return total, fmt.Errorf("token: revoke a token's children and leases: %w", err)
			}
			total += n
		}
	}
	return total, nil
}

// endBatch ends up to sweepBatch children and leases of parent in tx, and says how many.
func (s *Records) endBatch(ctx context.Context, store storage.Store, tx *storage.Tx, parent string) (n int, err error) {
	prefix := s.childKey(parent, "")
	for child, err := range store.Keys(ctx, prefix, "") {
		if err != nil || n == sweepBatch {
			return n, err
		}
		at, id := s.resolveNamespacedID(strings.TrimPrefix(child, prefix))
		t, err := at.loadRecord(ctx, tx, id)
		if err != nil {
			return n, err
		}
		if t != nil {
			if err := at.Revoke(ctx, tx, t); err != nil {
				return n, err
			}
		}
		tx.Delete(child)
		n++
	}
	for id, err := range s.leases.Owned(ctx, store, parent) {
		if err != nil || n == sweepBatch {
			return n, err
		}
		book := lease.Open(lease.Namespace(id))
		l, _, err := book.Get(ctx, tx, id)
		if err != nil {
			return n, err
		}
		if l != nil && !l.Over(time.Now()) {
			if err := book.Expire(tx, l); err != nil {
				return n, err
			}
		}
		s.leases.Disown(tx, parent, id)
		n++
	}
	return n, nil
}

// AskTidy has the next Tidy look for index entries without a token.
func (s *Records) AskTidy(tx *storage.Tx) { tx.Put(s.tidyKey(), nil) }

// Tidy does what AskTidy asked for, in whichever namespace: it deletes the
// accessors, children and lease ids that stand for no token, and says how many.
// Every commit keeps them together, so they come of defects alone.
func (s *Records) Tidy(ctx context.Context, store storage.Store) (total int, err error) {
	for key, err := range store.Keys(ctx, queues+"tidy", "") {
		if err != nil {
			return total, err
		}
		_, ns := lease.Split(strings.TrimPrefix(key, queues))
		n, err := s.At(ns).tidy(ctx, store)
		if total += n; err != nil {
			return total, err
		}
	}
	return total, nil
}

func (s *Records) tidy(ctx context.Context, store storage.Store) (int, error) {
	total := 0
	for _, index := range []struct {
		keys iter.Seq2[string, error]
		id   func(tx *storage.Tx, key string) (string, error) // "" for what is no token's
	}{
		{store.Keys(ctx, s.accessorKey(""), ""), func(tx *storage.Tx, key string) (string, error) {
			e, err := tx.Get(ctx, key)
			return string(e.Value), err
		}},
		{store.Keys(ctx, s.prefix+"child/", ""), func(_ *storage.Tx, key string) (string, error) {
			return key[strings.LastIndexByte(key, '/')+1:], nil
		}},
		{store.Keys(ctx, s.leases.Prefix(), ""), func(tx *storage.Tx, key string) (string, error) {
			_, id, err := s.leases.Get(ctx, tx, strings.TrimPrefix(key, s.leases.Prefix()))
			return id, err
		}},
	} {
		for key, err := range index.keys {
			if err != nil {
				return total, err
			}
			n, err := s.tidyOne(ctx, storage.Begin(store), key, index.id)
			if err != nil {
				return total, err
			}
			total += n
		}
	}
	tx := storage.Begin(store)
	tx.Delete(s.tidyKey())
	return total, tx.Commit(ctx)
}

func (s *Records) tidyOne(ctx context.Context, tx *storage.Tx, key string, find func(*storage.Tx, string) (string, error)) (int, error) {
	id, err := find(tx, key)
	if err != nil || id == "" {
		return 0, err
	}
	at, id := s.resolveNamespacedID(id)
	t, err := at.loadRecord(ctx, tx, id)
	if err != nil || t != nil {
		return 0, err
	}
	tx.Delete(key)
	if err := tx.Commit(ctx); err != nil && !errors.Is(err, storage.ErrConflict) {
		return 0, err
	}
	return 1, nil
}
