package migrate

import (
	"context"
	"errors"
	"strings"
	"time"

	"github.com/strongroom/strongroom/internal/core/lease"
	"github.com/strongroom/strongroom/internal/core/mount"
	"github.com/strongroom/strongroom/internal/core/token"
	"github.com/strongroom/strongroom/internal/storage"
)

// leases imports the leases of secrets, expired and irrevocable ones too: their secrets still work until this server revokes them.
// The leases of tokens have been read with the tokens.
func (r holders) leases(ctx context.Context, in *realm) error {
	if err := r.from.Pass(in.prefix + "sys/expire/token/"); err != nil {
		return err
	}
	w, keys := &writer{store: r.store}, r.oldKeys(in)
	defer r.releasePrepared()
	for key, err := range r.from.Unread(in.prefix + "sys/expire/id/") {
		if err != nil {
			return err
		}
		var old oldLease
		if _, err := r.json(key, &old); err != nil {
			return err
		}
		if old.Secret == nil { // of a token that is gone
			continue
		}
		at := in.path + "sys/leases/lookup/" + old.ID
		l, err := r.lease(in, &old)
		if err != nil {
			r.report.Alert(at, "nothing will revoke this lease, so revoke its secret yourself: "+err.Error())
			continue
		}
		if err := r.count("leases", at, w.do(ctx, func(tx *storage.Tx) error {
			if err := r.tieToToken(ctx, tx, in, l, old.Token, keys); err != nil {
				return err
			}
			return lease.Open(in.id).Adopt(tx, l)
		})); err != nil {
			return err
		}
	}
	return w.flush(ctx)
}

// lease converts old, except for its owner.
func (r holders) lease(in *realm, old *oldLease) (*lease.Lease, error) {
	e := in.mounted(old.Path)
	if e == nil {
		return nil, errors.New("its mount is not imported")
	}
	m, err := r.prepare(in, e)
	if err != nil {
		return nil, err
	}
	revoke, err := leaseData(m, old)
	if err != nil {
		return nil, err
	}
	l := &lease.Lease{ID: old.ID, Mount: e.UUID, Issued: old.Issued.Unix(), Renewed: unixOrZero(old.Renewed), Expires: max(old.Expires.Unix(), 1),
		TTL: seconds(old.Secret.TTL), Renewable: old.Secret.Renewable, Revoke: revoke}
	if in.moved {
		l.ID += lease.Suffix(in.id)
	}
	l.Max = r.maxTTL(e, l.Expires-l.Issued, seconds(old.Secret.MaxTTL))
	return l, nil
}

// tieToToken makes l end when the old server would have revoked it with the token raw.
func (r holders) tieToToken(ctx context.Context, tx *storage.Tx, in *realm, l *lease.Lease, raw string, keys token.OldKeys) (err error) {
	if parent, expires, ok := keys.BatchParent(raw); ok {
		raw = parent
		endBy(l, expires)
	}
	switch node := r.tokenTree[r.tokenKey(raw)]; {
	case node == nil:
	case node.state == tokenRevoked:
		endBy(l, time.Now().Unix())
	case node.state == tokenWithheld:
		endBy(l, node.expires) // its client can still use the secret until then
	default:
		tokens := node.realm.tokens
		l.Owner, err = tokens.Lend(ctx, tx, &token.Token{ID: tokens.IDOf(raw)}, in.id)
		if err == token.ErrInvalid { // it expired during the import
			l.Owner, err = "", nil
			endBy(l, time.Now().Unix())
		}
	}
	return err
}

// endBy keeps l from lasting beyond a Unix time, even if it is renewed. 0 sets no limit.
func endBy(l *lease.Lease, limit int64) {
	if limit != 0 {
		l.Expires, l.Max = min(l.Expires, limit), min(l.Max, limit-l.Issued)
	}
}

// mounted is the mount that answers path, or nil.
func (in *realm) mounted(path string) *mount.Entry {
	for end := len(path); end > 0; end = strings.LastIndexByte(path[:end], '/') {
		if e, ok := in.table.Find(path[:end] + "/"); ok {
			return e
		}
	}
	return nil
}

// prepare returns the engine of the mount e, which is shared until releasePrepared.
func (r holders) prepare(in *realm, e *mount.Entry) (*mount.Mounted, error) {
	if m := r.lenders[e.UUID]; m != nil {
		return m, nil
	}
	m, err := r.Mounts.Prepare(in.id, *e)
	if err == nil {
		r.lenders[e.UUID] = m
	}
	return m, err
}

func (r holders) releasePrepared() {
	for _, m := range r.lenders {
		m.Release()
	}
	clear(r.lenders)
}
