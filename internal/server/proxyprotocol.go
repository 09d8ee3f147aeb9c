package server

import (
	"errors"
	"fmt"
	"net"
	"net/netip"
	"slices"
	"time"

	"github.com/pires/go-proxyproto"

	"github.com/strongroom/strongroom/internal/settings"
)

// ProxyProtocol says which peers may send a PROXY header, version 1 or 2. The zero value accepts none.
type ProxyProtocol struct {
	Behavior   string
	Authorized []netip.Prefix
}

// The values of proxy_protocol_behavior.
const (
	useAlways        = "use_always"
	allowAuthorized  = "allow_authorized"
	denyUnauthorized = "deny_unauthorized"
)

func (d *decoder) proxyProtocol(known settings.Setters, p *ProxyProtocol) {
	known["proxy_protocol_behavior"] = settings.Parsed(&p.Behavior, func(s string) (string, error) {
		if s == "" {
			return "", nil
		}
		return settings.Word(s, useAlways, allowAuthorized, denyUnauthorized)
	})
	known["proxy_protocol_authorized_addrs"] = settings.Networks(&p.Authorized)
}

func (d *decoder) checkProxyProtocol(p ProxyProtocol, at settings.Position) error {
	switch listed := len(p.Authorized) > 0; {
	case p.Behavior == "" && listed:
		d.Warnf("the listener at %s does not accept PROXY headers: "+
			"proxy_protocol_authorized_addrs has no effect unless proxy_protocol_behavior is set", at)
	case p.Behavior == useAlways && listed:
		d.Warnf("the listener at %s uses PROXY headers only from the addresses in proxy_protocol_authorized_addrs: "+
			"to trust every peer, remove that list; to keep the list, set proxy_protocol_behavior to %q", at, allowAuthorized)
	case p.Behavior == useAlways:
		d.Warnf("anyone who reaches the listener at %s can claim any client address: "+
			"set proxy_protocol_behavior to %q and list your proxies in proxy_protocol_authorized_addrs", at, allowAuthorized)
	case p.Behavior != "" && !listed:
		return fmt.Errorf("%s: listener: proxy_protocol_behavior %q needs proxy_protocol_authorized_addrs, the addresses of your proxies",
			at, p.Behavior)
	}
	return nil
}

// wrap makes ln's connections report the client in their PROXY header as their remote address.
// Each connection reads its header on first use, in its own goroutine, so a silent peer delays nobody else.
func (p ProxyProtocol) wrap(ln net.Listener, timeout time.Duration) net.Listener {
	if p.Behavior == "" {
		return ln
	}
	return &proxyproto.Listener{Listener: ln, ConnPolicy: p.policy, ValidateHeader: checkProxyHeader, ReadHeaderTimeout: timeout}
}

func (p ProxyProtocol) policy(c proxyproto.ConnPolicyOptions) (proxyproto.Policy, error) {
	peer, _ := netip.ParseAddrPort(c.Upstream.String()) // no prefix contains the zero address
	trustsEveryPeer := p.Behavior == useAlways && len(p.Authorized) == 0
	switch {
	case trustsEveryPeer, containsAddr(p.Authorized, peer.Addr()):
		return proxyproto.USE, nil
	case p.Behavior == denyUnauthorized:
		return proxyproto.REJECT, proxyproto.ErrInvalidUpstream // closes this connection; any other error would stop the listener
	}
	return proxyproto.IGNORE, nil
}

// checkProxyHeader accepts health checks and TCP clients. Version 2 can also name a Unix socket, whose path could look like an IP address.
func checkProxyHeader(h *proxyproto.Header) error {
	if _, isTCP := h.SourceAddr.(*net.TCPAddr); !isTCP && !h.Command.IsLocal() {
		return errors.New("the source in the PROXY header is not a TCP address")
	}
	return nil
}

func containsAddr(networks []netip.Prefix, addr netip.Addr) bool {
	return slices.ContainsFunc(networks, func(p netip.Prefix) bool { return p.Contains(addr.Unmap()) })
}
