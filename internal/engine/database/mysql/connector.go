package mysql

import (
	"cmp"
	"context"
	"database/sql/driver"
	"errors"
	"net"
	"sync/atomic"
	"time"

	"github.com/go-sql-driver/mysql"

	"github.com/strongroom/strongroom/internal/base/egress"
	"github.com/strongroom/strongroom/internal/engine/database/dbms"
)

const (
	connectTimeout = 10 * time.Second // unless the DSN has a timeout
	maxResponse    = 4 << 20          // bytes; the peer might not be a database
)

var (
	errProtocol = errors.New("malformed packet")
	errTooLarge = errors.New("response too large")
)

// connector bounds the whole login. The driver's own timeout covers only the dial.
type connector struct {
	driver.Connector
	timeout time.Duration
}

func newConnector(s dbms.Settings) (driver.Connector, error) {
	config, err := driverConfig(s)
	if err != nil {
		return nil, err
	}
	config.DialFunc = dial
	c, err := mysql.NewConnector(config)
	return connector{c, cmp.Or(config.Timeout, connectTimeout)}, err
}

// Connect implements driver.Connector.
func (c connector) Connect(ctx context.Context) (conn driver.Conn, err error) {
	ctx, cancel := context.WithTimeout(ctx, c.timeout)
	defer cancel()
	// The driver indexes into a greeting without checking its length, and database/sql may call this on its own goroutine.
	defer func() {
		if recover() != nil {
			conn, err = nil, errProtocol
		}
	}()

	conn, err = c.Connector.Connect(ctx)
	if err != nil {
		return nil, err
	}
	if err := limitColumns(conn); err != nil {
		_ = conn.Close()
		return nil, err
	}
	return conn, nil
}

func dial(ctx context.Context, network, addr string) (net.Conn, error) {
	conn, err := egress.Dial(ctx, network, addr)
	if err != nil {
		return nil, err
	}
	return &boundedConn{TCPConn: conn.(*net.TCPConn)}, nil
}

// boundedConn fails when the peer sends more than maxResponse bytes between two writes.
type boundedConn struct {
	*net.TCPConn
	received atomic.Int64
}

func (c *boundedConn) Read(p []byte) (int, error) {
	n, err := c.TCPConn.Read(p)
	if total := c.received.Add(int64(n)); total > maxResponse {
		return 0, errTooLarge
	}
	return n, err
}

func (c *boundedConn) Write(p []byte) (int, error) {
	c.received.Store(0)
	return c.TCPConn.Write(p)
}
