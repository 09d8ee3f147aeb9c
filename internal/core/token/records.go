package token

import (
	"context"
	"iter"
	"strings"
	"time"

	"github.com/strongroom/strongroom/internal/core/lease"
	"github.com/strongroom/strongroom/internal/storage"
)

// Records are the stored tokens of one namespace, by their IDs.
type Records struct {
	keys
	cache   *storage.Cache[*Token]
	leases  *lease.Book
	counter Counter // nil: none
}

// At is the records of namespace ns, which share the memory of s.
func (s *Records) At(ns string) *Records {
	if ns == s.ns {
		return s
	}
	return &Records{keys: keysOf(ns), cache: s.cache, leases: lease.Open(ns), counter: s.counter}
}

// far is the store and the ID there of a token by its ID as s stores it.
func (s *Records) far(id string) (*Records, string) {
	if bare, ns, ok := strings.Cut(id, "."); ok {
		return s.At(ns), bare
	}
	return s, id
}

// Mounts says which mounts, by UUID, exist.
type Mounts interface{ Has(uuid string) bool }

// AnyMount makes a lookup skip the check that a token's auth mount exists.
type AnyMount struct{}

// Has implements Mounts.
func (AnyMount) Has(string) bool { return true }

// ByID returns the token record of id, or ErrInvalid. Revoking a parent, or
// disabling an auth method, ends what came of it at once: a token is invalid if
// it or an ancestor is gone, is over, or was issued by a mount that is gone.
func (s *Records) ByID(ctx context.Context, tx *storage.Tx, id string, mounts Mounts) (*Token, error) {
	t, err := s.alone(ctx, tx, id)
	if err != nil {
		return nil, err
	}
	return s.whole(ctx, tx, t, mounts)
}

// whole returns t if it and all its ancestors are alive.
func (s *Records) whole(ctx context.Context, tx *storage.Tx, t *Token, mounts Mounts) (*Token, error) {
	for a, err := range s.Line(ctx, tx, t) {
		if err != nil {
			return nil, err
		}
		if !mounts.Has(a.Mount) {
			return nil, ErrInvalid
		}
	}
	return t, nil
}

// alone is ByID without regard to ancestors.
func (s *Records) alone(ctx context.Context, tx *storage.Tx, id string) (*Token, error) {
	key := s.recordKey(id)
	t, version, err := s.cache.Get(ctx, tx, key, key, decode)
	if err != nil {
		return nil, err
	}
	if version == 0 || t.over(time.Now()) {
		return nil, ErrInvalid
	}
	return t, nil
}

// Line yields t, what made it, and so on to an orphan; ErrInvalid where that is gone or over.
func (s *Records) Line(ctx context.Context, tx *storage.Tx, t *Token) iter.Seq2[*Token, error] {
	return func(yield func(*Token, error) bool) {
		err, at, id := error(nil), s, ""
		for yield(t, err) && err == nil && t.Parent != "" {
			at, id = at.far(t.Parent)
			t, err = at.alone(ctx, tx, id)
		}
	}
}

// ByAccessor returns the token with that accessor, or ErrInvalid.
func (s *Records) ByAccessor(ctx context.Context, tx *storage.Tx, accessor string, mounts Mounts) (*Token, error) {
	e, err := tx.Get(ctx, s.accessorKey(accessor))
	if err != nil {
		return nil, err
	}
	if !e.Exists() {
		return nil, ErrInvalid
	}
	return s.ByID(ctx, tx, string(e.Value), mounts)
}

// Accessors lists the accessors of valid tokens, greater than after, at most limit (0: all). The index also has
// those of tokens that have expired or lost their parent, until the sweep reaches them.
func (s *Records) Accessors(ctx context.Context, tx *storage.Tx, after string, limit int, mounts Mounts) ([]string, error) {
	var valid []string
	for {
		page, err := tx.View(s.prefix+"accessor/").List(ctx, "", after, limit)
		if err != nil {
			return nil, err
		}
		for _, accessor := range page {
			// In a transaction of its own, so that tx does not collect a condition for every token.
			if _, err := s.ByAccessor(ctx, storage.Begin(tx.Store()), accessor, mounts); err == ErrInvalid {
				continue
			} else if err != nil {
				return nil, err
			}
			if valid = append(valid, accessor); len(valid) == limit {
				return valid, nil
			}
		}
		if limit <= 0 || len(page) < limit {
			return valid, nil
		}
		after = page[len(page)-1]
	}
}

// Use takes one of a use-limited token's uses; the last one ends it.
func (s *Records) Use(ctx context.Context, tx *storage.Tx, t *Token) error {
	if t.Wraps { // its one use is to be unwrapped
		return nil
	}
	switch t.Uses {
	case 0:
		return nil
	case 1:
		return s.Revoke(ctx, tx, t)
	}
	next := *t
	next.Uses--
	return storage.PutJSON(tx, s.recordKey(t.ID), next)
}

// Lend notes that something is lent in namespace ns to who shows t, and returns the
// token with which it is to end, as a lease there names it: t, a batch token's
// parent, or "" for none. ErrInvalid says that it has just ended.
func (s *Records) Lend(ctx context.Context, tx *storage.Tx, t *Token, ns string) (owner string, err error) {
	at, id := s, t.ID
	if t.Type == Batch {
		at, id = s.far(t.Parent)
	}
	if id == "" {
		return "", nil
	}
	have, err := at.alone(ctx, tx, id)
	if err != nil || have.HasLeases {
		return at.from(ns, id), err
	}
	next := *have
	next.HasLeases = true
	return at.from(ns, id), storage.PutJSON(tx, at.recordKey(id), next)
}

// Revoke revokes t, and with it its children and leases; see ByID and SweepBroken.
func (s *Records) Revoke(ctx context.Context, tx *storage.Tx, t *Token) error {
	s.free(tx, t)
	key := s.recordKey(t.ID)
	tx.Delete(key)
	tx.OnApplied(func(uint64) { s.cache.Drop(key) }) // nobody will ask for it again
	tx.Delete(s.accessorKey(t.Accessor))
	if t.Hash != "" {
		tx.Delete(s.customKey(t.Hash))
	}
	if t.Expires != 0 {
		tx.Delete(s.dueKey(t.Expires, t.ID))
		tx.Delete(s.leases.TokenKey(t.Path, t.ID))
	}
	if t.Parent != "" {
		tx.Delete(s.ownKey(t))
	}
	if t.HasChildren || t.HasLeases {
		tx.Put(s.brokenKey(t.ID), nil)
	}
	if t.Wraps {
		tx.Delete(s.wrapKey(t.ID))
	}
	if t.Cubbyhole || len(t.Elsewhere) > 0 {
		tx.Put(s.emptyKey(t.ID), []byte(strings.Join(t.Elsewhere, "\n")))
	}
	if t.Hash != "" || !strings.HasPrefix(t.Path, "auth/token/") { // a login cannot choose its token's value
		return nil
	}
	// An earlier release does not read the index of custom tokens. After a rollback, it may have created t with the value of an
	// older token, which byHash would now find again.
	older, err := s.indexed(ctx, tx, t.ID)
	if err != nil || older == nil {
		return err
	}
	return s.Revoke(ctx, tx, older)
}

// RevokeOrphan ends t alone: its children live on without a parent. It refuses
// with storage.ErrTooLarge when there are too many of them for one write.
func (s *Records) RevokeOrphan(ctx context.Context, tx *storage.Tx, t *Token) error {
	for child, err := range tx.Keys(ctx, s.childKey(t.ID, ""), "") {
		if err != nil {
			return err
		}
		at, id := s.far(strings.TrimPrefix(child, s.childKey(t.ID, "")))
		c, err := at.alone(ctx, tx, id)
		if err == ErrInvalid {
			continue
		} else if err != nil {
			return err
		}
		next := *c
		next.Parent = ""
		if err := storage.PutJSON(tx, at.recordKey(id), next); err != nil {
			return err
		}
		tx.Delete(child)
	}
	alone := *t
	alone.HasChildren = false
	return s.Revoke(ctx, tx, &alone)
}

// ownKey is where t is found among its parent's children.
func (s *Records) ownKey(t *Token) string {
	over, parent := s.far(t.Parent)
	return over.childKey(parent, s.from(over.ns, t.ID))
}

// stored is the record of id, over or not; nil if there is none.
func (s *Records) stored(ctx context.Context, tx *storage.Tx, id string) (*Token, error) {
	key := s.recordKey(id)
	t, _, err := s.cache.Get(ctx, tx, key, key, decode)
	return t, err
}

// CreatedAt returns when the token of id was created, or the zero time if there is no such token.
func CreatedAt(ctx context.Context, tx *storage.Tx, s *Records, id string) (time.Time, error) {
	t, err := s.stored(ctx, tx, id)
	if err != nil || t == nil {
		return time.Time{}, err
	}
	return time.Unix(t.Created, -t.CreatedEarly), nil
}

// End revokes the token of id, which was made at path, if it was issued by the
// mount with that UUID ("": whichever), and says whether it was.
func (s *Records) End(ctx context.Context, tx *storage.Tx, path, id, mount string) (bool, error) {
	t, err := s.stored(ctx, tx, id)
	switch {
	case err != nil:
		return false, err
	case t == nil:
		tx.Delete(s.leases.TokenKey(path, id))
		return true, nil
	case mount != "" && t.Mount != mount:
		return false, nil
	}
	return true, s.Revoke(ctx, tx, t)
}
