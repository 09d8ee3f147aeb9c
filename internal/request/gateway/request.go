package gateway

import (
	"context"
	"crypto/x509"
	"net/http"
	"net/netip"
	"time"

	"github.com/strongroom/strongroom/engine"
	"github.com/strongroom/strongroom/internal/core/quota"
	"github.com/strongroom/strongroom/internal/core/token"
	"github.com/strongroom/strongroom/internal/request/call"
	"github.com/strongroom/strongroom/internal/request/openapi"
	"github.com/strongroom/strongroom/internal/storage"
)

// Request is what a client asks.
type Request struct {
	ID        string
	Operation engine.Operation // Update for what may turn out a Create
	Namespace string           // as namespace.CheckBase returns it; Path may go further below
	Path      string           // below /v1/
	Token     string
	Body      []byte
	Query     map[string][]string
	Header    http.Header
	Remote    netip.AddrPort
	// Rate is set by Serve: what a rate limit says of the request; nil: nothing. A
	// client is to be shown it if ShowRate, or if it was refused.
	Rate     *quota.Verdict
	ShowRate bool
	Peer     []*x509.Certificate // see engine.Request
	WrapTTL  time.Duration       // has the answer wrapped for as long; 0: not at all
	Snapshot SnapshotRef
	Head     bool // the client discards the response
	Guarded  bool // for Record: the token's rules must allow it

	// Caller is who asks when it is the server itself, in the place of a token. Nothing
	// that a client sends sets it.
	Caller *token.Token
	// Beside, if set, writes what is to be committed together with the request, which
	// it may refuse. It runs once an attempt.
	Beside func(ctx context.Context, tx *storage.Tx, resp *Response) error

	memo engine.Memo // what the handler keeps over its attempts
}

// Response is the whole answer. Without Data, Auth or warnings it is empty.
type Response struct {
	engine.Response
	WrapInfo  *call.WrapInfo // stands for all the rest
	Empty     bool
	Embedded  bool // the client gets the whole response as a JSON string, in data.response
	Auth      *call.Auth
	MFA       *openapi.MFARequirement // what a login needs before there is an Auth
	MountType string
	LeaseID   string
	Route     *engine.Route // that answered

	act   func(ctx context.Context) error // the effect of a lease, once it is durable
	acted func()                          // to be called once it is over

	completion *completion // nil unless act completes the response

	settled     func(context.Context) (bool, error) // see call.Call
	afterCommit call.AfterCommit
}
