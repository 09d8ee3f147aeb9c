package cluster

import (
	"crypto/tls"
	"crypto/x509"
	"errors"
	"io"
	"net"
	"testing"
	"time"
)

// listenAsOlderRelease returns the address of a port whose handshake lists its CAs.
func listenAsOlderRelease(t *testing.T, id *Identity) string {
	config := id.config(protocolRemoved)
	config.ClientCAs = x509.NewCertPool()
	config.ClientCAs.AppendCertsFromPEM(id.Trust().PEM())

	port, err := tls.Listen("tcp", "127.0.0.1:0", config)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { port.Close() })

	go func() {
		if conn, err := port.Accept(); err == nil {
			_, _ = io.Copy(io.Discard, conn) // until the refusal
			conn.Close()
		}
	}()
	return port.Addr().String()
}

func TestOlderPeerCannotLeadUntilItsUpgrade(t *testing.T) {
	ca := newCA(t)
	self := listen(t, Config{Identity: issue(t, ca, "self")})
	peer := listen(t, Config{Identity: issue(t, ca, "peer")})
	connect := func() net.Conn {
		conn, err := peer.dialRaft(t.Context(), self.Advertise(), "self")
		if err != nil {
			t.Fatal(err)
		}
		return conn
	}
	wantClosed := func(what string, conn net.Conn) {
		setErr := conn.SetDeadline(time.Now().Add(time.Minute))
		if _, err := conn.Read(make([]byte, 1)); setErr != nil || !errors.Is(err, io.EOF) {
			t.Fatalf("%s is not closed: %v, %v", what, setErr, err)
		}
	}

	open := connect()
	if _, err := self.raft.Accept(); err != nil {
		t.Fatal(err)
	}
	if _, err := self.Removed(t.Context(), listenAsOlderRelease(t, peer.Identity())); !errors.Is(err, ErrOlderPeer) {
		t.Fatalf("got %v, want ErrOlderPeer", err)
	}
	wantClosed("the open connection", open)
	wantClosed("a new connection", connect())

	if _, err := self.Removed(t.Context(), peer.Advertise()); err != nil {
		t.Fatal(err)
	}
	connect()
	if _, err := self.raft.Accept(); err != nil {
		t.Fatal(err)
	}
}
