// Package restkms is the REST client that the gcpckms and azurekeyvault seals share.
// It bounds requests, caches access tokens, and defines the stored format of a wrapped key.
package restkms

import (
	"bytes"
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/url"
	"strings"
	"time"

	"github.com/strongroom/strongroom/internal/storage/seal"
)

const (
	// Timeout limits one call of a seal, with all its requests.
	Timeout = 10 * time.Second

	dialTimeout = 5 * time.Second // shorter than Timeout, so that a host that drops packets is reported as unreachable
	maxResponse = 1 << 20
)

// newTransport keeps no idle connections: a seal is called minutes apart.
func newTransport() *http.Transport {
	return &http.Transport{
		Proxy:                  proxyForHTTPS(http.ProxyFromEnvironment),
		DialContext:            (&net.Dialer{Timeout: dialTimeout}).DialContext,
		DisableKeepAlives:      true,
		MaxResponseHeaderBytes: 64 << 10,
		// Key Vault may renegotiate, and Azure's own client allows it.
		TLSClientConfig: &tls.Config{MinVersion: tls.VersionTLS12, Renegotiation: tls.RenegotiateFreelyAsClient},
	}
}

// proxyForHTTPS never sends plain HTTP through a proxy. Only metadata servers use it,
// and a proxy would read the token, or return the identity of its own machine.
func proxyForHTTPS(proxy func(*http.Request) (*url.URL, error)) func(*http.Request) (*url.URL, error) {
	return func(r *http.Request) (*url.URL, error) {
		if r.URL.Scheme != "https" {
			return nil, nil
		}
		return proxy(r)
	}
}

// ParseEndpoint checks an address that will receive credentials, and returns it without a trailing slash.
func ParseEndpoint(address string) (string, error) {
	u, err := url.Parse(address)
	isHTTPS := err == nil && u.Scheme == "https" && u.Hostname() != ""
	if !isHTTPS || u.User != nil || strings.Trim(u.Path, "/") != "" || strings.ContainsAny(address, "?#") {
		return "", errors.New("must be an address of the form https://HOST or https://HOST:PORT")
	}
	return "https://" + strings.ToLower(u.Host), nil
}

// exchange sends one request and reads the whole response. It refuses redirects, which would take credentials to another host.
func exchange(transport http.RoundTripper, req *http.Request) (*http.Response, []byte, error) {
	host := req.URL.Host
	resp, err := transport.RoundTrip(req)
	if err != nil {
		return nil, nil, networkError(req.Context(), host, err)
	}
	defer resp.Body.Close()

	body, err := io.ReadAll(io.LimitReader(resp.Body, maxResponse+1))
	if err != nil {
		return nil, nil, networkError(req.Context(), host, err)
	}

	switch {
	case len(body) > maxResponse:
		return nil, nil, BadResponse(host, "more than 1 MiB")
	case resp.StatusCode >= 300 && resp.StatusCode < 400:
		return nil, nil, BadResponse(host, "a redirect, which the seal does not follow")
	}

	resp.Body = io.NopCloser(bytes.NewReader(body))
	return resp, body, nil
}

func networkError(ctx context.Context, host string, err error) error {
	var certificate *tls.CertificateVerificationError
	switch {
	case ctx.Err() != nil:
		return fmt.Errorf("%w: no response from %s (%w). Check the network and the status of the service", seal.ErrTimeout, host, ctx.Err())
	case errors.As(err, &certificate):
		return fmt.Errorf("%w: the certificate of %s is not trusted (%v). "+
			"Check this machine's clock and its trusted CA certificates (or SSL_CERT_FILE)", seal.ErrUnreachable, host, certificate.Err)
	}
	return fmt.Errorf("%w: the connection to %s failed (%w). Check DNS, the firewall and HTTPS_PROXY", seal.ErrUnreachable, host, err)
}

// BadResponse reports a response that violates the API. what describes the response.
func BadResponse(host, what string) error {
	return fmt.Errorf("%w: %s returned %s. Check the address, and any proxy in between", seal.ErrBadResponse, host, what)
}
