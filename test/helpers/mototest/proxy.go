package mototest

import (
	"bytes"
	"cmp"
	"encoding/json"
	"fmt"
	"io"
	"log"
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"net/url"
	"regexp"
	"strings"
	"sync"
	"testing"
)

// Proxy stands between a client and moto.
type Proxy struct {
	URL string

	mu       sync.Mutex
	faults   map[string]http.HandlerFunc
	replaced []string
	requests []Request
}

// Request is what the proxy has seen of a call.
type Request struct {
	Operation, AccessKey, Region, SessionToken, Body string
}

// Decrypts reports whether r decrypts with the given key. moto's ciphertexts start with the key's ID.
func (r Request) Decrypts(keyARN string) bool {
	var input struct{ CiphertextBlob []byte }
	return r.Operation == "Decrypt" && json.Unmarshal([]byte(r.Body), &input) == nil && bytes.HasPrefix(input.CiphertextBlob, []byte(KeyID(keyARN)))
}

var scope = regexp.MustCompile(`Credential=([^/]*)/\d+/([^/]*)/`)

// Proxy starts a proxy to s, until the test ends.
func (s *Server) Proxy(t testing.TB) *Proxy {
	t.Helper()
	target, err := url.Parse(s.URL)
	must(t, err)
	p, forward := &Proxy{faults: map[string]http.HandlerFunc{}}, httputil.NewSingleHostReverseProxy(target)
	forward.ErrorLog = log.New(io.Discard, "", 0)
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if fault := p.record(r); fault != nil {
			fault(w, r)
			return
		}
		forward.ServeHTTP(w, r)
	}))
	t.Cleanup(func() {
		server.CloseClientConnections()
		server.Close()
	})
	p.URL = server.URL
	return p
}

// record notes r, applies the replacements to its body, and returns its fault.
func (p *Proxy) record(r *http.Request) http.HandlerFunc {
	body, _ := io.ReadAll(r.Body)
	form, _ := url.ParseQuery(string(body))
	seen := Request{Operation: cmp.Or(strings.TrimPrefix(r.Header.Get("X-Amz-Target"), "TrentService."), form.Get("Action")),
		SessionToken: r.Header.Get("X-Amz-Security-Token"), Body: string(body)}
	if m := scope.FindStringSubmatch(r.Header.Get("Authorization")); m != nil {
		seen.AccessKey, seen.Region = m[1], m[2]
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	p.requests = append(p.requests, seen)
	body = []byte(strings.NewReplacer(p.replaced...).Replace(seen.Body))
	r.Body, r.ContentLength = io.NopCloser(bytes.NewReader(body)), int64(len(body))
	if fault := p.faults[seen.Operation]; fault != nil {
		return fault
	}
	return p.faults[""]
}

// Requests returns the calls since the last time it was called.
func (p *Proxy) Requests() (seen []Request) {
	p.mu.Lock()
	defer p.mu.Unlock()
	seen, p.requests = p.requests, nil
	return seen
}

// Inject has fault respond to an operation in moto's place, or to every operation if that is "". A nil fault removes it.
func (p *Proxy) Inject(operation string, fault http.HandlerFunc) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.faults[operation] = fault
}

// Replace rewrites the bodies of requests. moto's keys last only as long as its process,
// so a test replaces a recorded ciphertext with one that this moto has made of the same plaintext.
func (p *Proxy) Replace(recorded, current string) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.replaced = append(p.replaced, recorded, current)
}

// Disconnect closes the connection without a response.
func Disconnect(http.ResponseWriter, *http.Request) { panic(http.ErrAbortHandler) }

// Hang responds to nothing, until the client gives up.
func Hang(_ http.ResponseWriter, r *http.Request) { <-r.Context().Done() }

// Respond sends a fixed response.
func Respond(status int, body string) http.HandlerFunc {
	return func(w http.ResponseWriter, _ *http.Request) {
		w.Header().Set("Content-Type", "application/x-amz-json-1.1")
		w.WriteHeader(status)
		io.WriteString(w, body)
	}
}

// Error sends an error of KMS. moto checks neither permissions nor a key's state when it decrypts.
func Error(status int, code, message string) http.HandlerFunc {
	quoted, _ := json.Marshal(message)
	return Respond(status, fmt.Sprintf(`{"__type":%q,"message":%s}`, code, quoted))
}
