package diagnose

import (
	"context"
	"crypto/tls"
	"errors"
	"net"
	"net/netip"
	"net/url"
	"path/filepath"

	"github.com/strongroom/strongroom/internal/server"
	"github.com/strongroom/strongroom/internal/settings/socket"
)

func checkListeners(ctx context.Context, c *server.Config) (out []result) {
	api, _ := url.Parse(c.APIAddr) // LoadConfig has checked it
	seen := map[string]bool{}
	for _, l := range c.Listeners {
		var checks []result
		switch {
		case seen[l.Address]:
			checks = []result{failure("Address", "two listeners have this address").
				advise("Remove one of the listeners. The server uses the listeners from all configuration files.")}
		case l.Socket != nil:
			checks = []result{checkSocket(l.Address)}
		default:
			checks = append([]result{checkPort(ctx, l)}, checkTLS(l, api)...)
		}

		seen[l.Address] = true
		out = append(out, section(l.Network()+" "+l.Address, checks...))
	}
	return out
}

func checkSocket(path string) result {
	switch _, err := socket.Stale(path); {
	case errors.Is(err, socket.ErrInUse):
		return success("Socket", "a running process listens on it")
	case err != nil:
		return failure("Socket", "%v", err)
	}
	return checkDirectory("Socket", filepath.Dir(path))
}

// localAddress returns the address at which this machine reaches a listener bound to address.
func localAddress(address string) string {
	host, port, _ := net.SplitHostPort(address)
	ip, err := netip.ParseAddr(host)
	isWildcard := err == nil && ip.IsUnspecified()
	if host == "" || isWildcard {
		return net.JoinHostPort("127.0.0.1", port)
	}
	return address
}

// checkLocal checks that address belongs to this machine. It binds a random port, because a starting server needs the real one.
func checkLocal(ctx context.Context, address string) error {
	host, _, _ := net.SplitHostPort(localAddress(address))
	ln, err := new(net.ListenConfig).Listen(ctx, "tcp", net.JoinHostPort(host, "0"))
	if err != nil {
		return err
	}
	return ln.Close()
}

func checkPort(ctx context.Context, l server.Listener) result {
	const name = "Address"
	if err := checkLocal(ctx, l.Address); err != nil {
		return failure(name, "cannot listen there: %v", err).
			advise("Set the listener's address to an address of this machine, or to 0.0.0.0.")
	}

	address := localAddress(l.Address)
	if err := dial(ctx, address); err != nil {
		return success(name, "the port is free")
	}

	scheme := "https://"
	if l.TLS.Disable {
		scheme = "http://"
	}

	// This only identifies the process on the port. It sends no secret, and checkTLS verifies the certificate.
	state, err := readState(ctx, scheme+address, &tls.Config{InsecureSkipVerify: true})
	if err != nil {
		return warning(name, "the port is in use, and the process on it did not return a seal status: %v", err).
			advise("If that process is not this server, stop the process or choose another address.")
	}
	return success(name, "a server is running on the port, and is %s", state)
}

func isLoopback(host string) bool {
	if host == "localhost" {
		return true
	}

	ip, err := netip.ParseAddr(host)
	return err == nil && ip.IsLoopback()
}
