package gateway

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"strings"

	"github.com/strongroom/strongroom/engine"
	"github.com/strongroom/strongroom/internal/core/mount"
	"github.com/strongroom/strongroom/internal/core/namespace"
	"github.com/strongroom/strongroom/internal/core/token"
	"github.com/strongroom/strongroom/internal/request/call"
	"github.com/strongroom/strongroom/internal/storage"
)

// realmsKept is the number of namespaces whose realms are cached, up to twice as many.
// Each is a few hundred bytes, as they share their caches.
const realmsKept = 512

// places finds namespaces, and what each has for itself.
type places struct {
	store  storage.Store
	mounts *mount.Manager
	forest *namespace.Forest
	root   *call.Realm
	realms *storage.Cache[*call.Realm] // of the other namespaces
}

func newPlaces(store storage.Store, mounts *mount.Manager, root call.Realm) *places {
	return &places{store: store, mounts: mounts, forest: namespace.NewForest(), root: &root, realms: storage.NewCache[*call.Realm](realmsKept)}
}

// locate finds which namespace req is in and what its path is there. The visit is
// what is known of the request, also with an error; nil: nothing is.
func (p *places) locate(ctx context.Context, req *Request) (*visit, error) {
	tree, version, err := p.forest.Tree(ctx, p.store)
	if err != nil {
		return nil, err
	}
	v := &visit{Call: call.Call{Tx: storage.Begin(p.store), Namespace: namespace.RootID, Tree: tree, Places: p, RawToken: req.Token, Remote: req.Remote,
		Wrap: call.Wrap{TTL: req.WrapTTL, Path: req.Path}}, req: req, path: req.Path}
	v.Here = tree.Root()
	n, path := tree.Resolve(req.Namespace, req.Path)
	if n == nil {
		return v, engine.Errorf(engine.NotFound, "no handler for route %q: the namespace does not exist. Check X-Vault-Namespace (VAULT_NAMESPACE)", req.Namespace+"/"+req.Path)
	}
	if wraps(path) || itself(path) || readsCubbyholeResponse(req.Operation, path) { // a token knows where it is of; who has it need not
		if own := tree.ByID(token.Namespace(req.Token)); own != nil && n.Holds(own) {
			n = own
		}
	}
	v.Here, v.Namespace, v.path, v.Wrap.Path = n, n.ID, path, path
	if req.Operation.Lists() && req.WrapTTL > 0 { // as in Vault, the creation path of a list ends in a slash
		v.Wrap.Path = strings.TrimSuffix(path, "/") + "/"
	}
	if !n.Root() { // it must not be deleted or locked under the request
		if err := v.Tx.Expect(namespace.Key, version); err != nil {
			return v, err
		}
	}
	if err := tree.Refusal(n, unlocks(path)); err != nil {
		return v, err
	}
	v.Place, err = p.place(ctx, v.Tx, tree, n)
	if errors.Is(err, mount.ErrNoNamespace) {
		err = storage.ErrConflict // it was deleted just now
	}
	return v, err
}

// place is the namespace n as tx sees it.
func (p *places) place(ctx context.Context, tx *storage.Tx, tree *namespace.Tree, n *namespace.Namespace) (call.Place, error) {
	out := call.Place{Here: n, Realm: p.root}
	var err error
	if out.Routing, err = p.mounts.Routing(ctx, tx, n.ID); err != nil || n.Root() {
		out.Issuers = out.Routing
		return out, err
	}
	own := issuers{out.Routing}
	for _, a := range tree.Line(n) {
		if a == n {
			break
		}
		above, err := p.mounts.Routing(ctx, tx, a.ID)
		if err != nil {
			return out, err
		}
		own = append(own, above)
	}
	out.Issuers = own
	out.Realm, err = p.realm(ctx, tx, n)
	return out, err
}

// issuers are the mounts of some namespaces.
type issuers []*mount.Routing

// Has implements token.Mounts.
func (i issuers) Has(uuid string) bool {
	return slices.ContainsFunc(i, func(r *mount.Routing) bool { return r.Has(uuid) })
}

// realm is what n has for itself. The cache compares the version of the key of n's
// tokens, which never changes while n exists.
func (p *places) realm(ctx context.Context, tx *storage.Tx, n *namespace.Namespace) (*call.Realm, error) {
	key := token.HashKey(n.ID)
	r, version, err := p.realms.Get(ctx, tx, key, key, func(secret []byte) (*call.Realm, error) {
		tokens, err := p.root.Tokens.In(n.ID, n.Path, secret)
		if err != nil {
			return nil, err
		}
		identities := p.root.Identities.In(n.ID)
		return &call.Realm{Tokens: tokens, Identities: identities, ACLs: p.root.ACLs.In(n.ID, identities)}, nil
	})
	if err == nil && version == 0 {
		err = storage.ErrConflict // it was deleted just now
	}
	return r, err
}

// Below implements call.Places.
func (p *places) Below(ctx context.Context, c *call.Call, id string) (*call.Place, error) {
	n := c.Tree.ByID(id)
	if n == nil || !c.Here.Holds(n) || c.Tree.Refusal(n, false) != nil {
		return nil, nil
	}
	below, err := p.place(ctx, c.Tx, c.Tree, n)
	return &below, err
}

// enter finds who asks, by the caller's token. The token must be alive, be used from
// an address that it allows, and be of the request's namespace or of one above it: in
// any other namespace it is invalid.
func (p *places) enter(ctx context.Context, v *visit) error {
	if v.req.Token == "" && v.req.Caller == nil {
		return engine.ErrDenied
	}
	n := v.Tree.ByID(token.Namespace(v.req.Token))
	if n == nil || v.req.Caller != nil { // the token of a development server may be any text
		n = v.Tree.Root()
	}
	home := &v.Place
	if n != v.Here {
		if !n.Holds(v.Here) {
			return engine.ErrDenied
		}
		above, err := p.place(ctx, v.Tx, v.Tree, n)
		if err != nil {
			return err
		}
		home = &above
	}
	v.Home, v.Prefix = home, v.Here.Path[len(n.Path):]
	if v.req.Caller != nil {
		v.Token = v.req.Caller
		return nil
	}
	t, err := home.Tokens.Lookup(ctx, v.Tx, v.req.Token, home.Issuers)
	if err != nil {
		return err
	}
	if !t.Allows(v.req.Remote.Addr()) {
		return engine.ErrDenied
	}
	v.Token = t
	return nil
}

// Spends says whether a request with that token may count one of its uses. It is true
// also if this node does not know the token, which may have ended with its last use.
func (g *Gateway) Spends(ctx context.Context, raw string) bool {
	if raw == "" {
		return false
	}
	t, err := g.lookup(ctx, raw)
	return err != nil || t.Uses > 0
}

// Knows says whether this node knows a token to be valid.
func (g *Gateway) Knows(ctx context.Context, raw string) bool {
	_, err := g.lookup(ctx, raw)
	return err == nil
}

// lookup finds a token outside a request. A change of the mounts meanwhile must not make a valid token look unknown.
func (g *Gateway) lookup(ctx context.Context, raw string) (t *token.Token, err error) {
	err = retry(ctx, func() error {
		t, err = g.lookupOnce(ctx, raw)
		return err
	})
	return t, err
}

func (g *Gateway) lookupOnce(ctx context.Context, raw string) (*token.Token, error) {
	tree, _, err := g.places.forest.Tree(ctx, g.store)
	if err != nil {
		return nil, err
	}
	tx := storage.Begin(g.store)
	home, err := g.places.place(ctx, tx, tree, cmp.Or(tree.ByID(token.Namespace(raw)), tree.Root()))
	if err != nil {
		return nil, err
	}
	return home.Tokens.Lookup(ctx, tx, raw, home.Issuers)
}

// stillThere makes a new transaction of v conflict with the deletion of its namespace:
// the key of the namespace's tokens becomes a condition. Without it, the transaction
// could write data that nobody finds again.
func (v *visit) stillThere(ctx context.Context) error {
	if v.Here.Root() {
		return nil
	}
	version, err := v.Tx.Version(ctx, token.HashKey(v.Namespace))
	if err == nil && version == 0 {
		err = engine.Errorf(engine.NotFound, "the namespace %q has been deleted", v.Here.Path)
	}
	return err
}

// unlocks says whether path is one that a locked namespace answers all the same.
func unlocks(path string) bool {
	const unlock = "sys/namespaces/api-lock/unlock"
	return path == unlock || len(path) > len(unlock) && path[:len(unlock)+1] == unlock+"/"
}

// itself says whether path is one at which a token acts on itself.
func itself(path string) bool {
	return path == "auth/token/lookup-self" || path == "auth/token/renew-self" || path == "auth/token/revoke-self"
}

// wraps says whether path is one at which a wrapping token may stand for its caller.
func wraps(path string) bool {
	return path == "sys/wrapping/unwrap" || path == "sys/wrapping/rewrap" || path == "sys/wrapping/lookup"
}
