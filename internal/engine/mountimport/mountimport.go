// Package mountimport defines how secrets engines and auth methods import the data that Vault or OpenBao stored for a mount of the
// same type (docs/format/vault-storage.md). Most importers convert each stored record to an API request, and send that request to their
// own engine's routes.
package mountimport

import (
	"context"
	"encoding/json"
	"iter"
	"time"

	"github.com/strongroom/strongroom/internal/engine"
)

// Importer is implemented by an engine that can import another server's data.
type Importer interface {
	// Import copies the mount's data from the old server to the new mount. The mount serves no requests until the import has
	// finished. If some data cannot be imported, Import lists that data in the import report instead of returning an error. If
	// Import returns an error from WithholdMount or Malformed, this mount is skipped and the import continues. Any other error fails
	// the whole import.
	Import(ctx context.Context, from Source, into Target) error
}

// Source gives access to the records that the old server stored for the mount. Records that are neither read nor skipped are
// reported as not imported.
type Source interface {
	// Keys yields the keys that begin with prefix, in sorted order.
	Keys(prefix string) iter.Seq2[string, error]
	// Get returns the value of key, or nil if there is none.
	Get(key string) ([]byte, error)
	// Skip marks the records whose keys begin with prefix as not needed, so that the report does not list them.
	Skip(prefix string) error
	// MarkUnread marks the record at key as unread, so it is reported as not imported. Use it for a record that cannot be parsed.
	MarkUnread(key string) error
	// BackendUUID returns the mount's backend UUID on the old server. Some engines use that UUID as a storage prefix.
	BackendUUID() string
}

// Target is the mount that an Importer writes to.
type Target interface {
	// Do runs the callback exactly once, with a request that gives access to the mount's storage. Writes from several calls may be
	// committed in one batch.
	Do(ctx context.Context, do func(ctx context.Context, req *engine.Request) error) error
	// Write stores r by sending it to the engine's route at path, as if a client had sent it. It fails closed: if r has a non-zero field
	// that the route does not accept, nothing is stored, because that field might restrict access. The caller must therefore first
	// remove any such field that is safe to ignore. If the route rejects the record, Write reports it as not imported and returns nil.
	Write(ctx context.Context, path string, r Record) error
	// TryWrite is like Write, but also returns whether r was stored.
	TryWrite(ctx context.Context, path string, r Record) (stored bool, err error)
	// ReportLoss reports an item as not imported. The path is relative to the mount.
	ReportLoss(path, reason string)
	// Alert is like ReportLoss, but marks the item as a security risk (see Report.Alert).
	Alert(path, reason string)
	// Note adds a remark or a next step to the report. Notes do not affect Report.Complete.
	Note(path, text string)
}

// ProofImporter is implemented by an auth method whose token renewals need data that was saved at login.
type ProofImporter interface {
	// ImportProof returns an imported token's renewal data (engine.Grant.Proof), or "" if the token cannot be renewed. The Record
	// holds the data that the old server stored at login. The request's Storage contains the mount's imported data.
	ImportProof(ctx context.Context, req *engine.Request, internal Record) (string, error)
}

// RevocationImporter is implemented by an Importer whose secrets must be revoked when their leases expire.
type RevocationImporter interface {
	// ImportRevocation converts the internal data that the old server stored with a lease. The result becomes the Revoke field of
	// the imported engine.Lease.
	ImportRevocation(internal Record) (revoke []byte, err error)
}

// LeaseImporter is implemented by plugins, which need more of a lease's fields to import it than built-in engines do.
type LeaseImporter interface {
	// ImportLease converts a lease. For a secret's lease, it returns the revocation data (engine.Lease.Revoke). For a token's lease,
	// it returns the renewal data (engine.Grant.Proof).
	ImportLease(l Lease) ([]byte, error)
}

// Lease is the old server's record of a lease on a secret or on a login's token.
type Lease struct {
	Path        string // relative to the mount
	Internal    Record
	TTL, MaxTTL time.Duration
	Data        json.RawMessage // the data of the response that issued the secret

	// The remaining fields are set only for a login.
	DisplayName, Alias string
	Groups             []string
	Period             time.Duration
}
