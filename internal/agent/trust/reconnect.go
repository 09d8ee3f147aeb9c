package trust

import (
	"cmp"
	"net/http"
	"strings"

	"github.com/hashicorp/vault/api"

	"github.com/strongroom/strongroom/internal/reconnect"
)

// Reconnect makes the clients of c drop their connections to a sealed server. Call it after setting the address and TLS, because
// the client library can only configure a plain http.Transport. Reconnect does nothing if c prints curl commands or uses a Unix
// socket, because the library needs a plain transport for both. A Unix socket has only one server anyway.
func Reconnect(c *api.Config) {
	base, plain := c.HttpClient.Transport.(*http.Transport)
	if plain && !c.OutputCurlString && !strings.HasPrefix(cmp.Or(c.AgentAddress, c.Address), "unix://") {
		c.HttpClient.Transport = reconnect.New(base)
	}
}
