package postgres

import (
	"context"
	"encoding/base64"
	"errors"
	"net"
	"strings"
	"testing"
	"time"

	"github.com/strongroom/strongroom/internal/engine/database/dbms"
)

func open(t *testing.T, s dbms.Settings) *Server {
	t.Helper()
	srv, err := Open(s)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(srv.Close)
	return srv
}

// failure is the dbms.Failure that err must be.
func failure(t *testing.T, err error) *dbms.Failure {
	t.Helper()
	f, ok := errors.AsType[*dbms.Failure](err)
	if !ok {
		t.Fatalf("%v is no failure of the database", err)
	}
	return f
}

// What does not answer, or is no PostgreSQL, is given up in time.
func TestUnansweredConnections(t *testing.T) {
	silent, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer silent.Close()
	web, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer web.Close()
	go func() {
		for {
			conn, err := web.Accept()
			if err != nil {
				return
			}
			conn.Write([]byte("HTTP/1.1 200 OK\r\n\r\nthe secret of another service"))
			conn.Close()
		}
	}()
	for addr, why := range map[net.Addr]string{silent.Addr(): "the request timed out", web.Addr(): "cannot connect"} {
		srv := open(t, dbms.Settings{URL: "postgresql://u:p@" + addr.String() + "/x?sslmode=disable&connect_timeout=1", MaxOpen: 1})
		ctx, cancel := context.WithTimeout(t.Context(), 20*time.Second)
		start := time.Now()
		f := failure(t, srv.Run(ctx, nil, dbms.Values{}))
		cancel()
		if !strings.Contains(f.Text, why) || strings.Contains(f.Text, "another service") || strings.Contains(f.Text, addr.String()) || time.Since(start) > 10*time.Second {
			t.Errorf("%+v after %s", f, time.Since(start))
		}
	}
}

// The vector of RFC 7677, whose stored form PostgreSQL has.
func TestVerifier(t *testing.T) {
	salt, err := base64.StdEncoding.DecodeString("W22ZaJ0SNY7soEsUEjb6gQ==")
	if err != nil {
		t.Fatal(err)
	}
	const want = "SCRAM-SHA-256$4096:W22ZaJ0SNY7soEsUEjb6gQ==$WG5d8oPm3OtcPnkdi4Uo7BkeZkBFzpcXkuLmtbsT4qY=:wfPLwcE6nTWhTAmQ7tl2KeoiWGPlZqQxSrmfPwDl2dU="
	if got, err := verifierOf("pencil", salt); err != nil || got != want {
		t.Errorf("%s, %v", got, err)
	}
	if _, err := verifier("pässword"); err == nil {
		t.Error("a password was hashed in a form that the database would not have")
	}
}
