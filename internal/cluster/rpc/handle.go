package rpc

import (
	"context"
	"encoding/json"
	"errors"
	"io"
	"net/http"
	"net/url"

	"github.com/strongroom/strongroom/internal/cluster"
)

// Request is what a handler receives. The body is unread, so that the handler can check the sender first.
type Request[Req any] struct {
	PeerID string // from the sender's certificate
	Query  url.Values
	Body   io.Reader // fails with *http.MaxBytesError beyond the route's MaxRequest
}

// Decode reads the body.
func (r Request[Req]) Decode() (req Req, err error) {
	if raw, ok := any(&req).(*Raw); ok {
		*raw, err = io.ReadAll(r.Body)
	} else {
		err = json.NewDecoder(r.Body).Decode(&req)
	}
	return req, err
}

// Handle registers serve for the route. The peer gets an error's text, with status 503 unless the error is from Error.
func (r Route[Req, Resp]) Handle(mux *http.ServeMux, serve func(context.Context, Request[Req]) (Resp, error)) {
	mux.HandleFunc(r.Method+" "+r.Path, func(w http.ResponseWriter, req *http.Request) {
		id, _ := cluster.PeerID(req.Context())
		body := http.MaxBytesReader(w, req.Body, r.MaxRequest)

		resp, err := serve(req.Context(), Request[Req]{PeerID: id, Query: req.URL.Query(), Body: body})
		if err != nil {
			writeError(w, err)
			return
		}
		writeResponse(w, resp)
	})
}

// writeResponse ignores errors, because a peer that disconnected retries.
func writeResponse(w http.ResponseWriter, resp any) {
	switch resp := resp.(type) {
	case None:
	case Key:
		defer resp.Zero()
		w.Header().Set("Content-Type", "application/octet-stream")
		_, _ = w.Write(resp.Bytes)
	default:
		w.Header().Set("Content-Type", "application/json")
		_ = json.NewEncoder(w).Encode(resp)
	}
}

func writeError(w http.ResponseWriter, err error) {
	status := http.StatusServiceUnavailable
	if e, ok := errors.AsType[*handlerError](err); ok {
		status = e.status
	}
	http.Error(w, err.Error(), status)
}

// Error returns an error that sets the status of a handler's response.
func Error(status int, text string) error { return &handlerError{status, text} }

// handlerError is distinct from responseError, so that a handler never passes on the status of a third node.
type handlerError struct {
	status int
	text   string
}

func (e *handlerError) Error() string { return e.text }
