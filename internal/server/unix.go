package server

import (
	"fmt"
	"maps"
	"strings"

	"github.com/strongroom/strongroom/internal/settings"
	"github.com/strongroom/strongroom/internal/settings/socket"
)

const tlsPrefix = "tls_"

// unixSettings adapts the TCP listener settings to a Unix listener, which has no TLS and no client IP addresses.
func (d *decoder) unixSettings(known settings.Setters, l *Listener) {
	access := socket.OwnerOnly()
	l.Socket = &access

	for name := range known {
		// The two exceptions are still decoded: finishUnix overrides the first, and rejects the second.
		if strings.HasPrefix(name, tlsPrefix) && name != "tls_disable" && name != "tls_require_and_verify_client_cert" {
			known[name] = d.Ignored("a Unix socket serves plain HTTP")
		}
	}

	known["address"] = settings.Text(&l.Address)
	known["cluster_address"] = d.Ignored("only the first TCP listener has a cluster port")
	maps.Copy(known, access.Settings(&d.Decoder))
}

// finishUnix disables TLS, and rejects access restrictions that a Unix listener cannot enforce.
func (l *Listener) finishUnix() error {
	l.TLS.Disable = true
	if err := socket.CheckPath(l.Address); err != nil {
		return fmt.Errorf("%s: listener: %w", l.at, err)
	}

	switch {
	case l.TLS.RequireClientCert:
		return fmt.Errorf("%s: listener: a Unix socket has no TLS, so it cannot require client certificates: "+
			"limit access with socket_mode and socket_group", l.at)
	case l.Proxy.Behavior != "" || len(l.XForwardedFor.Authorized) > 0:
		return fmt.Errorf("%s: listener: a Unix socket has no client IP addresses, so it cannot authorize a proxy by address: "+
			"move proxy_protocol_behavior and x_forwarded_for_authorized_addrs to a TCP listener", l.at)
	}
	return nil
}

// Network is "tcp" or "unix".
func (l Listener) Network() string {
	if l.Socket != nil {
		return "unix"
	}
	return "tcp"
}

// FirstTCP returns the listener that gives the node its cluster port and its default addresses.
func (c *Config) FirstTCP() (Listener, bool) {
	for _, l := range c.Listeners {
		if l.Socket == nil {
			return l, true
		}
	}
	return Listener{}, false
}
