// Package socket serves the CSI gRPC services on Unix sockets, and an HTTP health endpoint.
package socket

import (
	"context"
	"errors"
	"fmt"
	"net"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"time"

	"google.golang.org/grpc"
)

// shutdownTimeout limits how long requests in flight may take at shutdown.
const shutdownTimeout = 5 * time.Second

// Serve serves gRPC on a Unix socket until ctx is done. It replaces a stale socket from an earlier process. Only the process's
// user and root can connect.
func Serve(ctx context.Context, path string, register func(*grpc.Server)) error {
	path = strings.TrimPrefix(path, "unix://")
	listener, err := listen(path)
	if err != nil {
		return err
	}

	server := grpc.NewServer()
	register(server)

	done := make(chan struct{})
	defer close(done)
	go func() {
		select {
		case <-ctx.Done():
		case <-done:
			return
		}
		forceStop := time.AfterFunc(shutdownTimeout, server.Stop)
		defer forceStop.Stop()
		server.GracefulStop()
	}()

	return server.Serve(listener)
}

func listen(path string) (net.Listener, error) {
	if conn, err := net.DialTimeout("unix", path, time.Second); err == nil {
		_ = conn.Close()
		return nil, fmt.Errorf("another process is already listening on %s", path)
	}

	if err := prepareSocketPath(path); err != nil {
		return nil, err
	}

	listener, err := new(net.ListenConfig).Listen(context.Background(), "unix", path)
	if err != nil {
		return nil, err
	}
	return listener, os.Chmod(path, 0o600)
}

// prepareSocketPath removes a stale socket at path. If there is none, it creates the parent directory.
func prepareSocketPath(path string) error {
	info, err := os.Lstat(path)
	if errors.Is(err, os.ErrNotExist) {
		return os.MkdirAll(filepath.Dir(path), 0o755)
	}
	if err != nil {
		return err
	}

	if info.Mode()&os.ModeSocket == 0 {
		return fmt.Errorf("%s exists and is not a socket: specify a different path", path)
	}
	return os.Remove(path)
}

// ServeHealth serves GET /health/ready on address until ctx is done. An empty address disables the endpoint.
func ServeHealth(ctx context.Context, address string) error {
	if address == "" {
		<-ctx.Done()
		return nil
	}

	mux := http.NewServeMux()
	mux.HandleFunc("GET /health/ready", func(w http.ResponseWriter, _ *http.Request) { fmt.Fprintln(w, "ok") })
	server := &http.Server{Addr: address, Handler: mux, ReadHeaderTimeout: shutdownTimeout}

	stop := context.AfterFunc(ctx, func() { _ = server.Close() })
	defer stop()
	if err := server.ListenAndServe(); !errors.Is(err, http.ErrServerClosed) {
		return fmt.Errorf("-health-addr: %w", err)
	}
	return nil
}
