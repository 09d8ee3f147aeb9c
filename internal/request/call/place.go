package call

import (
	"context"

	"github.com/strongroom/strongroom/engine"
	"github.com/strongroom/strongroom/internal/core/acl"
	"github.com/strongroom/strongroom/internal/core/identity"
	"github.com/strongroom/strongroom/internal/core/mfa"
	"github.com/strongroom/strongroom/internal/core/mount"
	"github.com/strongroom/strongroom/internal/core/namespace"
	"github.com/strongroom/strongroom/internal/core/token"
)

// Realm is what one namespace has for itself. Safe for concurrent use.
type Realm struct {
	Tokens     *token.Store
	ACLs       *acl.Store
	Identities *identity.Store
}

// Place is a namespace as one transaction sees it.
type Place struct {
	*Realm
	Here    *namespace.Namespace
	Routing *mount.Routing
	// Issuers are the mounts whose tokens are valid: its own, and those of the
	// namespaces above, for a token may have been made with one of theirs.
	Issuers token.Mounts
}

// Places finds namespaces for a Call.
type Places interface {
	// Below is the namespace of c with that id, or one below it; nil for all
	// others, which a request can neither see nor name.
	Below(ctx context.Context, c *Call, id string) (*Place, error)
	// Target routes a request in a namespace, without serving it.
	Target(ctx context.Context, in *Place, op engine.Operation, path string) (Target, error)
}

// Line are the IDs of the request's namespace and of those above it, the root first.
func (c *Call) Line() []string {
	var ids []string
	for _, n := range c.Tree.Line(c.Here) {
		ids = append(ids, n.ID)
	}
	return ids
}

// Person returns the second factors of e, an entity of the request's namespace or of one above it.
func (c *Call) Person(e *identity.Entity) mfa.Person {
	return mfa.Person{Tx: c.Tx, Namespaces: c.Line(), Entity: e}
}

// Reach returns the namespace with that id if the request may name it: its own or one below it. For any other it returns nil.
func (c *Call) Reach(ctx context.Context, id string) (*Place, error) {
	if id == c.Namespace {
		return &c.Place, nil
	}
	return c.Places.Below(ctx, c, id)
}
