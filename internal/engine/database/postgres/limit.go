package postgres

import (
	"context"
	"crypto/tls"
	"errors"
	"net"
	"sync/atomic"

	"github.com/jackc/pgx/v5/pgconn"

	"github.com/strongroom/strongroom/internal/base/egress"
)

// The driver keeps some rows, and every parameter that the peer reports. So the limit applies to a connection's whole life.
const (
	maxReceived = 16 << 20 // bytes
	retireAfter = 1 << 20  // bytes after which the pool replaces a connection, so that normal use never reaches maxReceived
)

var errTooLarge = errors.New("the database sent more than the limit of 16 MiB: set statements that return fewer rows and notices")

// boundedConn fails after the peer has sent maxReceived bytes.
type boundedConn struct {
	net.Conn
	received atomic.Int64
}

func (c *boundedConn) Read(p []byte) (int, error) {
	n, err := c.Conn.Read(p)
	if total := c.received.Add(int64(n)); total > maxReceived {
		return 0, errTooLarge
	}
	return n, err
}

func dialBounded(dialer *egress.Dialer) pgconn.DialFunc {
	return func(ctx context.Context, network, addr string) (net.Conn, error) {
		conn, err := dialer.DialContext(ctx, network, addr)
		if err != nil {
			return nil, err
		}
		return &boundedConn{Conn: conn}, nil
	}
}

// received returns how many bytes the peer has sent.
func (s session) received() int64 {
	conn := s.Conn()
	if secure, ok := conn.(*tls.Conn); ok {
		conn = secure.NetConn()
	}
	if bounded, ok := conn.(*boundedConn); ok {
		return bounded.received.Load()
	}
	return 0
}
