package server

import (
	"bufio"
	"crypto/tls"
	"fmt"
	"io"
	"log"
	"net"
	"net/http"
	"strings"
	"testing"
	"time"
)

const (
	proxyV1        = "PROXY TCP4 10.9.8.7 10.0.0.1 555 8200\r\n"
	proxySignature = "\r\n\r\n\x00\r\nQUIT\n"
	proxyV2        = proxySignature + "\x21\x11\x00\x0c" + "\x0a\x09\x08\x07" + "\x0a\x00\x00\x01" + "\x02\x2b\x20\x08"
	proxyV2Health  = proxySignature + "\x20\x00\x00\x00"
)

// serveClientAddress serves the listener that settings describe. It responds with the client's address.
func serveClientAddress(t *testing.T, settings string) string {
	t.Helper()
	c, err := loadText(t, "c.hcl", "storage \"inmem\" {}\nlistener \"tcp\" {\naddress = \"127.0.0.1:0\"\nhttp_read_header_timeout = \"1h\"\n"+settings+"\n}")
	if err != nil {
		t.Fatal(err)
	}
	ln, _, err := Listen(c.Listeners[0])
	if err != nil {
		t.Fatal(err)
	}
	srv := &http.Server{ErrorLog: log.New(io.Discard, "", 0), Handler: http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		host, _, _ := net.SplitHostPort(r.RemoteAddr)
		fmt.Fprint(w, host)
	})}
	stopped := make(chan error, 1)
	go func() { stopped <- srv.Serve(ln) }()
	t.Cleanup(func() {
		srv.Close()
		if err := <-stopped; err != http.ErrServerClosed {
			t.Errorf("the listener stopped: %v", err)
		}
	})
	return ln.Addr().String()
}

func dialWithHeader(t *testing.T, addr, header string) net.Conn {
	t.Helper()
	conn, err := net.Dial("tcp", addr)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { conn.Close() })
	conn.SetDeadline(time.Now().Add(time.Minute))
	io.WriteString(conn, header)
	return conn
}

// clientAddress is the address that the server sees for conn, or "refused".
func clientAddress(conn net.Conn) string {
	io.WriteString(conn, "GET / HTTP/1.0\r\n\r\n")
	resp, err := http.ReadResponse(bufio.NewReader(conn), nil)
	if err != nil || resp.StatusCode != http.StatusOK {
		return "refused"
	}
	defer resp.Body.Close()
	body, _ := io.ReadAll(resp.Body)
	return string(body)
}

func TestProxyProtocolTrustsOnlyAuthorizedPeers(t *testing.T) {
	const client, peer, refused = "10.9.8.7", "127.0.0.1", "refused"
	for _, test := range []struct{ behavior, authorized, with, without string }{
		{"", "", refused, peer},
		{"", peer, refused, peer},
		{useAlways, "", client, peer},
		{useAlways, "192.0.2.1", peer, peer},
		{allowAuthorized, "192.0.2.1,127.0.0.0/8", client, peer},
		{allowAuthorized, "192.0.2.1", peer, peer},
		{denyUnauthorized, peer, client, peer},
		{denyUnauthorized, "192.0.2.1", refused, refused},
	} {
		addr := serveClientAddress(t, fmt.Sprintf("tls_disable = true\nproxy_protocol_behavior = %q\nproxy_protocol_authorized_addrs = %q", test.behavior, test.authorized))
		for header, want := range map[string]string{proxyV1: test.with, proxyV2: test.with, "": test.without} {
			if got := clientAddress(dialWithHeader(t, addr, header)); got != want {
				t.Errorf("%s from %q, header %q: got %s, want %s", test.behavior, test.authorized, header, got, want)
			}
		}
	}
}

func TestProxyHeaders(t *testing.T) {
	addr := serveClientAddress(t, "tls_disable = true\nproxy_protocol_behavior = \"use_always\"")
	dialWithHeader(t, addr, "") // silent peers must not block the others
	dialWithHeader(t, addr, "PRO")
	unixName := "10.9.8.7:1" + strings.Repeat("\x00", 216-10)
	for header, want := range map[string]string{
		"PROXY TCP6 fd00::7 fd00::1 555 8200\r\n":      "fd00::7",
		"PROXY UNKNOWN\r\n":                            "127.0.0.1",
		proxyV2Health:                                  "127.0.0.1",
		"PROXY TCP4 nonsense\r\n":                      "refused",
		proxyV1 + proxyV1:                              "refused",
		proxySignature + "\x21\x31\x00\xd8" + unixName: "refused",
	} {
		if got := clientAddress(dialWithHeader(t, addr, header)); got != want {
			t.Errorf("%q: got %s, want %s", header, got, want)
		}
	}
}

func TestProxyHeaderPrecedesTLS(t *testing.T) {
	dir := t.TempDir()
	files := certificates(t, dir)
	addr := serveClientAddress(t, fmt.Sprintf("tls_cert_file = %q\ntls_key_file = %q\nproxy_protocol_behavior = \"use_always\"", files.CertFile, files.KeyFile))
	if got := clientAddress(tls.Client(dialWithHeader(t, addr, proxyV2), tlsFor(pool(t, dir), "localhost"))); got != "10.9.8.7" {
		t.Errorf("got %s", got)
	}
}
