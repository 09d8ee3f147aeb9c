package mysql

import (
	"errors"
	"strings"
	"testing"

	"github.com/strongroom/strongroom/internal/engine/database/dbms"
)

const (
	create    = `CREATE USER '{{name}}'@'%' IDENTIFIED BY '{{password}}'`
	createTwo = `CREATE USER '{{name}}'@'127.0.0.1' IDENTIFIED BY '{{password}}'; CREATE USER '{{name}}'@'10.%' IDENTIFIED BY '{{password}}'`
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

func check(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// failure expects a Failure whose text contains words.
func failure(t *testing.T, err error, words string) *dbms.Failure {
	t.Helper()
	f, ok := errors.AsType[*dbms.Failure](err)
	if !ok || !strings.Contains(f.Text, words) {
		t.Fatalf("got %v, want a failure with %q", err, words)
	}
	return f
}
