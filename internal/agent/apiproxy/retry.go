package apiproxy

import (
	"bytes"
	"context"
	"errors"
	"io"
	"net"
	"net/http"
	"time"

	"github.com/strongroom/strongroom/internal/agent/remote"
	"github.com/strongroom/strongroom/internal/base/timing"
)

// maxRetryBodySize is the size of the largest request body that is buffered for retries.
const maxRetryBodySize = 1 << 20

// noRetryHeader marks an error response if the server did part of the request.
const noRetryHeader = "X-Strongroom-No-Retry"

type noRetriesKey struct{}

func withoutRetries(ctx context.Context) context.Context {
	return context.WithValue(ctx, noRetriesKey{}, true)
}

// retryTransport retries a request only if the request is known to have had no effect. That is the case if the connection could
// not be established, or if the node responded that it cannot serve requests.
type retryTransport struct {
	next    http.RoundTripper
	retries int
}

// RoundTrip implements http.RoundTripper.
func (p *retryTransport) RoundTrip(r *http.Request) (*http.Response, error) {
	wantsRetries := p.retries > 0 && r.Context().Value(noRetriesKey{}) == nil
	retryable := wantsRetries && r.Header.Get("Upgrade") == "" && r.URL.Path != "/v1/sys/health"
	hasBody := r.Body != nil && r.Body != http.NoBody
	fitsBuffer := r.ContentLength >= 0 && r.ContentLength <= maxRetryBodySize
	if hasBody && !fitsBuffer {
		retryable = false
	}

	var body []byte
	if retryable && hasBody {
		var err error
		body, err = io.ReadAll(r.Body)
		if err != nil {
			return nil, err
		}
		_ = r.Body.Close()
	}

	var backoff time.Duration
	for attempt := 0; ; attempt++ {
		if body != nil {
			r = r.Clone(r.Context())
			r.Body = io.NopCloser(bytes.NewReader(body))
			// GetBody lets net/http retry on a new connection if the old connection closed before the request was sent.
			r.GetBody = func() (io.ReadCloser, error) { return io.NopCloser(bytes.NewReader(body)), nil }
		}

		response, err := p.next.RoundTrip(r)
		if !retryable || attempt >= p.retries || !wasNotServed(response, err) {
			return response, err
		}

		if response != nil {
			_ = response.Body.Close()
		}
		backoff = timing.NextBackoff(backoff, 250*time.Millisecond, time.Second)
		if !timing.Sleep(r.Context(), remote.Jitter(backoff)) {
			return nil, r.Context().Err()
		}
	}
}

func wasNotServed(response *http.Response, err error) bool {
	var opErr *net.OpError
	if err != nil {
		return errors.As(err, &opErr) && opErr.Op == "dial"
	}
	if response.Header.Get(noRetryHeader) != "" {
		return false
	}
	return response.StatusCode == http.StatusServiceUnavailable || response.StatusCode == http.StatusPreconditionFailed
}
