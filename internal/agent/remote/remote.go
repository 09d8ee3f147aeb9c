// Package remote owns how an agent speaks to the server: its client, what an error means, and how long to wait before another try.
package remote

import (
	"context"
	"errors"
	"math/rand/v2"
	"net"
	"net/http"
	"os"
	"slices"
	"strings"
	"time"

	"github.com/hashicorp/vault/api"

	"github.com/strongroom/strongroom/internal/agent/config"
	"github.com/strongroom/strongroom/internal/agent/trust"
)

// requestTimeout bounds one request, so that a server that hangs is asked again.
const requestTimeout = 30 * time.Second

// sharedConnections are enough for clients that ask seldom, but all at once when a secret changes.
const sharedConnections = 32

// New makes a client without a token for a feature: auto-auth, templating, proxying or caching.
func New(s config.Server, feature string) (*api.Client, error) {
	c := trust.DefaultConfig()
	if c.Error != nil {
		return nil, c.Error
	}
	c.Address, c.AgentAddress = s.Address, ""
	c.MaxRetries, c.CloneHeaders = 0, true
	c.DisableRedirects = c.DisableRedirects || s.NoRedirects
	if os.Getenv(api.EnvVaultClientTimeout) == "" {
		c.Timeout = requestTimeout
	}
	if s.Connections != nil {
		c.HttpClient.Transport = s.Connections
	} else if err := configureTLS(c, s); err != nil {
		return nil, err
	} else if transport, ok := c.HttpClient.Transport.(*http.Transport); ok {
		transport.DisableKeepAlives = slices.Contains(s.NoKeepAlive, feature)
		if socket, ok := strings.CutPrefix(s.Address, "unix://"); ok {
			// Not left to the client library: it would modify the shared transport in every Clone.
			c.Address, transport.Proxy = "http://localhost", nil
			transport.DialContext = func(ctx context.Context, _, _ string) (net.Conn, error) {
				return new(net.Dialer).DialContext(ctx, "unix", socket)
			}
		}
	}
	trust.Reconnect(c)
	client, err := api.NewClient(c)
	if err != nil {
		return nil, err
	}
	for name, values := range s.Headers {
		for _, value := range values {
			client.AddHeader(name, value)
		}
	}
	return CloneWith(client, s.Namespace, "")
}

// configureTLS has the client show and accept the configureTLS of s.
func configureTLS(c *api.Config, s config.Server) error {
	return trust.ConfigureTLS(c, api.TLSConfig{
		CACert: s.CACert, CAPath: s.CAPath, ClientCert: s.ClientCert, ClientKey: s.ClientKey, TLSServerName: s.ServerName, Insecure: s.SkipVerify,
	})
}

// NewSharedTransport are what many clients of one server may share.
func NewSharedTransport(s config.Server) (http.RoundTripper, error) {
	c := trust.DefaultConfig()
	if c.Error != nil {
		return nil, c.Error
	}
	if transport, ok := c.HttpClient.Transport.(*http.Transport); ok {
		transport.MaxConnsPerHost, transport.MaxIdleConnsPerHost = sharedConnections, sharedConnections
	}
	if err := configureTLS(c, s); err != nil {
		return nil, err
	}
	c.Address, c.AgentAddress = s.Address, ""
	trust.Reconnect(c)
	return c.HttpClient.Transport, nil
}

// CloneWith is client with another token and namespace; both may be empty.
func CloneWith(client *api.Client, namespace, token string) (*api.Client, error) {
	client, err := client.Clone()
	if err != nil {
		return nil, err
	}
	client.ClearToken() // a new client has what the environment says
	client.ClearNamespace()
	if token != "" {
		client.SetToken(token)
	}
	if namespace = strings.Trim(namespace, "/"); namespace != "" {
		client.SetNamespace(namespace)
	}
	return client, nil
}

// IsRejected is whether the server said no: another try without a change would hear the same. Anything else is a server that is away, sealed, busy or
// between two leaders.
func IsRejected(err error) bool {
	var respErr *api.ResponseError
	return errors.As(err, &respErr) && respErr.StatusCode >= 400 && respErr.StatusCode < 500 &&
		respErr.StatusCode != http.StatusTooManyRequests && respErr.StatusCode != http.StatusPreconditionFailed && respErr.StatusCode != http.StatusRequestTimeout
}

// IsForbidden is whether the server refused the token.
func IsForbidden(err error) bool {
	var respErr *api.ResponseError
	return errors.As(err, &respErr) && respErr.StatusCode == http.StatusForbidden
}

// Backoff is the wait before another try: it doubles from Least to Most.
type Backoff struct {
	Min, Max time.Duration
	next     time.Duration
}

// Next is how long to wait now, with some randomness, so that many agents do not come at once.
func (p *Backoff) Next() time.Duration {
	wait := min(max(p.next, p.Min), p.Max)
	p.next = 2 * wait
	return Jitter(wait)
}

// Reset begins at Least again.
func (p *Backoff) Reset() { p.next = 0 }

// Jitter is d, or up to a fifth less.
func Jitter(d time.Duration) time.Duration {
	return d - time.Duration(rand.Float64()*0.2*float64(d)) //nolint:gosec // no secret depends on it
}

// Sleep waits, and is false when ctx ended before that.
func Sleep(ctx context.Context, d time.Duration) bool {
	timer := time.NewTimer(d)
	defer timer.Stop()
	select {
	case <-timer.C:
		return true
	case <-ctx.Done():
		return false
	}
}
