package redis

import (
	"context"
	"errors"
	"net"
	"strings"
	"testing"
	"time"

	"github.com/strongroom/strongroom/internal/engine/database/dbms"
	"github.com/strongroom/strongroom/test/helpers/redistest"
)

func must[T any](v T, err error) T {
	if err != nil {
		panic(err)
	}
	return v
}

func settings(port int) dbms.Settings {
	return dbms.Settings{Username: redistest.Admin, Password: redistest.Password, Redis: dbms.Redis{Host: "127.0.0.1", Port: port}}
}

func wantFailure(t *testing.T, err error, words string) *dbms.Failure {
	t.Helper()
	f, ok := errors.AsType[*dbms.Failure](err)
	if !ok || !strings.Contains(f.Text, words) {
		t.Fatalf("error %v, want %q", err, words)
	}
	return f
}

func TestSilentServer(t *testing.T) {
	ln := must(net.Listen("tcp", "127.0.0.1:0"))
	defer ln.Close()
	ctx, cancel := context.WithTimeout(t.Context(), 50*time.Millisecond)
	defer cancel()
	wantFailure(t, must(Open(settings(ln.Addr().(*net.TCPAddr).Port))).Run(ctx, nil, dbms.Values{}), "timed out")
}
