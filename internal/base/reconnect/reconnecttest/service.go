// Package reconnecttest simulates a Kubernetes Service with a sealed pod, for client tests.
package reconnecttest

import (
	"context"
	"encoding/pem"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"sync/atomic"
	"testing"
)

// Service picks a pod for each connection. Its first connections lead to a sealed server that, like Vault,
// never closes a connection. All others lead to an unsealed server.
type Service struct {
	*httptest.Server
	CACert      string       // PEM; empty without TLS
	CAFile      string       // a file with CACert
	Connections atomic.Int32 // accepted so far
}

type sealedKey struct{}

// Run runs test with HTTP/1.1, HTTP/1.1 over TLS, and HTTP/2, each against a new Service. sealed is the number of initial connections
// that reach the sealed pod. unsealed serves the rest.
func Run(t *testing.T, sealed int32, unsealed http.Handler, test func(*testing.T, *Service)) {
	t.Helper()
	for _, protocol := range []string{"http", "https", "h2"} {
		t.Run(protocol, func(t *testing.T) {
			s := &Service{Server: httptest.NewUnstartedServer(route(unsealed))}
			s.Config.ConnContext = func(ctx context.Context, _ net.Conn) context.Context {
				reachesSealedPod := s.Connections.Add(1) <= sealed
				return context.WithValue(ctx, sealedKey{}, reachesSealedPod)
			}
			s.start(t, protocol)
			test(t, s)
		})
	}
}

func (s *Service) start(t *testing.T, protocol string) {
	t.Cleanup(s.Close)
	if protocol == "http" {
		s.Start()
		return
	}

	s.EnableHTTP2 = protocol == "h2"
	s.StartTLS()

	s.CACert = string(pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: s.Certificate().Raw}))
	s.CAFile = filepath.Join(t.TempDir(), "ca.crt")
	if err := os.WriteFile(s.CAFile, []byte(s.CACert), 0o600); err != nil {
		t.Fatal(err)
	}
}

func route(unsealed http.Handler) http.HandlerFunc {
	return func(w http.ResponseWriter, r *http.Request) {
		switch {
		case r.Context().Value(sealedKey{}) == false:
			unsealed.ServeHTTP(w, r)
		case r.URL.Path == "/v1/sys/seal-status":
			_, _ = io.WriteString(w, `{"type":"shamir","initialized":true,"sealed":true}`)
		default:
			w.WriteHeader(http.StatusServiceUnavailable)
			_, _ = io.WriteString(w, `{"errors":["Vault is sealed"]}`)
		}
	}
}

// Respond is an unsealed server that responds to every request with body.
func Respond(body string) http.HandlerFunc {
	return func(w http.ResponseWriter, _ *http.Request) { _, _ = io.WriteString(w, body) }
}
