package mysql

import (
	"crypto/tls"
	"fmt"
	"io"
	"net"
	"net/http/httptest"
	"strings"
	"testing"

	"github.com/strongroom/strongroom/internal/engine/database/dbms"
)

// serveSelect accepts any login and statement, and responds to SELECT with the given packets.
func serveSelect(ln net.Listener, secure *tls.Config, packets []string) {
	conn, err := ln.Accept()
	if err != nil {
		return
	}
	defer conn.Close()

	var sequence byte
	send := func(packets ...string) {
		for _, p := range packets {
			_, _ = conn.Write(append([]byte{byte(len(p)), 0, 0, sequence}, p...))
			sequence++
		}
	}
	send("\x0a8.0\x00\x01\x00\x00\x0012345678\x00\x01\x8a\x21\x02\x00\x08\x00\x15" + strings.Repeat("\x00", 10) +
		"123456789012\x00mysql_native_password\x00")

	for {
		var header [4]byte
		if _, err := io.ReadFull(conn, header[:]); err != nil {
			return
		}
		body, _ := io.ReadAll(io.LimitReader(conn, int64(header[0])|int64(header[1])<<8))
		sequence = header[3] + 1

		switch {
		case sequence == 2 && len(body) == 32: // the request for TLS
			conn = tls.Server(conn, secure)
		case strings.HasPrefix(string(body), "\x03SELECT"):
			send(packets...)
		default:
			send("\x00\x00\x00\x02\x00\x00\x00")
		}
	}
}

// Without the limit, the process dies with "out of memory".
func TestDatabaseCannotExhaustMemory(t *testing.T) {
	https := httptest.NewTLSServer(nil) // for its certificate
	https.Close()
	const trillionColumns, moreResults = "\xfe\x00\x00\x00\x00\x00\x01\x00\x00", "\x00\x00\x00\x0a\x00\x00\x00"

	for _, mode := range []string{"false", "skip-verify"} {
		for _, packets := range [][]string{{trillionColumns}, {moreResults, moreResults, trillionColumns}} {
			t.Run(fmt.Sprintf("tls=%s/%d packets", mode, len(packets)), func(t *testing.T) {
				ln, err := net.Listen("tcp", "127.0.0.1:0")
				if err != nil {
					t.Fatal(err)
				}
				defer ln.Close()
				go serveSelect(ln, https.TLS, packets)

				s, err := Open(dbms.Settings{URL: fmt.Sprintf("u:p@tcp(%s)/?tls=%s", ln.Addr(), mode), MaxOpen: 1, MaxIdle: 1})
				if err != nil {
					t.Fatal(err)
				}
				defer s.Close()

				if err := s.Run(t.Context(), nil, dbms.Values{}); err != nil {
					t.Fatal(err)
				}
				if err := s.Run(t.Context(), []string{"DO 1"}, dbms.Values{}); err == nil {
					t.Error("the result was accepted")
				}
			})
		}
	}
}
