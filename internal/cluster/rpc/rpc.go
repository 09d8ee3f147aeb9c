// Package rpc encodes, limits and decodes the requests between members. Released nodes depend on the wire form.
package rpc

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"time"

	"github.com/strongroom/strongroom/internal/storage/secret"
)

const defaultMaxResponse = 1 << 20

// Route is one kind of request on the cluster port. Req and Resp are sent as JSON, except for None, Raw and Key.
type Route[Req, Resp any] struct {
	Method      string
	Path        string
	Timeout     time.Duration // 0: only the caller's context applies
	MaxRequest  int64         // in bytes; required unless Req is None
	MaxResponse int64         // in bytes; 0: 1 MiB
}

// None is a request or response without a body.
type None struct{}

// Raw is a request that is sent unencoded.
type Raw []byte

// Key is a response that is sent unencoded, so that no encoder keeps a copy. The server zeroes it after sending.
type Key struct{ secret.Bytes }

// Caller is implemented by *member.Member.
type Caller interface {
	PeerTransport(addr string) http.RoundTripper
}

// WithQuery returns a route whose Call sends query, which must be escaped already.
func (r Route[Req, Resp]) WithQuery(query string) Route[Req, Resp] {
	r.Path += "?" + query
	return r
}

// Call sends req to the node at addr. Any status but 200 is an error; see Status.
func (r Route[Req, Resp]) Call(ctx context.Context, from Caller, addr string, req Req) (Resp, error) {
	var out Resp
	body, err := encodeRequest(req)
	if err != nil {
		return out, err
	}

	if r.Timeout > 0 {
		var cancel context.CancelFunc
		ctx, cancel = context.WithTimeout(ctx, r.Timeout)
		defer cancel()
	}

	request, err := http.NewRequestWithContext(ctx, r.Method, "https://"+addr+r.Path, body)
	if err != nil {
		return out, err
	}
	resp, err := from.PeerTransport(addr).RoundTrip(request)
	if err != nil {
		return out, err
	}

	err = readResponse(resp, cmp.Or(r.MaxResponse, defaultMaxResponse), &out)
	return out, err
}

func encodeRequest(req any) (io.Reader, error) {
	switch req := req.(type) {
	case None:
		return nil, nil
	case Raw:
		return bytes.NewReader(req), nil
	default:
		body, err := json.Marshal(req)
		return bytes.NewReader(body), err
	}
}

// ReadResponse decodes a response as Call does. It is for nodes that have not joined yet, and so use the API port.
func ReadResponse(resp *http.Response, out any) error {
	return readResponse(resp, defaultMaxResponse, out)
}

func readResponse(resp *http.Response, limit int64, out any) error {
	defer resp.Body.Close()

	if key, ok := out.(*Key); ok && resp.StatusCode == http.StatusOK {
		return key.read(resp.Body)
	}

	body, err := io.ReadAll(io.LimitReader(resp.Body, limit))
	if err != nil {
		return err
	}
	if resp.StatusCode != http.StatusOK {
		return &responseError{resp.StatusCode, fmt.Sprintf("%s: %s", resp.Status, bytes.TrimSpace(body))}
	}

	if _, ok := out.(*None); ok {
		return nil
	}
	return json.Unmarshal(body, out)
}

func (k *Key) read(r io.Reader) error {
	key := make(secret.Bytes, secret.KeySize)
	if _, err := io.ReadFull(r, key); err != nil {
		key.Zero()
		return fmt.Errorf("the peer's response is not a key: %w", err)
	}

	k.Bytes = key
	return nil
}

type responseError struct {
	status int
	text   string
}

func (e *responseError) Error() string { return e.text }

// Status returns the status of the response that caused err, or 0 if no error status did.
func Status(err error) int {
	if e, ok := errors.AsType[*responseError](err); ok {
		return e.status
	}
	return 0
}
