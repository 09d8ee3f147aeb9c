package restkms

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"net/http"
	"strings"
	"sync/atomic"
	"time"

	"github.com/strongroom/strongroom/internal/storage/seal"
)

// Token is an OAuth 2.0 access token.
type Token struct {
	Value  string
	Expiry time.Time
	Header http.Header // sent with the token; may be nil
}

// Identity is one source of access tokens. A client has exactly one, so a failure never falls back to another identity.
type Identity struct {
	Name   string // for errors: "the client secret"
	Remedy string // what to do if the cloud refuses it
	// Fetch gets a new token, and sends all its requests with client.
	Fetch func(ctx context.Context, client *http.Client) (Token, error)
}

// Client calls a key service as one identity.
type Client struct {
	transport http.RoundTripper
	identity  Identity
	token     atomic.Pointer[Token]
}

// refreshMargin is how long before its expiry a token is replaced.
const refreshMargin = 5 * time.Minute

// NewClient makes no connection. A nil transport uses the system's CA certificates and HTTPS_PROXY.
func NewClient(transport http.RoundTripper, identity Identity) *Client {
	if transport == nil {
		transport = newTransport()
	}
	return &Client{transport: transport, identity: identity}
}

// Post sends in as JSON, and decodes the response into out. A status other than 200 is a *StatusError.
func (c *Client) Post(ctx context.Context, url string, in, out any) error {
	body, err := json.Marshal(in)
	if err != nil {
		return err
	}
	defer clear(body)

	if token := c.token.Load(); token != nil && time.Until(token.Expiry) > refreshMargin {
		err := c.post(ctx, url, token, body, out)
		status, isStatus := errors.AsType[*StatusError](err)
		tokenRejected := isStatus && status.Status == http.StatusUnauthorized
		if !tokenRejected {
			return err
		}
		c.token.Store(nil) // revoked, or the clock was corrected after a power cut
	}

	token, err := c.fetchToken(ctx)
	if err != nil {
		return fmt.Errorf("log in with %s: %w", c.identity.Name, err)
	}
	c.token.Store(token)
	return c.post(ctx, url, token, body, out)
}

func (c *Client) post(ctx context.Context, url string, token *Token, body []byte, out any) error {
	// The transport may still read the request after it has returned, so it gets a copy that Post does not clear.
	req, err := http.NewRequestWithContext(ctx, http.MethodPost, url, bytes.NewReader(bytes.Clone(body)))
	if err != nil {
		return err
	}
	maps.Copy(req.Header, token.Header)
	req.Header.Set("Authorization", "Bearer "+token.Value)
	req.Header.Set("Content-Type", "application/json")
	req.Header.Set("User-Agent", "strongroom")

	resp, response, err := exchange(c.transport, req)
	if err != nil {
		return err
	}
	defer clear(response)

	if resp.StatusCode != http.StatusOK {
		return parseStatus(req.URL.Host, resp.StatusCode, response)
	}
	if err := json.Unmarshal(response, out); err != nil {
		return BadResponse(req.URL.Host, "a body that is not the expected JSON")
	}
	return nil
}

// fetchToken classifies a failure by the last response. The clouds' libraries flatten their errors, and quote whole responses in them.
func (c *Client) fetchToken(ctx context.Context) (*Token, error) {
	observer := &loginTransport{ctx: ctx, next: c.transport}
	token, err := c.identity.Fetch(ctx, &http.Client{Transport: observer})
	isWellFormed := token.Value != "" && !strings.ContainsFunc(token.Value, func(r rune) bool { return r <= ' ' || r > '~' })
	if err == nil && isWellFormed {
		return &token, nil
	}

	last := observer.last.Load() // nil if Fetch sent no request
	switch {
	case last == nil && ctx.Err() != nil:
		return nil, networkError(ctx, "the identity provider", ctx.Err())
	case last == nil:
		return nil, fmt.Errorf("%w: %v. %s", seal.ErrRefused, err, c.identity.Remedy)
	case last.err != nil:
		return nil, last.err
	case last.status == nil: // the request succeeded
		return nil, BadResponse(last.host, "no valid access token")
	case last.status.temporary():
		return nil, last.status.Unexpected()
	}
	return nil, last.status.Explain(seal.ErrRefused, c.identity.Remedy)
}

// loginTransport applies the seal's context and limits to a library's requests, and records the last outcome.
type loginTransport struct {
	ctx  context.Context
	next http.RoundTripper
	last atomic.Pointer[outcome]
}

type outcome struct {
	host   string
	err    error
	status *StatusError // nil after a success
}

func (t *loginTransport) RoundTrip(req *http.Request) (*http.Response, error) {
	resp, body, err := exchange(t.next, req.WithContext(t.ctx))
	last := &outcome{host: req.URL.Host, err: err}
	if err == nil && resp.StatusCode >= 400 {
		last.status = parseStatus(last.host, resp.StatusCode, body)
	}
	t.last.Store(last)
	return resp, err
}
