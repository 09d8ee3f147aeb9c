// Package freeport reserves loopback ports for servers that cannot listen on port 0.
//
// Listening on port 0 and closing the listener is not enough: the kernel may give that port to another test, or to an
// outgoing connection. So ports come from below the ephemeral range, and each is reserved with an abstract Unix socket.
// Linux binds such a socket at most once, and frees it when its process exits.
package freeport

import (
	"errors"
	"fmt"
	"math/rand/v2"
	"net"
	"strconv"
	"syscall"
	"testing"
)

// The range ends below the NodePorts of Kubernetes.
const first, last = 20000, 29998

// Reserve reserves two ports, port and port+1, because a server's cluster port follows its API port.
// It tries the preferred ports first. The reservation is valid until release, even while nothing listens.
func Reserve(preferred ...int) (port int, release func(), err error) {
	for i := range len(preferred) + 200 {
		if port = first + 2*rand.IntN((last-first)/2); i < len(preferred) {
			port = preferred[i]
		}
		if release, err = reservePair(port); err == nil {
			return port, release, nil
		}
	}
	return 0, nil, fmt.Errorf("no free ports on loopback from %d to %d: %w", first, last, err)
}

func reservePair(port int) (release func(), err error) {
	lock, err := net.Listen("unix", "@strongroom-test-ports-"+strconv.Itoa(port))
	if err != nil {
		return nil, err
	}
	if err := errors.Join(checkUnused(port), checkUnused(port+1)); err != nil {
		lock.Close()
		return nil, err
	}
	return func() { lock.Close() }, nil
}

// checkUnused binds the port, but does not listen. A child that another goroutine is forking holds a copy of the socket
// for a moment, and a listening copy would block the port.
func checkUnused(port int) error {
	fd, err := syscall.Socket(syscall.AF_INET, syscall.SOCK_STREAM|syscall.SOCK_CLOEXEC, 0)
	if err != nil {
		return err
	}
	defer syscall.Close(fd)
	if err := syscall.SetsockoptInt(fd, syscall.SOL_SOCKET, syscall.SO_REUSEADDR, 1); err != nil {
		return err
	}
	return syscall.Bind(fd, &syscall.SockaddrInet4{Addr: [4]byte{127, 0, 0, 1}, Port: port})
}

// Port reserves a port, and the one after it, until the test ends.
func Port(t testing.TB) int {
	t.Helper()
	port, release, err := Reserve()
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(release)
	return port
}

// Addr is [Port] as an address: 127.0.0.1:PORT.
func Addr(t testing.TB) string {
	t.Helper()
	return loopback(Port(t))
}

func loopback(port int) string { return "127.0.0.1:" + strconv.Itoa(port) }
