package vaultclient

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"io"
	"maps"
	"net"
	"net/http"
	"net/url"
	"strings"
	"sync"
	"time"

	vault "github.com/hashicorp/vault/api"

	"github.com/strongroom/strongroom/api/v1beta1"
	"github.com/strongroom/strongroom/internal/base/reconnect"
	"github.com/strongroom/strongroom/internal/operator/condition"
	"github.com/strongroom/strongroom/internal/usertext"
)

const (
	defaultTimeout = 10 * time.Second
	dialTimeout    = 3 * time.Second
	idleTransport  = time.Hour
	maxBody        = 8 << 20 // bytes of one answer
	maxIdlePerHost = 16
)

// Server says where a server is and how to trust it.
type Server struct {
	Address       string            // http://HOST:PORT or https://HOST:PORT
	CACert        string            // PEM; empty: the system's
	TLSServerName string            // empty: the address's
	SkipTLSVerify bool              // accept any certificate
	Headers       map[string]string // sent with every request
	Timeout       time.Duration     // of one request; 0: 10 s
}

// DialFunc opens a connection; net.Dialer.DialContext is one.
type DialFunc func(ctx context.Context, network, address string) (net.Conn, error)

// Redirect returns a DialFunc that connects to instead[address] where the map has the address (HOST:PORT), as curl's
// --connect-to does. The name that TLS checks stays the original.
func Redirect(instead map[string]string) DialFunc {
	dialer := &net.Dialer{Timeout: dialTimeout, KeepAlive: 15 * time.Second}
	return func(ctx context.Context, network, address string) (net.Conn, error) {
		if other, ok := instead[address]; ok {
			address = other
		}
		return dialer.DialContext(ctx, network, address)
	}
}

// transportKey is what connections may share.
type transportKey struct {
	address, caCert, tlsServerName string
	skipTLSVerify                  bool
}

// connections are the transports that are open, one for each way to reach and trust a server.
type connections struct {
	dial   DialFunc
	answer func(status int) // hears of every answer; 0: none

	mu   sync.Mutex
	open map[transportKey]*transport
}

func newConnections(dial DialFunc, answer func(status int)) *connections {
	return &connections{dial: dial, answer: answer, open: make(map[transportKey]*transport)}
}

type transport struct {
	http *reconnect.Transport
	used time.Time        // guarded by the mutex of connections
	tell func(status int) // of every answer; 0: none

	upgrade sync.Once
	http1   *http.Transport // set by upgrade
}

// RoundTrip bounds the response body, because the server may be anyone's.
func (t *transport) RoundTrip(request *http.Request) (*http.Response, error) {
	response, err := t.http.RoundTrip(request)
	if err != nil {
		t.tell(0)
		return nil, err
	}
	t.tell(response.StatusCode)
	response.Body = struct {
		io.Reader
		io.Closer
	}{&chargedReader{ctx: request.Context(), body: io.LimitReader(response.Body, maxBody)}, response.Body}
	return response, nil
}

// transport returns the shared transport of a server.
func (c *connections) transport(server Server) (*transport, error) {
	key := transportKey{server.Address, server.CACert, server.TLSServerName, server.SkipTLSVerify}
	c.mu.Lock()
	defer c.mu.Unlock()
	if shared, ok := c.open[key]; ok {
		shared.used = time.Now()
		return shared, nil
	}
	config := &tls.Config{
		MinVersion:         tls.VersionTLS12,
		ServerName:         server.TLSServerName,
		InsecureSkipVerify: server.SkipTLSVerify, //nolint:gosec // the resource asks for it
	}
	if server.CACert != "" {
		var err error
		if config.RootCAs, err = usertext.CertPool(server.CACert, usertext.Servers); err != nil {
			return nil, condition.Problemf(v1beta1.ReasonInvalidSpec, "the CA certificate of %s is not PEM", server.Address)
		}
	}
	shared := &transport{used: time.Now(), tell: c.answer, http: reconnect.New(&http.Transport{
		Proxy:                  http.ProxyFromEnvironment,
		DialContext:            c.dial,
		TLSClientConfig:        config,
		TLSHandshakeTimeout:    dialTimeout,
		ForceAttemptHTTP2:      true,
		MaxIdleConnsPerHost:    maxIdlePerHost,
		IdleConnTimeout:        90 * time.Second,
		MaxResponseHeaderBytes: 64 << 10,
		HTTP2:                  &http.HTTP2Config{MaxReceiveBufferPerStream: 256 << 10}, // fills while a response waits for its budget
	})}
	c.open[key] = shared
	return shared, nil
}

// closeIdle forgets the transports that nobody has used for idleTransport, or all of them, and closes their idle connections.
func (c *connections) closeIdle(all bool) {
	c.mu.Lock()
	defer c.mu.Unlock()
	maps.DeleteFunc(c.open, func(_ transportKey, t *transport) bool {
		old := all || time.Since(t.used) >= idleTransport
		if old {
			t.http.CloseIdleConnections()
		}
		return old
	})
}

// elsewhere refuses a redirect. To follow one would let whoever answers choose where the token goes, and have the operator
// ask addresses that a tenant cannot reach.
func elsewhere(*http.Request, []*http.Request) error {
	return errors.New("the server redirects to another address, but the operator does not follow redirects: use the address that the server redirects to")
}

// client returns a client without a token. Nothing of the operator's own environment reaches it: the VAULT_
// variables that NewClient reads are undone.
func (c *connections) client(server Server, namespace string, headers map[string]string) (*vault.Client, error) {
	address, err := url.Parse(server.Address)
	if err != nil || (address.Scheme != "http" && address.Scheme != "https") || address.Host == "" {
		return nil, condition.Problemf(v1beta1.ReasonInvalidSpec,
			"the address %q is not of the form http://HOST:PORT or https://HOST:PORT", server.Address)
	}
	shared, err := c.transport(server)
	if err != nil {
		return nil, err
	}
	config := &vault.Config{
		Address:          server.Address,
		HttpClient:       &http.Client{Transport: shared, CheckRedirect: elsewhere},
		DisableRedirects: true,
		CheckRetry:       isBehind, MaxRetries: behindRepeats, MinRetryWait: behindPause, MaxRetryWait: behindPause,
	}
	client, err := vault.NewClient(config)
	if err != nil {
		return nil, fmt.Errorf("create a client: %w", err)
	}
	client.ClearToken()
	client.ClearNamespace()
	client.SetWrappingLookupFunc(func(_, _ string) string { return "" })
	all := make(http.Header)
	all.Set(vault.RequestHeaderName, "true")
	for _, some := range []map[string]string{server.Headers, headers} {
		for name, value := range some {
			if strings.HasPrefix(http.CanonicalHeaderKey(name), "X-Vault-") {
				return nil, condition.Problemf(v1beta1.ReasonInvalidSpec, "the header %s cannot be set manually", name)
			}
			all.Set(name, value)
		}
	}
	client.SetHeaders(all)
	if namespace != "" {
		client.SetNamespace(namespace)
	}
	return client, nil
}

func (s Server) timeout() time.Duration {
	if s.Timeout > 0 {
		return s.Timeout
	}
	return defaultTimeout
}

// Health is what a server says to anyone.
type Health struct {
	Version   string
	ClusterID string // empty while the server is sealed
}

// probe asks the server, without a token, whether it can serve: an initialised and unsealed one can, if it has a
// leader.
func (c *connections) probe(ctx context.Context, server Server) (Health, error) {
	client, err := c.client(server, "", nil)
	if err != nil {
		return Health{}, err
	}
	ctx, cancel := context.WithTimeout(WithSmallResponses(ctx), server.timeout())
	defer cancel()
	status, err := client.Sys().SealStatusWithContext(ctx)
	var refused *Refused
	switch err := classify(server.Address, err); {
	case errors.As(err, &refused):
		return Health{}, unreachable(server.Address, refused.Error())
	case err != nil:
		return Health{}, err
	case !status.Initialized:
		return Health{Version: status.Version}, uninitialised(server.Address)
	case status.Sealed:
		return Health{Version: status.Version}, sealed(server.Address)
	}
	health := Health{Version: status.Version, ClusterID: status.ClusterID}
	leader, err := client.Sys().LeaderWithContext(ctx)
	switch err := classify(server.Address, err); {
	case errors.As(err, &refused): // it keeps that to itself
	case err != nil:
		return health, err
	case leader.HAEnabled && !leader.IsSelf && leader.LeaderAddress == "":
		return health, unreachable(server.Address, "its cluster has no leader: check that a majority of the nodes are running and unsealed")
	}
	return health, nil
}
