// Package render owns templates: what they read from the server, when that is read again, and the files and variables that come out.
// What was rendered stays as it is until something newer is there whole.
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
	"github.com/strongroom/strongroom/internal/agent/remote"
	"github.com/strongroom/strongroom/internal/reconnect"
	"github.com/strongroom/strongroom/operator/throttle"
)

// TokenSource is where the token comes from.
type TokenSource interface {
	Token() (token string, next <-chan struct{})
	RecheckToken()
}

// Store holds what templates read, and keeps it current.
type Store struct {
	login        TokenSource
	client       *api.Client
	config       config.Render
	retries      int
	backoffRange [2]time.Duration // between tries
	logger       hclog.Logger
	mounts       mountCache
	ctx          context.Context //nolint:containedctx // sources live as long as the store
	fatal        func(error)
	diskCache    *diskcache.File // nil: none
	running      sync.WaitGroup

	sourceSet
}

// sourceSet holds the current value of every query, and who reads it.
type sourceSet struct {
	updated chan struct{} // receives after each attempt to read a source

	mu      sync.Mutex
	sources map[string]*source
	issued  map[string]issued // inherited from the store before a reload
}

// source is one query with its latest answer. The store's mutex guards all below wake.
type source struct {
	query
	ctx    context.Context //nolint:containedctx // done when no template uses the source any more
	stop   context.CancelFunc
	reads  throttle.Limiter // every attempt; only follow's goroutine uses the limiters
	issues throttle.Limiter // attempts that created something on the server
	wake   chan struct{}    // look again now

	value       any  // nil: none yet
	visible     any  // the value in the current snapshot
	changed     bool // since that snapshot
	fetching    bool
	issued      issued // if value was created by a write and has no lease
	lastErr     error  // why the last try brought none; nil: it did
	attempts    int
	fingerprint [sha256.Size]byte
	eventPath   string
	leaseID     string
	readers     map[*reader]bool
}

// reader is a template, or a Reading.
type reader struct {
	wake chan struct{} // of a Reading: receives after each attempt
}

func notify(wake chan struct{}) {
	select {
	case wake <- struct{}{}:
	default: // it has not taken the last one yet, and will see this too
	}
}

// NewStore makes a store that lives as long as ctx. fatal is called when something fails that the configuration says ends the agent.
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
		login: login, client: client, config: c.Render, retries: c.Server.Retries, backoffRange: [2]time.Duration{m.MinWait, m.MaxWait},
		logger: logger, ctx: ctx, fatal: fatal, sourceSet: sourceSet{sources: map[string]*source{}, updated: make(chan struct{}, 1)},
	}
	s.mounts.reset()
	return s, nil
}

// SetDiskCache has what is leased outlive the agent in a file. It must come before the first template.
func (s *Store) SetDiskCache(f *diskcache.File) { s.diskCache = f }

// get subscribes r to q, and returns its value in the current snapshot, or nil.
func (s *Store) get(q query, r *reader) any {
	s.mu.Lock()
	defer s.mu.Unlock()
	key := q.key()
	src := s.sources[key]
	if src == nil {
		src = &source{query: q, wake: make(chan struct{}, 1), readers: map[*reader]bool{}, fetching: true}
		src.ctx, src.stop = context.WithCancel(s.ctx)
		src.reads.Policy, src.issues.Policy = throttle.Reads(), throttle.Issues()
		s.sources[key] = src
		s.running.Go(func() { s.poll(src) })
	}
	src.readers[r] = true
	return src.visible
}

// publish keeps an answer. Templates hear of it only if it is another one: they may hold a time, and run a command at each change.
func (s *sourceSet) publish(src *source, value any, eventPath string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	sum := fingerprint(value)
	if src.value == nil || sum != src.fingerprint {
		src.value, src.fingerprint, src.changed = value, sum, true
	}
	src.eventPath, src.leaseID = eventPath, ""
	if secret, ok := value.(*api.Secret); ok {
		src.leaseID = secret.LeaseID
	}
	s.recordAttempt(src, nil)
}

// recordAttempt records the outcome of an attempt, and wakes the readers. The mutex is held.
func (s *sourceSet) recordAttempt(src *source, lastErr error) {
	src.lastErr, src.fetching = lastErr, false
	src.attempts++
	for r := range src.readers {
		notify(r.wake)
	}
	notify(s.updated)
}

// recordFailure records a failed attempt. It reports whether a secret has just disappeared that a list may have led to. The lists
// are then read again, so that a template which ranges over them stops asking for it.
func (s *sourceSet) recordFailure(src *source, err error) (relisting bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if src.value != nil && src.lastErr == nil && errors.As(err, new(notFoundError)) {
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

// fingerprint is equal for responses with the same content. The countdown of a static role is not content.
func fingerprint(value any) [sha256.Size]byte {
	if secret, ok := value.(*api.Secret); ok {
		data := secret.Data
		if isStaticRole(secret) {
			data = maps.Clone(data)
			delete(data, "ttl")
		}
		value = []any{data, secret.LeaseID, secret.Auth, secret.WrapInfo}
	}
	text, err := json.Marshal(value)
	if err != nil {
		text = []byte(rand.Text()) // unlike any other
	}
	defer clear(text)
	return sha256.Sum256(text)
}

// poll reads a source, again and again, until it is stopped.
func (s *Store) poll(src *source) {
	backoff := remote.Backoff{Min: s.backoffRange[0], Max: s.backoffRange[1]}
	failures := 0
	for s.waitForLimiters(src) {
		token, tokenChanged := s.login.Token()
		if token == "" && src.kind != file {
			select {
			case <-tokenChanged:
			case <-src.ctx.Done():
			}
			continue
		}
		client, err := remote.CloneWith(s.client, s.client.Namespace(), token)
		if err == nil {
			err = s.refresh(client, src, tokenChanged)
		}
		if err == nil {
			backoff.Reset()
			failures = 0
			continue
		}
		if src.ctx.Err() != nil {
			return
		}
		relisting := s.recordFailure(src, err)
		wait := backoff.Next()
		if IsPermanent(err) {
			failures++
			s.login.RecheckToken()
			if s.config.ExitOnFailure && failures > max(0, s.retries) && !relisting {
				s.fatal(fmt.Errorf("%s cannot be read, and exit_on_retry_failure is set: %w", src.path, err))
				return
			}
		} else {
			wait = min(wait, remote.Jitter(maxRetryDelay))
		}
		s.logger.Warn("a secret cannot be read: what was rendered stays", "path", src.path, "error", err, "next try in", wait.Round(time.Millisecond))
		s.waitForRefresh(src, tokenChanged, time.After(wait))
	}
}

// waitForLimiters waits until a source may be fetched, and returns false when the store is closed. Every fetch passes here, whatever
// schedule, event or new token asked for it.
func (s *Store) waitForLimiters(src *source) bool {
	if delay := src.issues.Delay(); delay > 0 {
		s.logger.Warn("a secret is issued too often: check its TTL, and the clocks of this machine and the server",
			"path", src.path, "next try in", delay.Round(time.Millisecond))
	}
	if !src.issues.Wait(src.ctx) || !src.reads.Wait(src.ctx) {
		return false
	}
	src.reads.Record()
	s.mu.Lock()
	defer s.mu.Unlock()
	src.fetching = true
	return true
}

// IsPermanent is whether trying again would hear the same, until something changes.
func IsPermanent(err error) bool {
	return remote.IsRejected(err) || errors.As(err, new(notFoundError)) || errors.Is(err, errUnusable) ||
		errors.Is(err, fs.ErrNotExist) || errors.Is(err, fs.ErrPermission)
}

// waitForRefresh waits for the timer, a change, another token, or the end of the store, and says whether the token is another one.
func (s *Store) waitForRefresh(src *source, tokenChanged <-chan struct{}, timer <-chan time.Time) (newToken bool) {
	select {
	case <-timer:
	case <-src.wake:
	case <-tokenChanged:
		return true
	case <-src.ctx.Done():
	}
	return false
}

// Wake rereads secrets without a lease: all of them, or those at place and the lists above it. A secret that is missing or
// denied is reread too, because its place may not be known yet.
func (s *Store) Wake(eventPath string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, src := range s.sources {
		switch {
		case src.kind != read && src.kind != list || src.leaseID != "":
		case eventPath == "", src.eventPath == eventPath, src.value == nil && (src.lastErr == nil || IsPermanent(src.lastErr)), src.kind == list && strings.HasPrefix(metadataPath(eventPath), src.eventPath):
			notify(src.wake)
		}
	}
}

// metadataPath is where the name of a secret at place is listed.
func metadataPath(eventPath string) string {
	return strings.Replace(eventPath, "/data/", "/metadata/", 1)
}

// Revoke ends what the templates have leased.
func (s *Store) Revoke(ctx context.Context) error {
	s.mu.Lock()
	var leases []string
	for _, src := range s.sources {
		if src.leaseID != "" {
			leases = append(leases, src.leaseID)
		}
	}
	s.mu.Unlock()
	slices.Sort(leases)
	token, _ := s.login.Token()
	client, err := remote.CloneWith(s.client, s.client.Namespace(), token)
	if err != nil {
		return err
	}
	var errs []error
	for _, id := range slices.Compact(leases) {
		errs = append(errs, client.Sys().RevokeWithContext(ctx, id))
	}
	return errors.Join(errs...)
}

// Close waits until nothing reads any more; the store's context must have ended.
func (s *Store) Close() { s.running.Wait() }
