package heartbeat

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"strings"
	"syscall"
	"time"

	"github.com/strongroom/strongroom/internal/base/egress"
)

const requestTimeout = 15 * time.Second

func newClient() *http.Client {
	return &http.Client{
		Timeout:       requestTimeout,
		CheckRedirect: func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse },
		Transport: &http.Transport{
			Proxy:               http.ProxyFromEnvironment,
			DialContext:         (&egress.Dialer{Timeout: requestTimeout}).DialContext,
			TLSHandshakeTimeout: requestTimeout,
			DisableKeepAlives:   true,
		},
	}
}

func isUptimeKuma(address string) bool { return strings.Contains(address, "/api/push/") }

// sendPing uses GET, the only method that Uptime Kuma 1 accepts.
func (s *Sender) sendPing(ctx context.Context, address string) error {
	req, err := http.NewRequestWithContext(ctx, http.MethodGet, address, nil)
	if err != nil {
		return redact(err)
	}
	return s.send(req)
}

func (s *Sender) sendFailure(ctx context.Context, address, message string) error {
	if isUptimeKuma(address) {
		return s.sendKumaFailure(ctx, address, message)
	}

	req, err := http.NewRequestWithContext(ctx, http.MethodPost, address, strings.NewReader(message))
	if err != nil {
		return redact(err)
	}

	req.Header.Set("Content-Type", "text/plain; charset=utf-8")
	return s.send(req)
}

// sendKumaFailure rewrites the query. Uptime Kuma ignores a body, and the URL that it shows has status=up.
func (s *Sender) sendKumaFailure(ctx context.Context, address, message string) error {
	req, err := http.NewRequestWithContext(ctx, http.MethodGet, address, nil)
	if err != nil {
		return redact(err)
	}

	query := req.URL.Query()
	query.Set("status", "down")
	query.Set("msg", message)
	req.URL.RawQuery = query.Encode()
	return s.send(req)
}

// send never quotes the response, which may repeat the URL.
func (s *Sender) send(req *http.Request) error {
	req.Header.Set("User-Agent", "Strongroom")
	resp, err := s.client.Do(req)
	if err != nil {
		return redact(err)
	}
	defer resp.Body.Close()

	if resp.StatusCode/100 == 3 {
		return fmt.Errorf("the monitor responded with a redirect (%d), which is not followed: use the final URL", resp.StatusCode)
	}
	if resp.StatusCode/100 != 2 {
		return fmt.Errorf("the monitor responded with status %d", resp.StatusCode)
	}

	start, err := io.ReadAll(io.LimitReader(resp.Body, 512))
	if err != nil {
		return redact(err)
	}
	return checkContent(resp.Header, string(start))
}

// checkContent recognizes refusals that have status 200: those of Healthchecks.io, a login page, and an ntfy topic's page.
func checkContent(header http.Header, body string) error {
	body = strings.ToLower(strings.TrimSpace(body))

	// The type alone proves nothing, because many frameworks send a plain "OK" as HTML.
	isStaticPage := strings.HasPrefix(header.Get("Content-Type"), "text/html") && header.Get("Last-Modified") != ""

	switch {
	case body == "ok (not found)":
		return errors.New("the monitor has no check with this URL")
	case body == "ok (rate limited)":
		return errors.New("the monitor's rate limit was exceeded: raise the interval")
	case isStaticPage, strings.HasPrefix(body, "<!doctype html"), strings.HasPrefix(body, "<html"):
		return errors.New("the response is a web page: use the monitor's ping URL, and an ntfy topic only for failures")
	}
	return nil
}

// redact keeps only the kind of an error. Those of net/http quote the URL, its host or the response.
func redact(err error) error {
	if _, ok := errors.AsType[*net.DNSError](err); ok {
		return errors.New("the monitor's host name cannot be resolved")
	}
	if _, ok := errors.AsType[*tls.CertificateVerificationError](err); ok {
		return errors.New("the monitor's certificate has expired, names another host, or has an unknown CA: " +
			"add a private CA to SSL_CERT_DIR")
	}
	if netErr, ok := errors.AsType[net.Error](err); ok && netErr.Timeout() {
		return fmt.Errorf("the monitor did not respond within %s", requestTimeout)
	}
	if errno, ok := errors.AsType[syscall.Errno](err); ok {
		return fmt.Errorf("the monitor is unreachable: %w", errno)
	}
	return errors.New("the monitor sent no valid response: check the URL's scheme and port, and any proxy")
}
