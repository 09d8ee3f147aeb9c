package gateway

import (
	"bytes"
	"context"
	"crypto/sha256"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"

	"github.com/hashicorp/go-hclog"
	"github.com/hashicorp/vault/api"

	"github.com/strongroom/strongroom/internal/agent/kept"
	"github.com/strongroom/strongroom/internal/agent/lease"
	"github.com/strongroom/strongroom/internal/agent/remote"
	"github.com/strongroom/strongroom/internal/observe/metrics"
)

const (
	largest = 1 << 20 // bytes of a request or an answer that is remembered
	most    = 10_000  // answers; the oldest goes first
)

// cache remembers answers that lend something, a token or a secret with a lease, and keeps that alive. Everything else is passed on.
type cache struct {
	next   http.Handler
	client *api.Client
	logger hclog.Logger
	owned  func() string   // the agent's own token
	life   context.Context //nolint:containedctx // leases are renewed as long as the gateway runs
	begun  chan struct{}
	hit    *metrics.Counter
	miss   *metrics.Counter
	kept   *kept.File // nil: none
	// returning has the answers from before a restart, by their keys. A channel closes once the server was asked about its answer.
	returning map[string]chan struct{}

	mu      sync.Mutex
	entries map[string]*entry
}

// answer is what is remembered of one, also on disk.
type answer struct {
	Path      string      `json:"path"` // of the request
	Namespace string      `json:"namespace,omitempty"`
	Token     string      `json:"token,omitempty"` // of the request; "" of a login
	Status    int         `json:"status"`
	Header    http.Header `json:"header"`
	Body      []byte      `json:"body"`
	At        time.Time   `json:"at"`
}

// entry is an answer, and what it is found by.
type entry struct {
	answer
	key            string
	made, accessor string // the token in the answer
	lease          string
	end            context.CancelFunc
}

func newCache(next http.Handler, client *api.Client, hit, miss *metrics.Counter, logger hclog.Logger) *cache {
	return &cache{next: next, client: client, hit: hit, miss: miss, logger: logger, owned: func() string { return "" }, begun: make(chan struct{}), entries: map[string]*entry{}}
}

// run lets leases be renewed until ctx ends.
func (c *cache) run(ctx context.Context) {
	c.life = ctx
	close(c.begun)
	c.restore()
	<-ctx.Done()
}

// ServeHTTP answers from memory, or passes the request on and remembers what is lent.
func (c *cache) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	if r.Header.Get("Upgrade") != "" || recovers(r) || r.ContentLength < 0 || r.ContentLength > largest || !slices.Contains([]string{"GET", "POST", "PUT"}, r.Method) {
		c.next.ServeHTTP(w, r)
		return
	}
	body, err := io.ReadAll(r.Body)
	if err != nil {
		refuse(w, http.StatusBadRequest, "the body ended too early")
		return
	}
	r.Body = io.NopCloser(bytes.NewReader(body))
	key := fingerprint(r, body)
	if known := c.known(r.Context(), key); known != nil {
		c.hit.Add(1)
		known.write(w)
		return
	}
	c.miss.Add(1)
	w.Header().Set("X-Cache", "MISS")
	seen := &recorder{ResponseWriter: w, status: http.StatusOK}
	c.next.ServeHTTP(seen, r)
	if seen.status >= 300 || seen.long {
		return
	}
	c.heed(r, body)
	if e := c.lent(r, seen); e != nil {
		e.key = key
		c.keep(e)
	}
}

// recovers reports whether a header names a loaded snapshot. Such a request must not get the response to one about the live data.
// A snapshot in the query is part of the fingerprint, and what is read from one has no lease, so it is never cached.
func recovers(r *http.Request) bool {
	return r.Header.Get(api.SnapshotHeaderName) != "" || r.Header.Get(api.RecoverSourcePathHeaderName) != ""
}

// fingerprint tells requests apart that may have different answers.
func fingerprint(r *http.Request, body []byte) string {
	sum := sha256.New()
	for _, part := range []string{
		r.Method, r.URL.RequestURI(), r.Header.Get("X-Vault-Token"), r.Header.Get("Authorization"), r.Header.Get("X-Vault-Namespace"), r.Header.Get("X-Vault-Wrap-TTL"),
	} {
		fmt.Fprintf(sum, "%q", part)
	}
	sum.Write(body)
	return string(sum.Sum(nil))
}

func (e *entry) write(w http.ResponseWriter) {
	for name, values := range e.Header {
		w.Header()[name] = values
	}
	w.Header().Set("X-Cache", "HIT")
	w.Header().Set("Age", strconv.Itoa(int(time.Since(e.At).Seconds())))
	w.WriteHeader(e.Status)
	_, _ = w.Write(e.Body)
}

// recorder keeps a copy of an answer that is not too long.
type recorder struct {
	http.ResponseWriter
	status int
	body   bytes.Buffer
	long   bool
}

func (r *recorder) WriteHeader(status int) {
	r.status = status
	r.ResponseWriter.WriteHeader(status)
}

func (r *recorder) Write(part []byte) (int, error) {
	if r.long = r.long || r.body.Len()+len(part) > largest; !r.long {
		r.body.Write(part)
	}
	return r.ResponseWriter.Write(part)
}

// Unwrap lets http.ResponseController flush.
func (r *recorder) Unwrap() http.ResponseWriter { return r.ResponseWriter }

// lent is the entry for an answer that lends something, or nil. The token of the request must be one that is looked after here, since nobody else
// would say when it has ended.
func (c *cache) lent(r *http.Request, seen *recorder) *entry {
	secret, err := api.ParseSecret(bytes.NewReader(seen.body.Bytes()))
	if err != nil || secret == nil || secret.LeaseID == "" && (secret.Auth == nil || secret.Auth.ClientToken == "") || secret.WrapInfo != nil {
		return nil
	}
	ctx, e := found(answer{
		Path: strings.TrimPrefix(r.URL.Path, "/v1/"), Namespace: strings.Trim(r.Header.Get("X-Vault-Namespace"), "/"), Token: bearer(r),
		Status: seen.status, Header: seen.Header().Clone(), Body: bytes.Clone(seen.body.Bytes()), At: time.Now(),
	}, secret)
	if e.Token != "" && e.Token != c.owned() && !c.has(func(other *entry) bool { return other.made == e.Token }) {
		e.end()
		return nil
	}
	go c.renew(ctx, e, secret) // ends with the entry, or with the gateway
	return e
}

// found is the entry for an answer that holds secret, without its key. The context lasts as long.
func found(a answer, secret *api.Secret) (context.Context, *entry) {
	ctx, cancel := context.WithCancel(context.Background())
	e := &entry{answer: a, lease: secret.LeaseID, end: cancel}
	if secret.Auth != nil {
		e.made, e.accessor = secret.Auth.ClientToken, secret.Auth.Accessor
	}
	return ctx, e
}

func bearer(r *http.Request) string {
	if token := r.Header.Get("X-Vault-Token"); token != "" {
		return token
	}
	return strings.TrimPrefix(r.Header.Get("Authorization"), "Bearer ")
}

func (c *cache) has(matches func(*entry) bool) bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	for _, e := range c.entries {
		if matches(e) {
			return true
		}
	}
	return false
}

func (c *cache) keep(e *entry) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if before := c.entries[e.key]; before != nil {
		before.end()
	}
	c.entries[e.key] = e
	c.kept.Put(e.record(), e.answer)
	if len(c.entries) <= most {
		return
	}
	oldest := e
	for _, other := range c.entries {
		if other.At.Before(oldest.At) {
			oldest = other
		}
	}
	c.drop(oldest)
}

// drop forgets an answer, and those that were got with the token in it; the mutex is held.
func (c *cache) drop(e *entry) {
	e.end()
	delete(c.entries, e.key)
	c.kept.Drop(e.record())
	if e.made == "" {
		return
	}
	for _, child := range c.entries {
		if child.Token == e.made {
			c.drop(child)
		}
	}
}

// renew keeps alive what was lent, and forgets the answer before it ends.
func (c *cache) renew(ctx context.Context, e *entry, secret *api.Secret) {
	select {
	case <-c.begun:
	case <-ctx.Done():
		return
	}
	seconds, renewable := secret.LeaseDuration, secret.Renewable
	if e.made != "" {
		seconds, renewable = secret.Auth.LeaseDuration, secret.Auth.Renewable
	}
	client, err := remote.As(c.client, e.Namespace, e.bearer())
	life := lease.New(seconds, renewable, 0.9)
	for err == nil {
		due, renewable := life.Next()
		select {
		case <-due:
		case <-ctx.Done():
			return
		case <-c.life.Done():
			return
		}
		if !renewable || life.Over() {
			break
		}
		var renewed *api.Secret
		if e.made != "" {
			renewed, err = client.Auth().Token().RenewSelfWithContext(ctx, 0)
		} else {
			renewed, err = client.Sys().RenewWithContext(ctx, e.lease, 0)
		}
		switch {
		case err == nil && renewed == nil:
			life.Retry()
		case err == nil && renewed.Auth != nil:
			life.Renewed(renewed.Auth.LeaseDuration, renewed.Auth.Renewable)
		case err == nil:
			life.Renewed(renewed.LeaseDuration, renewed.Renewable)
		case !remote.Denied(err):
			err = nil
			life.Retry()
		}
	}
	c.logger.Debug("forgetting what was lent", "path", e.Path, "error", err)
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.entries[e.key] == e {
		c.drop(e)
	}
}

// clearance is what to forget, as the API for it has it.
type clearance struct {
	Type      string `json:"type"`
	Value     string `json:"value"`
	Namespace string `json:"namespace"`
}

func (w clearance) check() error {
	if !slices.Contains([]string{"all", "request_path", "lease", "token", "token_accessor"}, w.Type) {
		return errors.New("type must be all, request_path, lease, token or token_accessor")
	}
	if w.Type != "all" && w.Value == "" {
		return errors.New("value is missing")
	}
	return nil
}

func (w clearance) matches(e *entry) bool {
	switch w.Type {
	case "all":
		return true
	case "request_path":
		return strings.HasPrefix(e.Path, strings.TrimPrefix(strings.TrimPrefix(w.Value, "/"), "v1/")) && e.Namespace == strings.Trim(w.Namespace, "/")
	case "lease":
		return e.lease != "" && strings.HasPrefix(e.lease, w.Value)
	case "token":
		return e.made == w.Value || e.Token == w.Value
	}
	return e.accessor == w.Value
}

func (c *cache) clear(what clearance) {
	c.mu.Lock()
	defer c.mu.Unlock()
	for _, e := range c.entries {
		if what.matches(e) {
			c.drop(e)
		}
	}
}

// heed forgets what a request has revoked.
func (c *cache) heed(r *http.Request, body []byte) {
	path := strings.TrimPrefix(r.URL.Path, "/v1/")
	if !strings.Contains(path, "revoke") {
		return
	}
	var sent struct {
		Token    string `json:"token"`
		Accessor string `json:"accessor"`
		Lease    string `json:"lease_id"`
	}
	_ = json.Unmarshal(body, &sent)
	rest := func(prefix string) string {
		_, after, _ := strings.Cut(path, prefix)
		return strings.TrimPrefix(after, "/")
	}
	switch {
	case path == "auth/token/revoke-self":
		c.clear(clearance{Type: "token", Value: bearer(r)})
	case path == "auth/token/revoke-accessor":
		c.clear(clearance{Type: "token_accessor", Value: sent.Accessor})
	case path == "auth/token/revoke", path == "auth/token/revoke-orphan":
		c.clear(clearance{Type: "token", Value: sent.Token})
	case strings.HasPrefix(path, "sys/leases/revoke-"), strings.HasPrefix(path, "sys/revoke-"):
		_, prefix, _ := strings.Cut(rest("revoke-"), "/")
		c.clear(clearance{Type: "lease", Value: prefix})
	case strings.HasPrefix(path, "sys/leases/revoke"), strings.HasPrefix(path, "sys/revoke"):
		c.clear(clearance{Type: "lease", Value: sent.Lease + rest("revoke")})
	}
}
