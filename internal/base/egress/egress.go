// Package egress opens the connections to systems that stored data names, such as databases and identity providers.
// Trial mode blocks them all. Systems that the configuration file names, such as seals, do not use this package.
//
// The block is a limit on the whole process, so no engine, connection pool or goroutine can miss it.
// TestNoOtherEgress fails if the server gains another way to connect.
package egress

import (
	"context"
	"errors"
	"net"
	"sync/atomic"
)

// ErrBlocked is the error of every connection in trial mode.
var ErrBlocked = errors.New("this server is in trial mode, so it does not contact external systems, run plugins or revoke leases: " +
	"if you expected production, check the server's address")

var blocked atomic.Bool

// Block refuses all new connections until the process exits.
func Block() { blocked.Store(true) }

// Check returns ErrBlocked in trial mode. Call it before anything that reaches an external system without a Dialer.
func Check(ctx context.Context) error {
	if !blocked.Load() {
		return nil
	}

	if refused, ok := ctx.Value(refusedKey{}).(*atomic.Bool); ok {
		refused.Store(true)
	}
	return ErrBlocked
}

type refusedKey struct{}

// Track returns a context that records refusals. Engines hide the causes of network errors, which may contain secrets.
func Track(ctx context.Context) (_ context.Context, wasRefused func() bool) {
	refused := new(atomic.Bool)
	return context.WithValue(ctx, refusedKey{}, refused), refused.Load
}

// Dialer is a net.Dialer that neither resolves names nor connects in trial mode.
type Dialer net.Dialer

// DialContext is like net.Dialer.DialContext.
func (d *Dialer) DialContext(ctx context.Context, network, address string) (net.Conn, error) {
	if err := Check(ctx); err != nil {
		return nil, &net.OpError{Op: "dial", Net: network, Err: err}
	}
	return (*net.Dialer)(d).DialContext(ctx, network, address)
}

// Dial connects with the zero Dialer.
func Dial(ctx context.Context, network, address string) (net.Conn, error) {
	return new(Dialer).DialContext(ctx, network, address)
}

// LookupHost is like net.Resolver.LookupHost.
func LookupHost(ctx context.Context, host string) ([]string, error) {
	if err := Check(ctx); err != nil {
		return nil, err
	}
	return net.DefaultResolver.LookupHost(ctx, host)
}
