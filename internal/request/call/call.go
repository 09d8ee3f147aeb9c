// Package call owns what the server's own handlers (sys/ and auth/token/) may
// know of the request they serve beyond what engines may: the transaction, the
// calling token, its rules and the routing. The gateway makes it; nothing here
// acts.
package call

import (
	"context"
	"net/netip"
	"time"

	"github.com/strongroom/strongroom/internal/core/identity"
	"github.com/strongroom/strongroom/internal/core/mount"
	"github.com/strongroom/strongroom/internal/core/namespace"
	"github.com/strongroom/strongroom/internal/core/policy"
	"github.com/strongroom/strongroom/internal/core/token"
	"github.com/strongroom/strongroom/internal/storage"
)

// Preflight is where clients ask for a path's mount before they ask for the path. It does not use up a token of few uses.
const Preflight = "internal/ui/mounts/{path...}"

// OIDCAuthorize is the one open route whose handler checks policies, with CheckPolicies. It reports a denial as OAuth does.
const OIDCAuthorize = "oidc/provider/{name}/authorize"

// Call is one request inside the gateway.
type Call struct {
	Tx        *storage.Tx
	Place            // that the request is in
	Namespace string // its id
	Tree      *namespace.Tree
	Places    Places
	Wrap      Wrap             // of the answer
	Mount     *mount.Mounted   // that serves the request
	Token     *token.Token     // nil on a public route
	Home      *Place           // that Token, ACL and Identity are of: Place, or one above it
	Prefix    string           // of the paths in Place, as ACL knows them
	RawToken  string           // as the client sent it; never to be logged
	ACL       *policy.ACL      // nil on a public route
	Identity  *identity.Caller // of the token; nil for none
	Remote    netip.AddrPort
	Sudo      bool // the rule that allowed the request has the sudo capability
	// CheckPolicies checks the whole request as the gateway does on other routes. It is set on Self routes, if there is a token.
	CheckPolicies func() error
	// Auth is set by a handler that made or renewed a token.
	Auth *Auth
	// LeaseID is set by a handler that renewed a lease.
	LeaseID string
	// Settled is set by a handler that began background work: the answer waits for it a little, once the request is committed. An
	// answer that only says that the work has begun is left out if it is over by then.
	Settled func(context.Context) (bool, error)
	// AfterCommit is set by a handler whose response depends on work that may start only after the commit.
	AfterCommit AfterCommit
}

// AfterCommit runs once, after the request is committed. Its warnings are added to the response, and its error replaces the response.
type AfterCommit func(context.Context) (warnings []string, err error)

// Auth is the "auth" object of a response. LeaseDuration 0 is a token that
// never expires.
type Auth struct {
	ClientToken   string
	Token         *token.Token
	LeaseDuration time.Duration
	Home          *Place // that Token is of; nil: that of the call

	EntityID         string   // of the token's entity, as it is now; set by the gateway
	IdentityPolicies []string // that the entity and its groups add; set by the gateway
}
