package storageimport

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

// importLeases imports the leases of secrets. It includes expired and irrevocable leases, because their secrets still work until
// this server revokes the leases. Token leases are read separately, when the tokens are imported.
func (r *importRun) importLeases(ctx context.Context, ns *oldNamespace) error {
	if err := r.snapshot.Skip(ns.prefix + "sys/expire/token/"); err != nil {
		return err
	}

	w := &batchWriter{store: r.store}
	keys := r.oldKeys(ns)
	defer r.releasePrepared()

	for key, err := range r.snapshot.Unread(ns.prefix + "sys/expire/id/") {
		if err != nil {
			return err
		}
		var old oldLease
		if _, err := r.readJSON(key, &old); err != nil {
			return err
		}
		if old.Secret == nil { // a token's lease that the token import did not read, so its token no longer exists
			continue
		}

		apiPath := ns.path + "sys/leases/lookup/" + old.ID
		l, err := r.convertLease(ns, &old)
		if err != nil {
			r.report.Alert(apiPath, "nothing will revoke this lease, so revoke its secret yourself: "+err.Error())
			continue
		}

		err = w.runInBatch(ctx, func(tx *storage.Tx) error {
			if err := r.bindToToken(ctx, tx, ns, l, old.Token, keys); err != nil {
				return err
			}
			return lease.Open(ns.id).Adopt(tx, l)
		})
		if err := r.countOrReport("leases", apiPath, err); err != nil {
			return err
		}
	}
	return w.flush(ctx)
}

// convertLease leaves the lease's owner to bindToToken.
func (r *importRun) convertLease(ns *oldNamespace, old *oldLease) (*lease.Lease, error) {
	e := ns.findMount(old.Path)
	if e == nil {
		return nil, errors.New("the lease's mount is not imported")
	}
	m, err := r.prepareEngine(ns, e)
	if err != nil {
		return nil, err
	}
	revoke, err := leaseData(m, old)
	if err != nil {
		return nil, err
	}

	l := &lease.Lease{
		ID:        old.ID,
		Mount:     e.UUID,
		Issued:    old.Issued.Unix(),
		Renewed:   unixOrZero(old.Renewed),
		Expires:   max(old.Expires.Unix(), 1),
		TTL:       seconds(old.Secret.TTL),
		Renewable: old.Secret.Renewable,
		Revoke:    revoke,
	}
	if ns.isMovedRoot {
		l.ID += lease.Suffix(ns.id)
	}
	l.Max = r.maxTTL(e, l.Expires-l.Issued, seconds(old.Secret.MaxTTL))
	return l, nil
}

// bindToToken makes l expire no later than the token raw, because the old server would have revoked both together.
func (r *importRun) bindToToken(
	ctx context.Context, tx *storage.Tx, ns *oldNamespace, l *lease.Lease, raw string, keys token.OldKeys,
) (err error) {
	if parent, expires, ok := keys.BatchParent(raw); ok { // a batch token is not stored, so its parent owns the lease
		raw = parent
		capExpiry(l, expires)
	}

	switch node := r.tokenTree[r.tokenKey(raw)]; {
	case node == nil: // the snapshot has no such token, so the lease gets no owner
	case node.state == tokenRevoked:
		capExpiry(l, time.Now().Unix())
	case node.state == tokenWithheld:
		capExpiry(l, node.expires) // the secret stays usable until the token would have expired
	default:
		tokens := node.ns.tokens
		l.Owner, err = tokens.RecordLease(ctx, tx, &token.Token{ID: tokens.IDOf(raw)}, ns.id)
		if err == token.ErrInvalid { // the token expired during the import
			l.Owner = ""
			capExpiry(l, time.Now().Unix())
			return nil
		}
	}
	return err
}

// capExpiry makes the lease expire no later than limit (a Unix time), even if the lease is renewed. A limit of 0 has no effect.
func capExpiry(l *lease.Lease, limit int64) {
	if limit != 0 {
		l.Expires = min(l.Expires, limit)
		l.Max = min(l.Max, limit-l.Issued)
	}
}

// findMount returns the mount whose path is the longest prefix of path, or nil.
func (ns *oldNamespace) findMount(path string) *mount.Entry {
	for end := len(path); end > 0; end = strings.LastIndexByte(path[:end], '/') {
		if e, ok := ns.table.Find(path[:end] + "/"); ok {
			return e
		}
	}
	return nil
}

// prepareEngine caches the engine until releasePrepared.
func (r *importRun) prepareEngine(ns *oldNamespace, e *mount.Entry) (*mount.Mounted, error) {
	if m := r.prepared[e.UUID]; m != nil {
		return m, nil
	}

	m, err := r.Mounts.Prepare(ns.id, *e)
	if err != nil {
		return nil, err
	}
	r.prepared[e.UUID] = m
	return m, nil
}

func (r *importRun) releasePrepared() {
	for _, m := range r.prepared {
		m.Release()
	}
	clear(r.prepared)
}
