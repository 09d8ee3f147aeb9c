package cluster

import (
	"net"
	"net/netip"
	"sync"
)

const (
	// maxHandshakes limits unauthenticated connections, and maxFrom those from one client. A client that opens idle
	// connections must not lock the nodes out.
	maxHandshakes = 128
	maxFrom       = 32
)

// handshakeLimiter counts the handshakes in flight.
type handshakeLimiter struct {
	mu   sync.Mutex
	all  int
	from map[netip.Addr]int
}

// Source returns the part of a client's address that it cannot choose: an IPv6 host controls its whole /64.
func Source(client netip.Addr) netip.Addr {
	client = client.Unmap().WithZone("")
	if client.Is6() {
		network, _ := client.Prefix(64) // cannot fail for IPv6
		return network.Addr()
	}
	return client
}

// begin reports whether c may start its handshake. If so, the caller must call end afterwards.
func (h *handshakeLimiter) begin(c net.Conn) (end func(), ok bool) {
	at, _ := netip.ParseAddrPort(c.RemoteAddr().String()) // clients without an IP address share the zero Addr
	host := Source(at.Addr())
	h.mu.Lock()
	defer h.mu.Unlock()
	if h.all == maxHandshakes || h.from[host] == maxFrom {
		return nil, false
	}
	if h.from == nil {
		h.from = map[netip.Addr]int{}
	}
	h.all++
	h.from[host]++
	return func() {
		h.mu.Lock()
		defer h.mu.Unlock()
		h.all--
		if h.from[host]--; h.from[host] == 0 {
			delete(h.from, host)
		}
	}, true
}
