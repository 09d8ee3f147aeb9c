package trust

import (
	"context"
	"errors"
	"syscall"

	"golang.org/x/sys/unix"
)

// setTCPUserTimeout makes the kernel close a connection if the server does not acknowledge sent data within deadPeerTimeout.
// Keep-alives cover only idle connections.
func setTCPUserTimeout(_ context.Context, _, _ string, c syscall.RawConn) error {
	var sockoptErr error
	err := c.Control(func(fd uintptr) {
		sockoptErr = unix.SetsockoptInt(int(fd), unix.IPPROTO_TCP, unix.TCP_USER_TIMEOUT, int(deadPeerTimeout.Milliseconds()))
	})
	return errors.Join(err, sockoptErr)
}
