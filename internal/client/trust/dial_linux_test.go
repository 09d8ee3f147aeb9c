package trust

import (
	"net"
	"net/http"
	"net/http/httptest"
	"testing"

	"golang.org/x/sys/unix"
)

// If the server's machine loses power, the connection is closed before the client's request times out.
func TestSilentConnectionsEnd(t *testing.T) {
	server := httptest.NewServer(http.NotFoundHandler())
	defer server.Close()
	transport := DefaultConfig().HttpClient.Transport.(*http.Transport)
	conn, err := transport.DialContext(t.Context(), "tcp", server.Listener.Addr().String())
	if err != nil {
		t.Fatal(err)
	}
	defer conn.Close()
	raw, err := conn.(*net.TCPConn).SyscallConn()
	if err != nil {
		t.Fatal(err)
	}
	var limit int
	if err := raw.Control(func(fd uintptr) { limit, err = unix.GetsockoptInt(int(fd), unix.IPPROTO_TCP, unix.TCP_USER_TIMEOUT) }); err != nil || limit != int(deadPeerTimeout.Milliseconds()) {
		t.Errorf("data that nobody acknowledges ends the connection after %d ms: %v", limit, err)
	}
}
