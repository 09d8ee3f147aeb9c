package volume

import (
	"encoding/json"
	"net/http"
	"os"

	"github.com/hashicorp/vault/api"
)

// maxForeignBody is twice what the Secrets Store CSI driver accepts for a volume by default, in bytes.
const maxForeignBody = 8 << 20

// foreignTransport reaches a server that a SecretProviderClass chose. It limits responses, and withholds the provider's
// VAULT_HEADERS, which may contain credentials.
type foreignTransport struct{ base http.RoundTripper }

func (t foreignTransport) RoundTrip(request *http.Request) (*http.Response, error) {
	var private map[string]any
	_ = json.Unmarshal([]byte(os.Getenv(api.EnvVaultHeaders)), &private) // with an invalid value, there is no client
	request = request.Clone(request.Context())
	for name := range private {
		request.Header.Del(name)
	}

	response, err := t.base.RoundTrip(request)
	if err != nil {
		return nil, err
	}
	response.Body = http.MaxBytesReader(nil, response.Body, maxForeignBody)
	return response, nil
}
