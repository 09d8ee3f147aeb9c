// Package socket creates a listener's Unix socket. It sets the owner and mode, and replaces the stale file of a killed process.
package socket

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"net"
	"os"
	"os/user"
	"strconv"
	"strings"
	"syscall"
	"time"

	"github.com/strongroom/strongroom/internal/settings"
)

// Access says who may connect to a socket.
type Access struct {
	Mode         fs.FileMode
	Owner, Group int // -1: those of this process
}

// OwnerOnly is the default Access.
func OwnerOnly() Access { return Access{Mode: 0o600, Owner: -1, Group: -1} }

// Settings returns the setters for a listener block's socket_* keys.
func (a *Access) Settings(d *settings.Decoder) settings.Setters {
	return settings.Setters{
		"socket_mode":  d.Mode(&a.Mode),
		"socket_user":  settings.Parsed(&a.Owner, userID),
		"socket_group": settings.Parsed(&a.Group, groupID),
	}
}

func userID(name string) (int, error) {
	if u, err := user.Lookup(name); err == nil {
		name = u.Uid
	}
	return numericID("user", name)
}

func groupID(name string) (int, error) {
	if g, err := user.LookupGroup(name); err == nil {
		name = g.Gid
	}
	return numericID("group", name)
}

func numericID(kind, text string) (int, error) {
	if text == "" {
		return -1, nil
	}
	id, err := strconv.ParseUint(text, 10, 31)
	if err != nil {
		return 0, fmt.Errorf("unknown %s %q: create it, or use its numeric ID", kind, text)
	}
	return int(id), nil
}

// CheckPath returns an error if path cannot name a socket file.
func CheckPath(path string) error {
	switch limit := len(syscall.RawSockaddrUnix{}.Path) - 1; {
	case path == "":
		return errors.New("address is missing: set it to the path of the socket, such as /run/strongroom/api.sock")
	case strings.HasPrefix(path, "@") || strings.HasPrefix(path, "\x00"):
		return errors.New("an abstract socket has no file permissions, so every local user could connect: use the path of a file")
	case len(path) > limit:
		return fmt.Errorf("the socket path is %d bytes long, but the system allows at most %d: choose a shorter one", len(path), limit)
	}
	return nil
}

// ErrInUse means that a process accepts connections at the socket.
var ErrInUse = errors.New("another process listens on this socket: stop it, or choose another address")

// Stale reports whether path is a socket that no process listens on. It fails if Listen must not replace what is at path.
func Stale(path string) (bool, error) {
	info, err := os.Lstat(path)
	if errors.Is(err, fs.ErrNotExist) {
		return false, nil
	}
	if err != nil {
		return false, err
	}
	if info.Mode().Type() != fs.ModeSocket {
		return false, errors.New("this path exists and is not a socket: move the file, or choose another address")
	}

	conn, err := net.DialTimeout("unix", path, time.Second)
	switch {
	case err == nil:
		conn.Close()
		return false, ErrInUse
	case errors.Is(err, syscall.ECONNREFUSED):
		return true, nil
	}
	return false, fmt.Errorf("cannot tell whether the socket is in use: remove the socket file if no process uses it: %w", err)
}

// Listen creates the socket, replacing a stale one. Closing the listener removes it.
func Listen(path string, a Access) (net.Listener, error) {
	stale, err := Stale(path)
	if err != nil {
		return nil, err
	}
	if stale {
		if err := os.Remove(path); err != nil {
			return nil, err
		}
	}

	// Linux gives the file the unbound socket's mode, whatever the umask, so nobody can connect before Chmod. Elsewhere Fchmod fails.
	restrict := func(_, _ string, c syscall.RawConn) error {
		return c.Control(func(fd uintptr) { _ = syscall.Fchmod(int(fd), 0o600) })
	}
	ln, err := (&net.ListenConfig{Control: restrict}).Listen(context.Background(), "unix", path)
	if err != nil {
		return nil, fmt.Errorf("%w; the socket's directory must exist and be writable", err)
	}

	if err := os.Lchown(path, a.Owner, a.Group); err != nil {
		ln.Close()
		return nil, fmt.Errorf("%w; only root can set socket_user, and this process must be a member of socket_group", err)
	}
	if err := os.Chmod(path, a.Mode); err != nil {
		ln.Close()
		return nil, err
	}
	return listener{ln}, nil
}

// listener hides client addresses. A client chooses its socket's name, and could use "10.0.0.1:1" to spoof that IP address.
type listener struct{ net.Listener }

// Accept implements net.Listener.
func (l listener) Accept() (net.Conn, error) {
	c, err := l.Listener.Accept()
	if err != nil {
		return nil, err
	}
	return unnamedConn{c.(*net.UnixConn)}, nil
}

type unnamedConn struct{ *net.UnixConn }

// RemoteAddr implements net.Conn.
func (unnamedConn) RemoteAddr() net.Addr { return &net.UnixAddr{Net: "unix", Name: "@"} }
