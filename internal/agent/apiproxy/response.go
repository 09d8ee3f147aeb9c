package apiproxy

import (
	"bytes"
	"cmp"
	"maps"
	"net/http"
)

// recorder passes a response on and keeps a copy, unless the body is larger than maxBodySize.
type recorder struct {
	http.ResponseWriter
	status   int
	body     bytes.Buffer
	tooLarge bool
}

func (r *recorder) WriteHeader(status int) {
	r.status = status
	r.ResponseWriter.WriteHeader(status)
}

func (r *recorder) Write(part []byte) (int, error) {
	if r.body.Len()+len(part) > maxBodySize {
		r.tooLarge = true
	}
	if !r.tooLarge {
		r.body.Write(part)
	}
	return r.ResponseWriter.Write(part)
}

// Unwrap lets http.ResponseController flush the underlying ResponseWriter.
func (r *recorder) Unwrap() http.ResponseWriter { return r.ResponseWriter }

// bufferedResponse holds a response back, so that the cache can decide whether the client gets it.
type bufferedResponse struct {
	header http.Header
	status int // 0 if the request was canceled or timed out
	body   bytes.Buffer
}

func (b *bufferedResponse) Header() http.Header { return b.header }

func (b *bufferedResponse) WriteHeader(status int) { b.status = status }

func (b *bufferedResponse) Write(part []byte) (int, error) { return b.body.Write(part) }

// isOutage reports whether the server is unreachable, sealed or without a leader.
func (b *bufferedResponse) isOutage() bool {
	switch b.status {
	case 0, http.StatusBadGateway, http.StatusServiceUnavailable, http.StatusGatewayTimeout:
		return b.header.Get(noRetryHeader) == ""
	}
	return false
}

func (b *bufferedResponse) isInvalidToken() bool {
	return b.status == http.StatusForbidden && mentionsInvalidToken(b.body.Bytes())
}

func (b *bufferedResponse) writeTo(w http.ResponseWriter) {
	maps.Copy(w.Header(), b.header)
	w.WriteHeader(cmp.Or(b.status, http.StatusBadGateway))
	_, _ = w.Write(b.body.Bytes())
}
