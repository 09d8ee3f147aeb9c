package volume

import (
	"cmp"
	"encoding/json"
	"net/http"
	"net/url"
	"os"
	"strings"

	"github.com/hashicorp/vault/api"

	"github.com/strongroom/strongroom/internal/agent/config"
)

// maxForeignBody is twice what the Secrets Store CSI driver accepts for a volume by default, in bytes.
const maxForeignBody = 8 << 20

// isForeign reports whether a class's address or TLS settings can reach a server that the provider's would not.
func isForeign(class, provider config.Server) bool {
	if strings.HasPrefix(class.Address, "unix://") {
		return false
	}

	address, err := url.Parse(class.Address)
	if err != nil {
		return true
	}
	if strings.TrimRight(class.Address, "/") != strings.TrimRight(provider.Address, "/") {
		return true
	}

	if address.Scheme == "http" {
		return false // TLS settings do not apply
	}

	host := address.Hostname()
	sameServerName := strings.EqualFold(cmp.Or(class.ServerName, host), cmp.Or(provider.ServerName, host))
	if !sameServerName {
		return true // even without verification, because a proxy can route by this name
	}
	if provider.SkipVerify {
		return false // the provider itself accepts any certificate
	}

	sameCA := cmp.Or(class.CACert, class.CAPath) == cmp.Or(provider.CACert, provider.CAPath)
	return class.SkipVerify || !sameCA
}

func providerHeaders() map[string]any {
	var headers map[string]any
	_ = json.Unmarshal([]byte(os.Getenv(api.EnvVaultHeaders)), &headers) // with an invalid value, there is no client
	return headers
}

// foreignTransport reaches a server that a SecretProviderClass chose. It limits responses, and withholds the provider's
// VAULT_HEADERS, which may contain credentials.
type foreignTransport struct{ base http.RoundTripper }

func (t foreignTransport) RoundTrip(request *http.Request) (*http.Response, error) {
	request = request.Clone(request.Context())
	for name := range providerHeaders() {
		request.Header.Del(name)
	}

	response, err := t.base.RoundTrip(request)
	if err != nil {
		return nil, err
	}
	response.Body = http.MaxBytesReader(nil, response.Body, maxForeignBody)
	return response, nil
}
