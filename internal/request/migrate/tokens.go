package migrate

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/strongroom/strongroom/engine/takeover"
	"github.com/strongroom/strongroom/internal/core/mount"
	"github.com/strongroom/strongroom/internal/core/token"
	"github.com/strongroom/strongroom/internal/request/gateway"
	"github.com/strongroom/strongroom/internal/storage"
)

// holders imports tokens and their leases.
type holders struct{ *run }

// tokens imports the valid tokens of in with their cubbyholes, and the roles of auth/token/.
func (r holders) tokens(ctx context.Context, in *realm) error {
	if err := r.readTokenTree(); err != nil {
		return err
	}
	defer r.releasePrepared()
	below, w := in.prefix+"sys/token/", &writer{store: r.store}
	importAll := r.importTokens
	if in.moved {
		importAll = r.reportMovedTokens
	}
	if err := importAll(ctx, in, w); err != nil {
		return err
	}
	if err := r.tokenRoles(ctx, in, w, below+"roles/"); err != nil {
		return err
	}
	// Indexes are rebuilt, and the remaining cubbyholes belong to tokens that are not imported.
	for _, prefix := range []string{below + "accessor/", below + "parent/", below + "salt", in.cubbyholes()} {
		if err := r.from.Pass(prefix); err != nil {
			return err
		}
	}
	return w.flush(ctx)
}

// oldKeys are the keys that open the batch tokens of in.
func (r holders) oldKeys(in *realm) token.OldKeys {
	keys := token.OldKeys{Keys: map[uint32][]byte{}, Issuers: in.issuers}
	for term, key := range r.from.Keys() {
		keys.Keys[term] = slices.Clone(key)
	}
	return keys
}

func (r holders) importTokens(ctx context.Context, in *realm, w *writer) error {
	if err := w.do(ctx, func(tx *storage.Tx) error { return in.tokens.AdoptKeys(tx, r.oldKeys(in)) }); err != nil {
		return err
	}
	return r.eachToken(in, func(old *storedToken) error {
		at, node := in.path+"auth/token/accessors/"+old.Accessor, r.tokenTree[r.tokenKey(old.ID)]
		switch {
		case node.state == tokenImported:
			return r.importToken(ctx, in, w, old, node)
		case node.state == tokenRevoked:
			r.report.Counts["tokens that had ended"]++
		case len(old.unknown) > 0:
			r.report.Alert(at, "the token is not imported: it sets "+strings.Join(old.unknown, ", ")+", which this server cannot enforce. Its client must log in again")
		default:
			r.report.Lose(at, "the token is not imported, because its parent is not. Its client must log in again")
		}
		return nil
	})
}

// reportMovedTokens reports the tokens of an old root namespace that is not the root here. A token's ID encodes its namespace.
func (r holders) reportMovedTokens(_ context.Context, in *realm, _ *writer) error {
	valid := 0
	err := r.eachToken(in, func(old *storedToken) error {
		if r.tokenTree[r.tokenKey(old.ID)].state != tokenRevoked {
			valid++
		}
		return nil
	})
	if valid > 0 {
		r.report.Lose(in.path+"auth/token/", fmt.Sprintf("%d tokens are not imported: their IDs belong to the root namespace. Their clients must log in again", valid))
	}
	return err
}

func (r holders) importToken(ctx context.Context, in *realm, w *writer, old *storedToken, node *tokenNode) error {
	t := &token.Token{
		ID: in.tokens.IDOf(old.ID), Accessor: old.Accessor, Policies: old.Policies, Path: old.Path, DisplayName: old.DisplayName, Meta: old.Meta,
		Role: old.Role, FollowsRole: old.Role != "", EntityID: old.EntityID, BoundCIDRs: old.BoundCIDRs, Uses: old.NumUses, MaxUses: old.NumUses,
		Created: old.Created, Expires: unixOrZero(old.lease.Expires), Renewed: unixOrZero(old.lease.Renewed), Renewable: old.lease.Auth.Renewable,
		TTL: seconds(old.TTL), ExplicitMaxTTL: seconds(old.ExplicitMaxTTL), Period: seconds(old.Period), Wraps: old.wraps(), HasChildren: node.hasChildren,
	}
	if !t.FollowsRole {
		t.ExplicitMaxTTL = tighter(t.ExplicitMaxTTL, seconds(old.lease.Auth.ExplicitMaxTTL))
	}
	issuer, ok := in.mounted(old.Path), true
	if issuer == nil || !issuer.Auth() || t.Wraps { // a wrapping token has the path of the wrapped request
		if issuer, ok = in.table.Find("auth/token/"); !ok {
			return fmt.Errorf("nothing is mounted at %sauth/token/", in.path)
		}
		if t.Renewable && !t.Wraps { // nothing here could repeat the method's checks
			t.Renewable = false
			r.report.Lose(in.path+"auth/token/accessors/"+old.Accessor, "the token works until it expires, but cannot be renewed: its auth method is not imported")
		}
	}
	if t.Mount = issuer.UUID; t.Expires != 0 {
		t.Max = r.maxTTL(issuer, t.Expires-t.Created, seconds(old.lease.Auth.MaxTTL))
	}
	if ok, err := r.importCubbyhole(ctx, in, w, old, t); err != nil || !ok {
		return err
	}
	parent, parents := "", in.tokens
	if node.parent != (tokenKey{}) {
		parent, parents = old.Parent, r.tokenTree[node.parent].realm.tokens
	}
	r.report.Counts["tokens"]++
	return w.do(ctx, func(tx *storage.Tx) error {
		if err := r.importProof(ctx, tx, in, issuer, old, t); err != nil {
			return err
		}
		return in.tokens.Adopt(tx, old.ID, t, parent, parents)
	})
}

// importProof gives t what its auth method needs to renew it.
func (r holders) importProof(ctx context.Context, tx *storage.Tx, in *realm, issuer *mount.Entry, old *storedToken, t *token.Token) error {
	if !t.Renewable || issuer.Fixed() {
		return nil
	}
	m, err := r.prepare(in, issuer)
	if err != nil {
		return err
	}
	if plugin, ok := m.Engine.(takeover.LeaseImporter); ok {
		proof, err := plugin.ImportLease(pluginLease(issuer, &old.lease))
		t.Proof = string(proof)
		return err
	}
	importer, ok := m.Engine.(takeover.ProofImporter)
	if !ok {
		return nil
	}
	if t.Proof, err = importer.ImportProof(ctx, gateway.EngineRequest(tx, in.id, m), old.lease.Auth.Internal); err == nil && t.Proof == "" {
		t.Renewable = false
		r.report.Lose(in.path+"auth/token/accessors/"+old.Accessor, "the token works until it expires, but cannot be renewed: its login cannot be checked again")
	}
	return err
}

// maxTTL is the limit, in seconds from its creation, on renewing a token or lease of the mount e. own is its own limit, or 0.
//
// An untuned mount has the limit of the server's configuration, and the old server's is not in its data. It was at least what has
// been granted, so a renewal does not cut that short.
func (r holders) maxTTL(e *mount.Entry, granted, own int64) int64 {
	limit := e.Config.MaxLeaseTTL
	if limit == 0 {
		limit = max(seconds(r.Mounts.Limits().Max), granted)
	}
	return tighter(limit, own)
}
