package bucket

import (
	"bytes"
	"context"
	"crypto/tls"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/netip"
	"strings"
	"sync/atomic"
	"time"

	"github.com/strongroom/strongroom/internal/base/egress"
	"github.com/strongroom/strongroom/internal/usertext"
)

const (
	maxErrorBody    = 64 << 10
	maxDocumentBody = 8 << 20 // a page of 1000 long keys, URL-encoded, takes 3 MiB

	// codeNotS3 replaces the body of an error response that is not S3's.
	codeNotS3 = "NotS3"
)

// transport cancels stalled requests, and bounds and checks responses before the library parses them.
type transport struct {
	base    *http.Transport
	timeout time.Duration
	observe func(netip.Addr) // may be nil
	skew    atomic.Int64     // how far our clock was ahead of the last response's Date, as a time.Duration
}

func newTransport(c Config) (*transport, error) {
	tlsConfig := &tls.Config{MinVersion: tls.VersionTLS12}
	if trim(c.CACert) != "" {
		var err error
		tlsConfig.RootCAs, err = usertext.CertPool(c.CACert, usertext.AnyPurpose)
		if err != nil {
			return nil, fmt.Errorf("the CA certificate for the bucket's endpoint: %w", err)
		}
	}

	return &transport{timeout: c.StallTimeout, observe: c.ObservePeer, base: &http.Transport{
		Proxy:                  http.ProxyFromEnvironment,
		DialContext:            (&net.Dialer{Timeout: 10 * time.Second}).DialContext,
		TLSClientConfig:        tlsConfig,
		IdleConnTimeout:        time.Minute,
		MaxResponseHeaderBytes: 64 << 10,
		DisableCompression:     true, // a snapshot is gzip, and must arrive as it was stored
	}}, nil
}

func (t *transport) RoundTrip(req *http.Request) (*http.Response, error) {
	if req.Method != http.MethodGet && req.Method != http.MethodHead {
		if err := egress.Check(req.Context()); err != nil { // a trial only reads
			return nil, err
		}
	}

	timeout := t.timeout
	if req.Method == http.MethodPost {
		timeout *= 4 // the server may assemble a large object before it responds
	}
	ctx, cancel := context.WithCancelCause(req.Context())
	req = req.WithContext(ctx)
	host := req.URL.Host // the timer runs in another goroutine, so it must not read req
	timer := time.AfterFunc(timeout, func() {
		cancel(&causeError{ErrUnavailable,
			fmt.Sprintf("the connection to %s stalled for %v; check the endpoint's address and the network", host, timeout)})
	})
	defer timer.Stop()

	var responded atomic.Bool
	if req.Body != nil {
		req.Body = &requestBody{ReadCloser: req.Body, progress: func() {
			if !responded.Load() {
				timer.Reset(timeout)
			}
		}}
	}

	resp, peer, err := t.send(req)
	responded.Store(true)
	if err != nil {
		cancel(nil)
		return nil, err
	}
	timer.Stop() // responseBody restarts it for each read

	var skew time.Duration
	if date, err := http.ParseTime(resp.Header.Get("Date")); err == nil {
		skew = time.Since(date)
	}
	t.skew.Store(int64(skew))

	resp.Body = &responseBody{resp.Body, timer, timeout, cancel}
	if err := checkResponse(req, resp); err != nil {
		return nil, err
	}

	if t.observe != nil && resp.StatusCode < 300 {
		t.observe(peer)
	}
	return resp, nil
}

// checkResponse buffers every body except that of an object. The library treats any web page as an empty listing,
// and any 404 as a missing object. A cluster that finds no snapshot may initialize itself, so both must be errors.
func checkResponse(req *http.Request, resp *http.Response) error {
	query := req.URL.Query()
	query.Del("versionId")
	failed := resp.StatusCode >= 300
	isListing := query.Has("list-type")
	isDownload := req.Method == http.MethodGet && len(query) == 0
	if !failed && isDownload && resp.Header.Get("Last-Modified") != "" {
		return nil
	}

	limit := int64(maxDocumentBody)
	if failed {
		limit = maxErrorBody
	}
	body, err := io.ReadAll(io.LimitReader(resp.Body, limit))
	resp.Body.Close()
	if err != nil {
		return err
	}

	switch {
	case resp.StatusCode == http.StatusBadRequest && req.URL.Scheme == "http" && bytes.Contains(body, []byte(" HTTPS ")):
		return &causeError{ErrEndpoint, req.URL.Host + " requires TLS; use https:// in the endpoint"}
	case failed && !bytes.Contains(body, []byte("<Code>")):
		body = []byte("<Error><Code>" + codeNotS3 + "</Code></Error>")
	case !failed && isDownload: // it has no Last-Modified header
		return notS3(req.URL.Host, resp.StatusCode)
	case !failed && isListing && !bytes.Contains(body, []byte("<ListBucketResult")):
		return notS3(req.URL.Host, resp.StatusCode)
	case !failed && req.Method == http.MethodDelete && !strings.Contains(resp.Header.Get("Content-Type"), "html"):
		resp.StatusCode = http.StatusNoContent // some servers respond with 200
	}

	resp.Body = io.NopCloser(bytes.NewReader(body))
	return nil
}

type requestBody struct {
	io.ReadCloser
	progress func()
}

func (b *requestBody) Read(p []byte) (int, error) {
	b.progress()
	return b.ReadCloser.Read(p)
}

// responseBody runs the timer only during a read, so that a slow consumer is not a stall.
type responseBody struct {
	body    io.ReadCloser
	timer   *time.Timer
	timeout time.Duration
	cancel  context.CancelCauseFunc
}

func (b *responseBody) Read(p []byte) (int, error) {
	b.timer.Reset(b.timeout)
	defer b.timer.Stop()
	return b.body.Read(p)
}

func (b *responseBody) Close() error {
	defer b.cancel(nil)
	return b.body.Close()
}
