package trust

import (
	"cmp"
	"net/http"
	"strings"

	"github.com/hashicorp/vault/api"

	"github.com/strongroom/strongroom/internal/base/reconnect"
)

// Reconnect makes clients that use c drop their connections when the server is sealed. Call it after setting the address and TLS
// options: Reconnect wraps the http.Transport, and the client library cannot configure a wrapped transport. Reconnect does
// nothing if c prints curl commands or uses a Unix socket, because the library needs an unwrapped transport for both. With a Unix
// socket, reconnecting would reach the same server anyway.
func Reconnect(c *api.Config) {
	base, plain := c.HttpClient.Transport.(*http.Transport)
	usesSocket := strings.HasPrefix(cmp.Or(c.AgentAddress, c.Address), "unix://")
	if plain && !c.OutputCurlString && !usesSocket {
		c.HttpClient.Transport = reconnect.New(base)
	}
}
