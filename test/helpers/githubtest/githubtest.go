// Package githubtest is a stand-in for GitHub's REST API on loopback. It serves what a login needs: the user, their organizations
// and teams in pages, and an organization by name. It follows GitHub's API reference, and was never compared with GitHub itself.
//
// https://docs.github.com/en/rest
package githubtest

import (
	"net/http"
	"net/http/httptest"
	"slices"
	"sync"
	"testing"
)

// Server is a running stand-in. Safe for concurrent use.
type Server struct {
	URL string // the base_url, with the path that GitHub Enterprise Server has and a slash at the end

	http *httptest.Server

	mu        sync.Mutex
	data      *Data
	requests  []Request
	intercept func(http.ResponseWriter, *http.Request) bool
}

// Request is a request that the stand-in has received.
type Request struct {
	URI   string // path and query
	Token string
}

// Start starts a stand-in with the data of Example. The caller must close it.
func Start() *Server {
	s := &Server{data: Example()}
	s.http = httptest.NewServer(s)
	s.URL = s.http.URL + prefix
	return s
}

// New starts a stand-in with the data of Example, and closes it after the test.
func New(tb testing.TB) *Server {
	s := Start()
	tb.Cleanup(s.Close)
	return s
}

// Close stops the stand-in.
func (s *Server) Close() {
	s.http.CloseClientConnections()
	s.http.Close()
}

// Edit changes the data.
func (s *Server) Edit(edit func(*Data)) {
	s.mu.Lock()
	defer s.mu.Unlock()
	edit(s.data)
}

// Intercept passes each request to handle first, which returns true if it has responded. nil removes the handler.
func (s *Server) Intercept(handle func(http.ResponseWriter, *http.Request) bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.intercept = handle
}

// Requests returns the requests received so far.
func (s *Server) Requests() []Request {
	s.mu.Lock()
	defer s.mu.Unlock()
	return slices.Clone(s.requests)
}
