// Package remote creates the agent's API clients, classifies their errors, and computes retry delays.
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
	"github.com/strongroom/strongroom/internal/client/trust"
)

// requestTimeout lets a request to a hung server fail, so that it can be retried.
const requestTimeout = 30 * time.Second

// sharedConnections is the connection limit of a shared transport. The clients that share the transport are idle most of the
// time, but when a secret changes, they all send requests at once.
const sharedConnections = 32

// New returns a client for one feature: auto-auth, templating, proxying or caching. The client has no token.
func New(s config.Server, feature string) (*api.Client, error) {
	c := trust.DefaultConfig()
	if c.Error != nil {
		return nil, c.Error
	}

	c.Address, c.AgentAddress = s.Address, ""
	c.MaxRetries = 0
	c.CloneHeaders = true
	c.DisableRedirects = c.DisableRedirects || s.NoRedirects
	if os.Getenv(api.EnvVaultClientTimeout) == "" {
		c.Timeout = requestTimeout
	}

	if err := configureTransport(c, s, feature); err != nil {
		return nil, err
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

// configureTransport gives c the shared transport if there is one. Otherwise it configures c's own.
func configureTransport(c *api.Config, s config.Server, feature string) error {
	if s.Connections != nil {
		c.HttpClient.Transport = s.Connections
		return nil
	}

	if err := configureTLS(c, s); err != nil {
		return err
	}

	transport, ok := c.HttpClient.Transport.(*http.Transport)
	if !ok {
		return nil
	}
	transport.DisableKeepAlives = slices.Contains(s.NoKeepAlive, feature)

	if socket, ok := strings.CutPrefix(s.Address, "unix://"); ok {
		// Hide the unix:// address from the client library. If the library saw that address, every call to Clone would
		// replace the dialer of the shared transport.
		c.Address = "http://localhost"
		transport.Proxy = nil
		transport.DialContext = func(ctx context.Context, _, _ string) (net.Conn, error) {
			return new(net.Dialer).DialContext(ctx, "unix", socket)
		}
	}
	return nil
}

func configureTLS(c *api.Config, s config.Server) error {
	return trust.ConfigureTLS(c, api.TLSConfig{
		CACert:        s.CACert,
		CAPath:        s.CAPath,
		ClientCert:    s.ClientCert,
		ClientKey:     s.ClientKey,
		TLSServerName: s.ServerName,
		Insecure:      s.SkipVerify,
	})
}

// NewSharedTransport returns a transport that many clients of one server can share.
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

// CloneWith returns a copy of client with the given namespace and token. Either may be empty.
func CloneWith(client *api.Client, namespace, token string) (*api.Client, error) {
	client, err := client.Clone()
	if err != nil {
		return nil, err
	}

	client.ClearToken() // discard any token that the new client read from VAULT_TOKEN
	client.ClearNamespace()
	if token != "" {
		client.SetToken(token)
	}
	namespace = strings.Trim(namespace, "/")
	if namespace != "" {
		client.SetNamespace(namespace)
	}
	return client, nil
}

// TokenInfo is what a client needs to know before it looks a token up.
type TokenInfo struct {
	Token, Namespace string
	Policies         []string
	MayHaveUseLimit  bool // if so, a lookup consumes a use
}

// IsRejected reports whether the server rejected the request, so that a retry would fail too. Other errors mean that the server is
// unreachable, sealed, busy or electing a leader.
func IsRejected(err error) bool {
	var respErr *api.ResponseError
	if !errors.As(err, &respErr) {
		return false
	}

	switch respErr.StatusCode {
	case http.StatusTooManyRequests, http.StatusPreconditionFailed, http.StatusRequestTimeout:
		return false
	}
	return respErr.StatusCode >= 400 && respErr.StatusCode < 500
}

// IsForbidden reports whether the server responded with 403 Forbidden.
func IsForbidden(err error) bool {
	var respErr *api.ResponseError
	return errors.As(err, &respErr) && respErr.StatusCode == http.StatusForbidden
}

// IsInvalidToken reports whether the server rejected the token itself, as opposed to a request that its policies do not allow.
func IsInvalidToken(err error) bool {
	return IsForbidden(err) && strings.Contains(err.Error(), "invalid token")
}

// Jitter returns d, reduced by a random amount of up to 20%, so that many agents do not retry at the same time.
func Jitter(d time.Duration) time.Duration {
	return d - time.Duration(rand.Float64()*0.2*float64(d)) //nolint:gosec // no secret depends on it
}
