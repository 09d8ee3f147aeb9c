package postgres

import (
	"fmt"
	"net"
	"strings"
	"testing"

	"github.com/jackc/pgx/v5/pgproto3"

	"github.com/strongroom/strongroom/internal/engine/database/dbms"
)

// reportParameters accepts any login, and responds to every query with size bytes of new parameters.
func reportParameters(conn net.Conn, size int) {
	defer conn.Close()
	backend := pgproto3.NewBackend(conn, conn)
	if _, err := backend.ReceiveStartupMessage(); err != nil {
		return
	}
	backend.Send(&pgproto3.AuthenticationOk{})

	value := strings.Repeat("x", 64<<10)
	for query := 0; ; query++ {
		backend.Send(&pgproto3.ReadyForQuery{TxStatus: 'I'})
		_ = backend.Flush()
		if _, err := backend.Receive(); err != nil {
			return
		}
		for i := range size / len(value) {
			backend.Send(&pgproto3.ParameterStatus{Name: fmt.Sprint(query, i), Value: value})
			_ = backend.Flush()
		}
	}
}

func TestDatabaseCannotExhaustMemory(t *testing.T) {
	ln, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer ln.Close()
	go func() {
		for {
			conn, err := ln.Accept()
			if err != nil {
				return
			}
			go reportParameters(conn, 1<<20)
		}
	}()

	s, err := Open(settings(fmt.Sprintf("postgres://u:p@%s/db?sslmode=disable", ln.Addr())))
	if err != nil {
		t.Fatal(err)
	}
	defer s.Close()
	run := func(statements int) error {
		return s.Run(t.Context(), strings.Fields(strings.Repeat("SELECT ", statements)), dbms.Values{})
	}

	for range 5 {
		if err := run(4); err != nil {
			t.Fatalf("operations that exceed the limit only together: %v", err)
		}
	}
	if err := run(20); err == nil || err.Error() != errTooLarge.Error() {
		t.Errorf("one operation over the limit: %v", err)
	}
}
