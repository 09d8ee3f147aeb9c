package trust

import (
	"net"
	"net/http"
	"time"

	"github.com/hashicorp/vault/api"
)

// deadPeerTimeout is how long a server may acknowledge nothing before its connection ends, and the request is sent again: longer than another
// node needs to take over. Without it, a request to a machine that lost its power waits for the client's whole time.
const deadPeerTimeout = 15 * time.Second

// detectDeadPeers has c give up connections to servers that are gone.
func detectDeadPeers(c *api.Config) {
	if c.HttpClient == nil {
		return
	}
	if transport, ok := c.HttpClient.Transport.(*http.Transport); ok {
		transport.DialContext = (&net.Dialer{
			Timeout: deadPeerTimeout, ControlContext: limitSilence,
			KeepAliveConfig: net.KeepAliveConfig{Enable: true, Idle: deadPeerTimeout / 3, Interval: deadPeerTimeout / 3, Count: 2},
		}).DialContext
	}
}
