package bucket

import (
	"net/http"
	"net/http/httptrace"
	"net/netip"
	"strings"
)

// Address returns the endpoint's host, and its port unless that is the scheme's default. It is "" if the endpoint is invalid.
func (c Config) Address() string {
	u, err := c.endpoint()
	if err != nil {
		return ""
	}

	if u.Scheme == "http" {
		return strings.TrimSuffix(u.Host, ":80")
	}
	return strings.TrimSuffix(u.Host, ":443")
}

// Address is [Config.Address].
func (b *Bucket) Address() string { return b.config.Address() }

// send also returns the IP address that responded. That is the zero Addr if a proxy hides it.
func (t *transport) send(req *http.Request) (resp *http.Response, peer netip.Addr, err error) {
	if proxy, _ := http.ProxyFromEnvironment(req); proxy == nil { // RoundTrip returns the error
		trace := &httptrace.ClientTrace{GotConn: func(info httptrace.GotConnInfo) {
			remote, _ := netip.ParseAddrPort(info.Conn.RemoteAddr().String())
			peer = remote.Addr().Unmap().WithZone("")
		}}
		req = req.WithContext(httptrace.WithClientTrace(req.Context(), trace))
	}

	resp, err = t.base.RoundTrip(req)
	return resp, peer, err
}
