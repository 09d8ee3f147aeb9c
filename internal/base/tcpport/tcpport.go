// Package tcpport listens on TCP ports that are free again as soon as Close returns.
//
// A child process, such as a plugin, holds a copy of every socket between its fork and its exec. An ordinary listener
// that closes meanwhile keeps listening, and the next one fails with "address already in use".
package tcpport

import (
	"context"
	"net"
	"syscall"
)

// Listen is like net.Listen for the network "tcp".
func Listen(address string) (net.Listener, error) {
	ln, err := new(net.ListenConfig).Listen(context.Background(), "tcp", address)
	if err != nil {
		return nil, err
	}
	return listener{ln.(*net.TCPListener)}, nil
}

type listener struct{ *net.TCPListener }

// Close shuts the socket down, which affects all its copies. It does that last, so that Accept returns net.ErrClosed.
func (l listener) Close() error {
	socket, err := l.File()
	if err != nil { // closed already, or out of file descriptors
		return l.TCPListener.Close()
	}
	defer socket.Close()

	err = l.TCPListener.Close()
	_ = syscall.Shutdown(int(socket.Fd()), syscall.SHUT_RDWR) // POSIX lets a system refuse this for a listening socket
	return err
}
