// Package reconnect provides an HTTP transport that drops its connection to a sealed server.
//
// A Kubernetes Service or a TCP load balancer picks a server for each connection. A client that keeps its connection to a sealed server
// therefore never reaches the unsealed ones. A sealed Strongroom closes the connection itself, but Vault does not, so all our
// clients use this transport.
package reconnect

import (
	"bytes"
	"crypto/tls"
	"io"
	"net"
	"net/http"
	"net/http/httptrace"
	"strings"
	"sync/atomic"
	"time"
)

// maxStatus is how many bytes of a seal status are searched for the field "sealed".
const maxStatus = 4 << 10

// Transport stops using a connection once its server responds that it is unavailable. It never retries a request or interrupts one in
// flight. It is safe for concurrent use.
type Transport struct {
	current atomic.Pointer[http.Transport]
}

// New wraps base, which may still be configured until the first request.
func New(base *http.Transport) *Transport {
	t := &Transport{}
	t.current.Store(base)
	return t
}

// Base returns the http.Transport that rt is or wraps, to configure or clone it.
func Base(rt http.RoundTripper) (*http.Transport, bool) {
	if t, ok := rt.(*Transport); ok {
		return t.current.Load(), true
	}
	base, ok := rt.(*http.Transport)
	return base, ok
}

func (t *Transport) CloseIdleConnections() { t.current.Load().CloseIdleConnections() }

// RoundTrip implements http.RoundTripper.
func (t *Transport) RoundTrip(request *http.Request) (*http.Response, error) {
	var used atomic.Pointer[net.Conn]
	trace := &httptrace.ClientTrace{GotConn: func(info httptrace.GotConnInfo) { used.Store(&info.Conn) }}

	base := t.current.Load()
	response, err := base.RoundTrip(request.WithContext(httptrace.WithClientTrace(request.Context(), trace)))
	if err != nil {
		return response, err
	}
	if response.Close || !unavailable(request, response) {
		return response, nil
	}

	if response.ProtoMajor >= 2 {
		t.replace(base)
		response.Body = closeAfter{response.Body, base.CloseIdleConnections} // a busy connection closes at its idle timeout
	} else if conn := used.Load(); conn != nil {
		retire(*conn, response)
	}
	return response, nil
}

// replace gives later requests a new connection pool. HTTP/2 has one connection for all requests, and net/http cannot
// take it out of the pool without interrupting them.
func (t *Transport) replace(old *http.Transport) {
	next := old.Clone()
	next.TLSNextProto = nil // the cloned map would lead back to the old pool
	next.ForceAttemptHTTP2 = true
	t.current.CompareAndSwap(old, next)
}

// retire closes one HTTP/1 connection. The others stay open: they may lead to unsealed servers, and a busy client that dropped all of
// them at each sealed response would never settle.
//
// net/http hands the connection to the next request as soon as the body has been read, which is before it can be closed here. The
// deadline makes that request fail before it sends a byte, and net/http then moves it to another connection. Without a body, the
// connection is already back in the pool, so a request just sent on it is left to finish.
func retire(conn net.Conn, response *http.Response) {
	if secure, ok := conn.(*tls.Conn); ok {
		// A TLS shutdown makes the server close first. net/http would then fail the next request instead of moving it.
		conn = secure.NetConn()
	}

	_ = conn.SetWriteDeadline(time.Unix(1, 0)) // fails only if the connection is closed
	if response.Body != http.NoBody {
		response.Body = closeAfter{response.Body, func() { _ = conn.Close() }}
	}
}

// unavailable reports whether the server is sealed, not initialized (501 from sys/health) or otherwise unable to serve.
func unavailable(request *http.Request, response *http.Response) bool {
	switch response.StatusCode {
	case http.StatusServiceUnavailable, http.StatusNotImplemented:
		return true
	case http.StatusOK:
		return strings.HasSuffix(request.URL.Path, "/v1/sys/seal-status") && reportsSealed(response)
	}
	return false
}

// reportsSealed reads a seal status up to the value of "sealed", and puts back what it has read. It reads single bytes
// because it must stop before the end of the body: see retire.
func reportsSealed(response *http.Response) bool {
	body := response.Body
	var read, compact []byte // compact is read without white space
	sealed := false

	b := make([]byte, 1)
	for len(read) < maxStatus {
		if _, err := io.ReadFull(body, b); err != nil {
			break // the caller's next read fails in the same way
		}
		read = append(read, b[0])

		if b[0] <= ' ' {
			continue
		}
		if bytes.HasSuffix(compact, []byte(`"sealed":`)) {
			sealed = b[0] == 't'
			break
		}
		compact = append(compact, b[0])
	}

	response.Body = struct {
		io.Reader
		io.Closer
	}{io.MultiReader(bytes.NewReader(read), body), body}
	return sealed
}

// closeAfter is a body that calls a function once it is closed.
type closeAfter struct {
	io.ReadCloser
	then func()
}

func (c closeAfter) Close() error {
	defer c.then()
	return c.ReadCloser.Close()
}
