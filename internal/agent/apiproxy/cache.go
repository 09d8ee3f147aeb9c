package apiproxy

import (
	"bytes"
	"context"
	"crypto/sha256"
	"errors"
	"io"
	"maps"
	"net/http"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"

	"github.com/hashicorp/go-hclog"
	"github.com/hashicorp/vault/api"

	"github.com/strongroom/strongroom/internal/agent/diskcache"
	"github.com/strongroom/strongroom/internal/agent/lease"
	"github.com/strongroom/strongroom/internal/agent/remote"
	"github.com/strongroom/strongroom/internal/observe/metrics"
)

const (
	maxBodySize = 1 << 20 // in bytes; larger requests and responses are not cached
	maxEntries  = 10_000
)

// cache renews the tokens and leases that pass through it. It serves a response again if reuseOf allows that, and the server confirms it.
type cache struct {
	next       http.Handler
	client     *api.Client
	logger     hclog.Logger
	agentToken func() remote.TokenInfo // describes the auto-auth token
	ctx        context.Context         //nolint:containedctx // leases are renewed for as long as the proxy runs
	started    chan struct{}
	hit        *metrics.Counter
	miss       *metrics.Counter
	diskCache  *diskcache.File // may be nil
	// restoring has a channel for each response cached before a restart, by cache key. The channel is closed after the first attempt to
	// validate that response.
	restoring map[string]chan struct{}

	mu      sync.Mutex
	entries map[string]*entry
}

// cachedResponse is the part of an entry that is also stored on disk.
type cachedResponse struct {
	Path      string      `json:"path"` // path of the request
	Namespace string      `json:"namespace,omitempty"`
	Token     string      `json:"token,omitempty"` // the request's token; empty for a login
	Status    int         `json:"status"`
	Header    http.Header `json:"header"`
	Body      []byte      `json:"body"`
	At        time.Time   `json:"at"`

	// HeadersInKey is false for a response that was stored before keys included headers. Its request may then have had a code in a header.
	HeadersInKey bool `json:"headers_in_key,omitempty"`
}

// entry is a cached response, together with the values that are used to look it up.
type entry struct {
	cachedResponse
	key                   string
	reuse                 reuse
	auth                  *api.SecretAuth // nil for a lease
	issuedToken, accessor string          // the token in the response, and its accessor
	isOrphan              bool            // issuedToken outlives the token that requested it
	leaseID               string
	isCertificate         bool
	isLookupDenied        bool // the server grants the request, but denies a lookup of its token
	isDetached            bool
	cancel                context.CancelFunc
	renewals              chan *api.Secret // the response to a client's latest renewal; senders hold cache.mu
}

func newCache(next http.Handler, client *api.Client, hit, miss *metrics.Counter, logger hclog.Logger) *cache {
	return &cache{
		next:       next,
		client:     client,
		hit:        hit,
		miss:       miss,
		logger:     logger,
		agentToken: func() remote.TokenInfo { return remote.TokenInfo{} },
		started:    make(chan struct{}),
		entries:    map[string]*entry{},
	}
}

// run lets the cache renew leases, and blocks until ctx is done.
func (c *cache) run(ctx context.Context) {
	c.ctx = ctx
	close(c.started)
	c.restore()
	<-ctx.Done()
}

// ServeHTTP serves a cached response, or forwards the request and caches the response if it contains a token or lease.
func (c *cache) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	if renewalPath.MatchString(r.URL.Path) {
		c.forwardRenewal(w, r)
		return
	}
	if r.ContentLength < 0 && mayRevoke(r) {
		c.forwardChunkedRevocation(w, r)
		return
	}
	if !isCacheable(r) {
		c.next.ServeHTTP(w, r)
		return
	}

	body, err := io.ReadAll(r.Body)
	if err != nil {
		writeError(w, http.StatusBadRequest, "the request body is incomplete")
		return
	}
	r.Body = io.NopCloser(bytes.NewReader(body))

	key := cacheKey(r, body)
	var checked verdict
	if cached := c.lookup(r.Context(), key); cached != nil {
		checked = c.confirm(r, body, cached)
		if checked.mayServe {
			c.hit.Add(1)
			cached.write(w)
			return
		}
		if checked.endsLogin() { // otherwise the next outage would undo the refusal
			c.forEachMatching(func(e *entry) bool { return e == cached }, c.detach)
		}
	}

	c.miss.Add(1)
	w.Header().Set("X-Cache", "MISS")
	recorded := &recorder{ResponseWriter: w, status: http.StatusOK}
	if checked.response != nil {
		checked.response.writeTo(recorded)
	} else {
		c.next.ServeHTTP(recorded, r)
	}

	c.evictRevoked(r, body, recorded.status)

	if recorded.status >= 300 || recorded.tooLarge {
		return
	}
	c.trackLease(key, r, recorded, checked.wasLookupDenied)
}

// isCacheable reports whether the response to r may be stored in the cache or served from it.
func isCacheable(r *http.Request) bool {
	if r.Header.Get("Upgrade") != "" {
		return false
	}
	if r.ContentLength < 0 || r.ContentLength > maxBodySize {
		return false
	}
	return slices.Contains([]string{"GET", "POST", "PUT"}, r.Method)
}

// renewalPath matches the renewals of tokens and leases, in any namespace. Their responses look like a new token or lease, but
// each renewal must reach the server.
var renewalPath = regexp.MustCompile(`(^|/)(auth/token/renew(-self|-accessor)?|sys/(leases/)?renew)(/|$)`)

// forwardRenewal passes the new TTL to the renewed entry's schedule. It may be shorter than the one that the schedule has.
func (c *cache) forwardRenewal(w http.ResponseWriter, r *http.Request) {
	recorded := &recorder{ResponseWriter: w, status: http.StatusOK}
	c.next.ServeHTTP(recorded, r)

	secret, err := api.ParseSecret(&recorded.body)
	if err != nil || secret == nil {
		return
	}

	e := c.find(func(e *entry) bool {
		sameLease := e.leaseID != "" && e.leaseID == secret.LeaseID
		sameToken := secret.Auth != nil && e.accessor != "" && e.accessor == secret.Auth.Accessor
		return sameLease || sameToken
	})
	if e == nil {
		return
	}

	c.mu.Lock()
	defer c.mu.Unlock()
	select {
	case <-e.renewals: // superseded
	default:
	}
	e.renewals <- secret
}

func (e *entry) write(w http.ResponseWriter) {
	maps.Copy(w.Header(), e.Header)
	w.Header().Set("X-Cache", "HIT")
	w.Header().Set("Age", strconv.Itoa(int(time.Since(e.At).Seconds())))

	w.WriteHeader(e.Status)
	_, _ = w.Write(e.Body)
}

// trackLease caches a response that contains a token or lease, and starts renewing that token or lease. It
// ignores other responses. It also ignores a response if the request has a token that the agent does not manage, because the
// cache would not notice when that token expires.
func (c *cache) trackLease(key string, r *http.Request, recorded *recorder, wasLookupDenied bool) {
	secret, err := api.ParseSecret(bytes.NewReader(recorded.body.Bytes()))
	if err != nil || secret == nil {
		return
	}
	if secret.WrapInfo != nil {
		return
	}
	hasToken := secret.Auth != nil && secret.Auth.ClientToken != ""
	if secret.LeaseID == "" && !hasToken {
		return
	}

	ctx, e := newEntry(cachedResponse{
		Path:      strings.TrimPrefix(r.URL.Path, "/v1/"),
		Namespace: strings.Trim(r.Header.Get("X-Vault-Namespace"), "/"),
		Token:     requestToken(r),
		Status:    recorded.status,
		Header:    recorded.Header().Clone(),
		Body:      bytes.Clone(recorded.body.Bytes()),
		At:        time.Now(),

		HeadersInKey: true,
	}, secret)
	hasUnmanagedToken := e.Token != "" && !c.managesToken(e.Token)
	isUseless := e.reuse == never && !hasToken && !secret.Renewable
	if hasUnmanagedToken || isUseless {
		e.cancel()
		return
	}

	e.key = key
	e.isLookupDenied = wasLookupDenied && c.isRefused(r, e, e.Token) // the first denial may have been temporary
	c.add(e)
	go c.renew(ctx, e, secret) // exits when the entry is dropped or the proxy stops
}

// managesToken reports whether token is the auto-auth token or comes from a cached response.
func (c *cache) managesToken(token string) bool {
	return token == c.agentToken().Token || c.find(func(e *entry) bool { return e.issuedToken == token }) != nil
}

// newEntry returns a cache entry for a response and its parsed body. It does not set the entry's key. The
// returned context is canceled when the entry is dropped.
func newEntry(response cachedResponse, secret *api.Secret) (context.Context, *entry) {
	ctx, cancel := context.WithCancel(context.Background())
	e := &entry{
		cachedResponse: response,
		reuse:          reuseOf(response, secret),
		auth:           secret.Auth,
		leaseID:        secret.LeaseID,
		isCertificate:  secret.Data["serial_number"] != nil,
		cancel:         cancel,
		renewals:       make(chan *api.Secret, 1),
	}
	if secret.Auth != nil {
		e.issuedToken, e.accessor = secret.Auth.ClientToken, secret.Auth.Accessor
		e.isOrphan = secret.Auth.Orphan
	}
	return ctx, e
}

func requestToken(r *http.Request) string {
	if token := r.Header.Get("X-Vault-Token"); token != "" {
		return token
	}
	if token, ok := bearerToken(r); ok {
		return token
	}
	return r.Header.Get("Authorization") // not a managed token, so the response is not cached
}

func bearerToken(r *http.Request) (token string, ok bool) {
	scheme, token, found := strings.Cut(r.Header.Get("Authorization"), " ")
	return strings.TrimSpace(token), found && strings.EqualFold(scheme, "Bearer")
}

func (c *cache) find(matches func(*entry) bool) *entry {
	c.mu.Lock()
	defer c.mu.Unlock()
	for _, e := range c.entries {
		if matches(e) {
			return e
		}
	}
	return nil
}

// evictIfInvalid evicts a cached token and its leases if the server no longer knows the token. Otherwise, a client that logs in again
// would get the same token back. The lookup rules out a valid token that was sent to the wrong namespace.
func (c *cache) evictIfInvalid(ctx context.Context, token string) {
	e := c.find(func(e *entry) bool { return e.issuedToken == token })
	if e == nil {
		return
	}

	client, err := remote.CloneWith(c.client, e.Namespace, token)
	if err != nil {
		return
	}

	_, err = client.Auth().Token().LookupSelfWithContext(ctx)
	if remote.IsInvalidToken(err) {
		c.evictMatching(func(e *entry) bool { return e.issuedToken == token })
	}
}

func (c *cache) add(e *entry) {
	c.mu.Lock()
	defer c.mu.Unlock()

	if old := c.entries[e.key]; old != nil {
		c.detach(old) // another client has its credentials, and relies on their renewal
	}
	c.entries[e.key] = e
	c.diskCache.Put(e.recordName(), e.cachedResponse)

	if len(c.entries) <= maxEntries {
		return
	}
	victim := e
	for _, other := range c.entries {
		if other.isLessUsefulThan(victim) {
			victim = other
		}
	}
	c.drop(victim)
}

// isLessUsefulThan keeps a flood of one-time logins from evicting the leases that clients ask for again.
func (e *entry) isLessUsefulThan(other *entry) bool {
	if e.isOnlyRenewed() != other.isOnlyRenewed() {
		return e.isOnlyRenewed()
	}
	return e.At.Before(other.At)
}

func (e *entry) isOnlyRenewed() bool { return e.reuse == never || e.isDetached }

// drop removes an entry. If the entry's response contains a token, drop also removes the cached responses to that token's
// requests, but keeps renewing the orphans among them. The caller must hold c.mu.
func (c *cache) drop(e *entry) {
	e.cancel()
	delete(c.entries, e.key)
	c.diskCache.Delete(e.recordName())

	if e.issuedToken == "" {
		return
	}
	for _, child := range c.entries {
		if child.Token != e.issuedToken {
			continue
		}
		if child.isOrphan {
			c.detach(child)
		} else {
			c.drop(child)
		}
	}
}

// detach stops serving an entry, but keeps renewing it: its new key matches no request. A token also loses its parent.
// The caller must hold c.mu.
func (c *cache) detach(e *entry) {
	delete(c.entries, e.key)
	c.diskCache.Delete(e.recordName())

	sum := sha256.Sum256([]byte(e.key + e.issuedToken + e.leaseID))
	e.key = string(sum[:])
	e.isDetached = true
	if e.issuedToken != "" {
		e.Token = ""
	}

	c.entries[e.key] = e
	c.diskCache.Put(e.recordName(), e.cachedResponse)
}

// renew keeps renewing the entry's token or lease. It drops the entry before that token or lease expires.
func (c *cache) renew(ctx context.Context, e *entry, secret *api.Secret) {
	select {
	case <-c.started:
	case <-ctx.Done():
		return
	}

	seconds, renewable := lifetime(secret)
	client, err := remote.CloneWith(c.client, e.Namespace, e.owningToken())
	if err != nil {
		c.evict(e, err)
		return
	}

	schedule := lease.New(seconds, renewable, 0.9)
	for {
		due, renewable := schedule.Next()
		select {
		case <-due:
		case renewed := <-e.renewals:
			seconds, renewable := lifetime(renewed)
			schedule = lease.New(seconds, renewable, 0.9)
			continue
		case <-ctx.Done():
			return
		case <-c.ctx.Done():
			return
		}

		if !renewable || schedule.Expired() {
			c.evict(e, nil)
			return
		}

		var renewed *api.Secret
		if e.issuedToken != "" {
			renewed, err = client.Auth().Token().RenewSelfWithContext(ctx, 0)
		} else {
			err = e.tryNamespaces(client, func(client *api.Client) (err error) {
				renewed, err = client.Sys().RenewWithContext(ctx, e.leaseID, 0)
				return err
			})
		}
		if remote.IsRejected(err) {
			c.evict(e, err)
			return
		}
		if err != nil || renewed == nil {
			schedule.ScheduleRetry()
			continue
		}

		schedule.Update(lifetime(renewed))
	}
}

// tryNamespaces calls send in the namespace from the request's header and, if that is rejected, in the one from its path.
// The token may belong to either, and the default policy allows renewals only in the token's own namespace.
func (e *entry) tryNamespaces(client *api.Client, send func(*api.Client) error) error {
	err := send(client)
	if remote.IsRejected(err) && e.fullNamespace() != joinNamespace(e.Namespace, "") {
		return send(client.WithNamespace(e.fullNamespace()))
	}
	return err
}

// evict drops e, unless a newer response has replaced it. cause may be nil.
func (c *cache) evict(e *entry, cause error) {
	c.logger.Debug("evicting a cached response", "path", e.Path, "error", cause)

	c.mu.Lock()
	defer c.mu.Unlock()
	if c.entries[e.key] == e {
		c.drop(e)
	}
}

// lifetime returns the TTL of a response's token or lease.
func lifetime(secret *api.Secret) (seconds int, renewable bool) {
	if secret.Auth != nil {
		return secret.Auth.LeaseDuration, secret.Auth.Renewable
	}
	return secret.LeaseDuration, secret.Renewable
}

// clearRequest selects the entries to evict. It is the request body of the cache-clear API.
type clearRequest struct {
	Type      string `json:"type"`
	Value     string `json:"value"`
	Namespace string `json:"namespace"`
}

func (w clearRequest) check() error {
	if !slices.Contains([]string{"all", "request_path", "lease", "token", "token_accessor"}, w.Type) {
		return errors.New("type must be all, request_path, lease, token or token_accessor")
	}
	if w.Type != "all" && w.Value == "" {
		return errors.New("value is missing")
	}
	return nil
}

func (w clearRequest) matches(e *entry) bool {
	if w.Type == "all" {
		return true
	}
	if w.Value == "" { // it would match every entry that has no token or accessor
		return false
	}

	switch w.Type {
	case "request_path":
		prefix := strings.TrimPrefix(strings.TrimPrefix(w.Value, "/"), "v1/")
		return strings.HasPrefix(e.Path, prefix) && e.Namespace == strings.Trim(w.Namespace, "/")
	case "lease":
		return e.leaseID != "" && strings.HasPrefix(e.leaseID, w.Value)
	case "token":
		return e.issuedToken == w.Value || e.Token == w.Value
	}
	return e.accessor == w.Value
}

func (c *cache) clear(request clearRequest) { c.evictMatching(request.matches) }

func (c *cache) evictMatching(matches func(*entry) bool) { c.forEachMatching(matches, c.drop) }

// forEachMatching calls apply with c.mu held. It selects the entries first, because apply may remove others or change their keys.
func (c *cache) forEachMatching(matches func(*entry) bool, apply func(*entry)) {
	c.mu.Lock()
	defer c.mu.Unlock()

	var selected []*entry
	for _, e := range c.entries {
		if matches(e) {
			selected = append(selected, e)
		}
	}

	for _, e := range selected {
		if c.entries[e.key] == e {
			apply(e)
		}
	}
}
