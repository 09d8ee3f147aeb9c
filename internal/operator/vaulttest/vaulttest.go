// Package vaulttest is a small server for tests that speaks Vault's documented HTTP API as far as the operator uses
// it: the Kubernetes login, tokens, KV 1 and 2, mounts and the seal. It believes every service account token that
// reads like one.
package vaulttest

import (
	"encoding/json"
	"net/http"
	"strings"
	"sync"
)

// Server is the fake. Its zero value is not usable; see New.
type Server struct {
	KV      *KV
	Auth    *Auth
	Engines *Engines
	Reports *Reports

	mu       sync.Mutex
	sealed   bool
	requests map[string]int
	fail     map[string]failure
	meddle   func(method, path string)
}

type failure struct {
	status int
	body   string
}

// New returns an unsealed server with KV 2 at secret/ and KV 1 at old/.
func New() *Server {
	auth := newAuth()
	return &Server{
		KV: newKV(), Auth: auth, Engines: newEngines(auth.isValid), Reports: &Reports{},
		requests: make(map[string]int), fail: make(map[string]failure),
	}
}

// SetSealed seals or unseals.
func (s *Server) SetSealed(sealed bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.sealed = sealed
}

// Fail answers every request of a path with status and body; status 0 ends that.
func (s *Server) Fail(path string, status int, body string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.fail[path] = failure{status, body}
}

// Count counts the requests of a path so far.
func (s *Server) Count(path string) int {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.requests[path]
}

// Meddle has a function called before each request is answered, which may do what it likes; nil ends that.
func (s *Server) Meddle(with func(method, path string)) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.meddle = with
}

// ServeHTTP answers /v1/….
func (s *Server) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	path := strings.TrimPrefix(r.URL.Path, "/v1/")
	s.mu.Lock()
	meddle := s.meddle
	s.mu.Unlock()
	if meddle != nil {
		meddle(r.Method, path)
	}
	s.mu.Lock()
	s.requests[path]++
	failure, sealed := s.fail[path], s.sealed
	s.mu.Unlock()
	switch {
	case failure.status != 0:
		w.WriteHeader(failure.status)
		_, _ = w.Write([]byte(failure.body))
	case path == "sys/leader":
		answer(w, http.StatusOK, map[string]any{"ha_enabled": false})
	case path == "sys/seal-status":
		answer(w, http.StatusOK, map[string]any{"initialized": true, "sealed": sealed, "version": "1.0.0-fake"})
	case sealed:
		refuse(w, http.StatusServiceUnavailable, "Vault is sealed")
	case strings.HasPrefix(path, "auth/") && strings.HasSuffix(path, "/login"):
		s.Auth.login(w, r, path)
	default:
		name := r.Header.Get("X-Vault-Token")
		if bearer := s.Auth.lookupToken(name); bearer != nil {
			s.serve(w, r, path, bearer)
			return
		}
		refuse(w, http.StatusForbidden, "permission denied")
	}
}

// serve answers who is logged in.
func (s *Server) serve(w http.ResponseWriter, r *http.Request, path string, bearer *token) {
	lists := r.Method == "LIST" || r.URL.Query().Get("list") == "true"
	switch {
	case strings.HasPrefix(path, "auth/token/"):
		s.Auth.serveTokenAPI(w, r, path, bearer)
	case path == "sys/kubernetes/report" && s.Reports.taken():
		s.Reports.take(w, r, bearer)
	case strings.HasPrefix(path, "sys/internal/ui/mounts/"):
		s.KV.describeMount(w, bearer, strings.TrimPrefix(path, "sys/internal/ui/mounts/"))
	case isEngine(path):
		if strings.HasPrefix(path, "db/creds/") {
			s.Auth.markHasLeases(bearer)
		}
		s.Engines.serve(w, r, bearer, path)
	case lists:
		s.KV.list(w, bearer, strings.TrimSuffix(path, "/")+"/") // as the server does, before it asks the policies
	case s.KV.isVersioned(r, path):
		s.KV.serveVersioned(w, r, bearer, path)
	default:
		s.KV.read(w, bearer, path)
	}
}

func answer(w http.ResponseWriter, status int, body any) {
	w.Header().Set("Content-Type", "application/json")
	w.WriteHeader(status)
	_ = json.NewEncoder(w).Encode(body)
}

func refuse(w http.ResponseWriter, status int, texts ...string) {
	answer(w, status, map[string]any{"errors": append([]string{}, texts...)})
}
