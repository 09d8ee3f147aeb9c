package gateway

import (
	"context"
	"crypto/x509"
	"net/http"
	"net/netip"
	"time"

	"github.com/strongroom/strongroom/internal/core/quota"
	"github.com/strongroom/strongroom/internal/core/token"
	"github.com/strongroom/strongroom/internal/engine"
	"github.com/strongroom/strongroom/internal/request/call"
	"github.com/strongroom/strongroom/internal/request/openapi"
	"github.com/strongroom/strongroom/internal/storage"
)

// Request is a client's API request.
type Request struct {
	ID        string
	Operation engine.Operation // Update also covers Create
	Namespace string           // as namespace.CheckBase returns it; Path may name a descendant
	Path      string           // below /v1/
	Token     string
	Body      []byte
	Query     map[string][]string
	Header    http.Header
	Remote    netip.AddrPort
	// PublicSource is the part of Remote that the client cannot choose. It is set only for a request to a public listener.
	PublicSource netip.Addr
	// Rate is the rate limit's verdict, or nil. Serve sets it if the client should see it: with ShowRate, or after a refusal.
	Rate     *quota.Verdict
	ShowRate bool
	Peer     []*x509.Certificate // see engine.Request
	WrapTTL  time.Duration       // 0: the response is not wrapped
	Snapshot SnapshotRef
	Head     bool // the client discards the response
	Guarded  bool // for Record: the token's policies must allow the request

	// Caller replaces Token in the server's own requests. Client input never sets it.
	Caller *token.Token
	// Beside, if set, adds writes to the request's transaction, and may refuse the request. It runs once per attempt.
	Beside func(ctx context.Context, tx *storage.Tx, resp *Response) error

	memo engine.Memo // the handler's state across retries
}

// Response is the complete API response. It is empty if it has no Data, Auth or warnings.
type Response struct {
	engine.Response
	WrapInfo  *call.WrapInfo // replaces all other fields
	Empty     bool
	Embedded  bool // the client gets the whole response as a JSON string, in data.response
	Auth      *call.Auth
	MFA       *openapi.MFARequirement // set instead of Auth while a login awaits MFA
	MountType string
	LeaseID   string
	Route     *engine.Route // the route that served the request

	act   func(ctx context.Context) error // creates the secret once its lease is durable
	acted func()                          // must be called when createSecret has finished or is skipped

	completion *completion // nil unless act completes the response

	settled     func(context.Context) (bool, error) // see call.Call
	afterCommit call.AfterCommit
}
