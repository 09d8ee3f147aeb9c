// Package takeover owns the contract of engines and auth methods that take over
// what Vault or OpenBao have stored for the same type of mount
// (docs/format/foreign.md). Most of them put the stored record into the words of
// the API and have their own routes store it.
package takeover

import (
	"context"
	"encoding/json"
	"iter"
	"time"

	"github.com/strongroom/strongroom/engine"
)

// Importer is implemented by an engine that takes over another server's data.
type Importer interface {
	// Import writes into what it reads from. The mount serves nobody before it is
	// over. What cannot be imported is reported to into, and is not an error.
	// WithholdMount and Malformed leave out the mount. Other errors fail the whole import.
	Import(ctx context.Context, from Foreign, into Target) error
}

// Foreign is what the other server has stored for the mount. Records that are
// neither got nor passed over are reported as lost.
type Foreign interface {
	// Keys yields the keys that begin with prefix, in their order.
	Keys(prefix string) iter.Seq2[string, error]
	// Get returns the value of key, or nil if there is none.
	Get(key string) ([]byte, error)
	// Pass notes that the records that begin with prefix are known and not needed.
	Pass(prefix string) error
	// Return notes that the record at key was not understood: it is reported as lost.
	Return(key string) error
	// Backend is the UUID below which some engines keep their data.
	Backend() string
}

// Target takes what an Importer brings.
type Target interface {
	// Do runs do on the mount's data, once. Small writes are committed together.
	Do(ctx context.Context, do func(ctx context.Context, req *engine.Request) error) error
	// Write has the engine's own route at path store r, as a client's request would.
	// It fails closed: if r has a non-zero member that the route does not know, nothing is stored, because that
	// member may be a restriction. Drop harmless members first. Write reports a refusal, and returns no error for it.
	Write(ctx context.Context, path string, r Record) error
	// TryWrite is Write, and also returns whether r was stored.
	TryWrite(ctx context.Context, path string, r Record) (stored bool, err error)
	// Lost reports an ordinary loss at path, which is relative to the mount.
	Lost(path, reason string)
	// Alert reports a dangerous loss (see Report.Alert).
	Alert(path, reason string)
	// Note adds a remark or a next step, which is not a loss.
	Note(path, text string)
}

// ProofImporter is implemented by an auth method whose renewals need something from the login.
type ProofImporter interface {
	// ImportProof returns the engine.Grant.Proof of an imported token, or "" if it cannot be renewed. internal is what the other
	// server stored about the login. req has the mount's imported Storage.
	ImportProof(ctx context.Context, req *engine.Request, internal Record) (string, error)
}

// Lender is implemented by an Importer whose leases end something elsewhere.
type Lender interface {
	// Lent is what a lease keeps here (engine.Lease.Revoke) of what the other server
	// has lent. internal is what that server kept of it.
	Lent(internal Record) (revoke []byte, err error)
}

// LeaseImporter is implemented by a plugin, which needs more of a lease than a Lender or a ProofImporter does.
type LeaseImporter interface {
	// ImportLease returns the engine.Lease.Revoke of a secret, or the engine.Grant.Proof of a token.
	ImportLease(l Lease) ([]byte, error)
}

// Lease is what the other server stored about a secret or a login.
type Lease struct {
	Path        string // relative to the mount
	Internal    Record
	TTL, MaxTTL time.Duration
	Data        json.RawMessage // of a secret's response

	// Of a login.
	DisplayName, Alias string
	Groups             []string
	Period             time.Duration
}
