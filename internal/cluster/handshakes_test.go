package cluster

import (
	"fmt"
	"net"
	"testing"
)

// from is a connection of a client.
type from struct {
	net.Conn
	address string
}

func (f from) RemoteAddr() net.Addr { return address(f.address) }

// One host cannot take all handshakes, whatever addresses it has.
func TestHandshakesOfOneHost(t *testing.T) {
	for name, format := range map[string]string{
		"one IPv4 address":          "10.0.0.7:%d",
		"an IPv4 address as IPv6":   "[::ffff:10.0.0.7]:%d",
		"all addresses of its /64":  "[2001:db8:0:7::%x]:8201",
		"link-local, with its zone": "[fe80::%x%%eth0]:8201",
	} {
		var h handshakeLimiter
		begun := 0
		for i := range maxHandshakes {
			if _, ok := h.begin(from{address: fmt.Sprintf(format, i+1)}); ok {
				begun++
			}
		}
		if begun != maxFrom {
			t.Errorf("%s: %d handshakes begin, want %d", name, begun, maxFrom)
		}
		if _, ok := h.begin(from{address: "[2001:db8:0:8::1]:8201"}); !ok {
			t.Errorf("%s: it keeps another host out", name)
		}
	}
}
