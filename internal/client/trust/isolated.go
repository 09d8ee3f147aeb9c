package trust

import (
	"crypto/tls"
	"net/http"
	"time"

	"github.com/hashicorp/vault/api"
)

// IsolatedConfig is the configuration for another server than the one that the VAULT_ variables describe. It starts empty, so
// a variable that the client library adds later cannot reach that server. Only limits on requests come from the environment.
// HTTPS_PROXY applies too, because it describes the machine. Pass the result to NewIsolatedClient.
func IsolatedConfig() *api.Config {
	env := DefaultConfig()
	c := &api.Config{
		Error:            env.Error, // api.NewClient would fail too
		Timeout:          env.Timeout,
		MaxRetries:       env.MaxRetries,
		Backoff:          env.Backoff,
		Limiter:          env.Limiter,
		DisableRedirects: env.DisableRedirects,

		// Otherwise a clone reads VAULT_TOKEN, VAULT_NAMESPACE and VAULT_HEADERS.
		CloneToken:   true,
		CloneHeaders: true,

		HttpClient: &http.Client{
			Transport: &http.Transport{
				Proxy:               http.ProxyFromEnvironment,
				TLSClientConfig:     &tls.Config{MinVersion: tls.VersionTLS12},
				TLSHandshakeTimeout: 10 * time.Second,
				ForceAttemptHTTP2:   true,
				IdleConnTimeout:     90 * time.Second,
				MaxIdleConnsPerHost: 32,
			},
			// The library follows redirects itself.
			CheckRedirect: func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse },
		},
	}
	detectDeadPeers(c)
	return c
}

// NewIsolatedClient is api.NewClient, without the token, headers and wrapping that the library takes from the environment.
func NewIsolatedClient(c *api.Config) (*api.Client, error) {
	client, err := api.NewClient(c)
	if err != nil {
		return nil, err
	}

	client.ClearToken()
	client.SetHeaders(http.Header{api.RequestHeaderName: {"true"}})
	client.SetWrappingLookupFunc(func(_, _ string) string { return "" })
	return client, nil
}
