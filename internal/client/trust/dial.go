package trust

import (
	"net"
	"net/http"
	"time"

	"github.com/hashicorp/vault/api"
)

// deadPeerTimeout is how long the client waits for a server to acknowledge data. After that, the connection is closed and the
// request is retried. A failover takes less time than this timeout. Without the timeout, a request to a machine that lost power
// would wait for the full client timeout.
const deadPeerTimeout = 15 * time.Second

// detectDeadPeers makes c close connections to servers that have stopped responding.
func detectDeadPeers(c *api.Config) {
	if c.HttpClient == nil {
		return
	}
	transport, ok := c.HttpClient.Transport.(*http.Transport)
	if !ok {
		return
	}

	// The idle time and two unanswered keep-alive probes add up to deadPeerTimeout.
	dialer := &net.Dialer{
		Timeout:         deadPeerTimeout,
		ControlContext:  setTCPUserTimeout,
		KeepAliveConfig: net.KeepAliveConfig{Enable: true, Idle: deadPeerTimeout / 3, Interval: deadPeerTimeout / 3, Count: 2},
	}
	transport.DialContext = dialer.DialContext
}
