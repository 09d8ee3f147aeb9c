// Package render keeps secrets up to date, and renders templates to files and environment variables. The Store has a goroutine per query,
// and the Renderer works on snapshots of it. Old output stays in place until the new output is complete.
package render

import (
	"context"
	"crypto/rand"
	"crypto/sha256"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/hashicorp/go-hclog"
	"github.com/hashicorp/vault/api"

	"github.com/strongroom/strongroom/internal/agent/config"
	"github.com/strongroom/strongroom/internal/agent/diskcache"
	"github.com/strongroom/strongroom/internal/agent/lease"
	"github.com/strongroom/strongroom/internal/agent/remote"
	"github.com/strongroom/strongroom/internal/base/reconnect"
	"github.com/strongroom/strongroom/internal/base/timing"
	"github.com/strongroom/strongroom/internal/client/throttle"
)

type TokenSource interface {
	Token() (token string, next <-chan struct{})
	RecheckToken()
}

// Store holds the values that templates read, and keeps them up to date.
type Store struct {
	login        TokenSource
	client       *api.Client
	config       config.Render
	retries      int
	backoffRange [2]time.Duration // minimum and maximum delay between attempts
	logger       hclog.Logger
	mounts       mountCache
	ctx          context.Context //nolint:containedctx // sources live as long as the store
	fatal        func(error)
	diskCache    *diskcache.File // may be nil
	running      sync.WaitGroup

	updated chan struct{} // notified after each attempt to read a source

	mu      sync.Mutex
	sources map[string]*source
	issued  map[string]issuedValue // values inherited from the previous store after a reload
	adopted map[string]*api.Secret // responses from Adopt that no source has published yet, by path
}

// source is one query with its latest response. Store.mu guards the second group of fields, from value to readers.
type source struct {
	query
	ctx    context.Context //nolint:containedctx // done when no template uses the source any more
	stop   context.CancelFunc
	reads  throttle.Limiter // rate-limits every fetch attempt; only the poll goroutine uses this field and the next
	issues throttle.Limiter // rate-limits all writes, and those reads that return a lease or token
	wake   chan struct{}    // triggers an immediate read

	value       any  // nil until the first successful read
	visible     any  // the value in the current snapshot
	changed     bool // value has changed since the last snapshot
	fetching    bool
	issued      issuedValue // set if value was created by a write and has no lease
	lastErr     error       // error of the last attempt, or nil
	attempts    int
	fingerprint [sha256.Size]byte
	eventPath   string
	lease       lease.Issued
	readers     map[*reader]bool
}

// reader represents a user of the store's values: a template or a Subscription.
type reader struct {
	wake chan struct{} // set only for a Subscription; notified after each attempt to read a secret
}

func notify(wake chan struct{}) {
	select {
	case wake <- struct{}{}:
	default: // a notification is already pending
	}
}

// NewStore returns a store that runs until ctx is done. If exit_on_retry_failure is set, the store calls fatal when it gives up
// on a secret.
func NewStore(ctx context.Context, c *config.Config, login TokenSource, logger hclog.Logger, fatal func(error)) (*Store, error) {
	client, err := remote.New(c.Server, "templating")
	if err != nil {
		return nil, err
	}
	if transport, ok := reconnect.Base(client.CloneConfig().HttpClient.Transport); ok && c.Server.Connections == nil {
		transport.MaxConnsPerHost = c.Render.Connections
	}

	m := c.Auth.Method
	s := &Store{
		login:        login,
		client:       client,
		config:       c.Render,
		retries:      c.Server.Retries,
		backoffRange: [2]time.Duration{m.MinWait, m.MaxWait},
		logger:       logger,
		ctx:          ctx,
		fatal:        fatal,
		sources:      map[string]*source{},
		updated:      make(chan struct{}, 1),
	}
	s.mounts.reset()
	return s, nil
}

// SetDiskCache saves the store's leases in f, so that they outlive the agent. Call it before the first template is parsed.
func (s *Store) SetDiskCache(f *diskcache.File) { s.diskCache = f }

// get subscribes r to q and returns q's value from the current snapshot. It returns nil if q has no value yet.
func (s *Store) get(q query, r *reader) any {
	s.mu.Lock()
	defer s.mu.Unlock()

	key := q.key()
	src := s.sources[key]
	if src == nil {
		src = &source{query: q, wake: make(chan struct{}, 1), readers: map[*reader]bool{}, fetching: true}
		src.ctx, src.stop = context.WithCancel(s.ctx)
		src.reads.Policy = throttle.Reads()
		src.issues.Policy = throttle.Issues()
		s.sources[key] = src
		s.running.Go(func() { s.poll(src) })
	}

	src.readers[r] = true
	return src.visible
}

// publish stores a response. Templates are rendered again only if the response has changed. Without this check, a template
// that prints the current time would change its file, and run its command, after every read.
func (s *Store) publish(src *source, value any, eventPath string) {
	s.mu.Lock()
	defer s.mu.Unlock()

	sum := fingerprint(value)
	if src.value == nil || sum != src.fingerprint {
		src.value, src.fingerprint = value, sum
		src.changed = true
	}

	src.eventPath = eventPath
	src.lease = lease.Issued{}
	if secret, ok := value.(*api.Secret); ok {
		src.lease = lease.Of(src.path, secret)
	}

	s.recordAttempt(src, nil)
}

// recordAttempt records the outcome of an attempt and wakes the readers. The caller must hold s.mu.
func (s *Store) recordAttempt(src *source, lastErr error) {
	src.lastErr = lastErr
	src.fetching = false
	src.attempts++

	for r := range src.readers {
		notify(r.wake)
	}
	notify(s.updated)
}

// recordFailure records a failed attempt, and reports whether it triggered a reread of all lists. It does so when a secret has just been
// deleted, so that templates that range over a list stop requesting that secret.
func (s *Store) recordFailure(src *source, err error) (relisting bool) {
	s.mu.Lock()
	defer s.mu.Unlock()

	justDeleted := src.value != nil && src.lastErr == nil && errors.As(err, new(notFoundError))
	if justDeleted {
		for _, other := range s.sources {
			if other.kind == list {
				notify(other.wake)
				relisting = true
			}
		}
	}

	s.recordAttempt(src, err)
	return relisting
}

// fingerprint returns a hash that is equal for responses with the same content. The hash omits a static role's ttl field, which
// counts down between reads.
func fingerprint(value any) [sha256.Size]byte {
	if secret, ok := value.(*api.Secret); ok {
		data := secret.Data
		if IsStaticRole(secret) {
			data = maps.Clone(data)
			delete(data, "ttl")
		}
		value = []any{data, secret.LeaseID, secret.Auth, secret.WrapInfo}
	}

	text, err := json.Marshal(value)
	if err != nil {
		text = []byte(rand.Text()) // treat the value as changed
	}
	defer clear(text)
	return sha256.Sum256(text)
}

// poll reads a source repeatedly until the source is stopped.
func (s *Store) poll(src *source) {
	var backoff time.Duration
	failures := 0
	for s.waitForLimiters(src) {
		token, tokenChanged := s.login.Token()
		needsToken := src.kind != file && !src.exact // an adopted client may leave the token to a proxy
		if token == "" && needsToken {
			select {
			case <-tokenChanged:
			case <-src.ctx.Done():
			}
			continue
		}

		err := s.refresh(token, src, tokenChanged)
		if err == nil {
			backoff = 0
			failures = 0
			continue
		}
		if src.ctx.Err() != nil {
			return
		}

		relisting := s.recordFailure(src, err)
		backoff = timing.NextBackoff(backoff, s.backoffRange[0], s.backoffRange[1])
		wait := remote.Jitter(backoff)
		if IsPermanent(err) {
			failures++
			s.login.RecheckToken()
			retriesExhausted := failures > max(0, s.retries) // a negative s.retries means none
			if s.config.ExitOnFailure && retriesExhausted && !relisting {
				s.fatal(fmt.Errorf("%s cannot be read, and exit_on_retry_failure is set: %w", src.path, err))
				return
			}
		} else {
			wait = min(wait, remote.Jitter(maxRetryDelay))
		}

		s.logger.Warn("failed to read a secret: keeping the rendered output",
			"path", src.path, "error", err, "next try in", wait.Round(time.Millisecond))
		s.waitForRefresh(src, tokenChanged, time.After(wait))
	}
}

// waitForLimiters waits until src may be fetched. It returns false if src is stopped. Every fetch goes through here,
// whether a schedule, an event or a new token triggered it.
func (s *Store) waitForLimiters(src *source) bool {
	if delay := src.issues.Delay(); delay > 0 {
		s.logger.Warn("a secret is being reissued too often: check its TTL, and compare this machine's clock with the server's",
			"path", src.path, "next try in", delay.Round(time.Millisecond))
	}

	if !src.issues.Wait(src.ctx) {
		return false
	}
	if !src.reads.Wait(src.ctx) {
		return false
	}
	src.reads.Record()

	s.mu.Lock()
	defer s.mu.Unlock()
	src.fetching = true
	return true
}

// IsPermanent reports whether err is likely to persist despite retries, as with a missing secret or a denied request.
func IsPermanent(err error) bool {
	return remote.IsRejected(err) || errors.As(err, new(notFoundError)) || errors.Is(err, errUnusable) ||
		errors.Is(err, fs.ErrNotExist) || errors.Is(err, fs.ErrPermission)
}

// waitForRefresh blocks until the timer fires, a change event arrives, the token is replaced, or the source is stopped.
func (s *Store) waitForRefresh(src *source, tokenChanged <-chan struct{}, timer <-chan time.Time) {
	select {
	case <-timer:
	case <-src.wake:
	case <-tokenChanged:
	case <-src.ctx.Done():
	}
}

// Wake rereads the secrets at eventPath, except for leased secrets. It also repeats the list requests for eventPath's parents.
// An empty eventPath matches every path. Until a secret has been read successfully, its event path may be unknown. So every call
// also retries such a secret if it was missing or denied.
func (s *Store) Wake(eventPath string) {
	s.mu.Lock()
	defer s.mu.Unlock()

	for _, src := range s.sources {
		if src.affectedBy(eventPath) {
			notify(src.wake)
		}
	}
}

// affectedBy reports whether Wake(eventPath) should reread src. The caller must hold the store's lock.
func (src *source) affectedBy(eventPath string) bool {
	isRead := src.kind == read || src.kind == list
	if !isRead || src.lease.ID != "" {
		return false
	}

	if eventPath == "" || src.eventPath == eventPath {
		return true
	}
	if src.value == nil { // never read, so its event path is unknown
		if src.lastErr == nil || IsPermanent(src.lastErr) {
			return true
		}
	}
	return src.kind == list && strings.HasPrefix(metadataPath(eventPath), src.eventPath)
}

// metadataPath converts the data path of a KV version 2 secret to its metadata path, which list requests use.
func metadataPath(eventPath string) string {
	return strings.Replace(eventPath, "/data/", "/metadata/", 1)
}

// Revoke revokes the leases of all templates.
func (s *Store) Revoke(ctx context.Context) error {
	s.mu.Lock()
	leases := map[string]lease.Issued{} // by ID, because a caching proxy may give several sources the same lease
	for _, src := range s.sources {
		if src.lease.ID != "" {
			leases[src.lease.ID] = src.lease
		}
	}
	s.mu.Unlock()

	token, _ := s.login.Token()
	client, err := s.clientWith(token)
	if err != nil {
		return err
	}

	var errs []error
	for _, failure := range lease.Revoke(ctx, client, slices.Collect(maps.Values(leases))) {
		errs = append(errs, fmt.Errorf("%s: %w", failure.Path, failure.Err))
	}
	return errors.Join(errs...)
}

// clientWith avoids a needless clone, which would lose an adopted client's headers, and read the environment again.
func (s *Store) clientWith(token string) (*api.Client, error) {
	if s.client.Token() == token {
		return s.client, nil
	}
	return remote.CloneWith(s.client, s.client.Namespace(), token)
}

// Close waits for all reads to stop. The store's context must already be done.
func (s *Store) Close() { s.running.Wait() }
