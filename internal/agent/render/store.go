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
	"github.com/strongroom/strongroom/internal/agent/kept"
	"github.com/strongroom/strongroom/internal/agent/remote"
	"github.com/strongroom/strongroom/internal/reconnect"
	"github.com/strongroom/strongroom/operator/throttle"
)

// Login is where the token comes from.
type Login interface {
	Token() (token string, next <-chan struct{})
	Doubt()
}

// Store holds what templates read, and keeps it current.
type Store struct {
	login   Login
	client  *api.Client
	config  config.Render
	retries int
	wait    [2]time.Duration // between tries
	logger  hclog.Logger
	mounts  mounts
	life    context.Context //nolint:containedctx // sources live as long as the store
	fatal   func(error)
	kept    *kept.File // nil: none
	running sync.WaitGroup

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
	life   context.Context //nolint:containedctx // done when no template uses the source any more
	stop   context.CancelFunc
	reads  throttle.Limiter // every attempt; only follow's goroutine uses the limiters
	issues throttle.Limiter // attempts that created something on the server
	wake   chan struct{}    // look again now

	value    any  // nil: none yet
	visible  any  // the value in the current snapshot
	changed  bool // since that snapshot
	fetching bool
	issued   issued // if value was created by a write and has no lease
	fault    error  // why the last try brought none; nil: it did
	tries    int
	print    [sha256.Size]byte
	place    string
	lease    string
	readers  map[*reader]bool
}

// reader is a template, or a Reading.
type reader struct {
	wake chan struct{} // of a Reading: receives after each attempt
}

func nudge(wake chan struct{}) {
	select {
	case wake <- struct{}{}:
	default: // it has not taken the last one yet, and will see this too
	}
}

// NewStore makes a store that lives as long as ctx. fatal is called when something fails that the configuration says ends the agent.
func NewStore(ctx context.Context, c *config.Config, login Login, logger hclog.Logger, fatal func(error)) (*Store, error) {
	client, err := remote.New(c.Server, "templating")
	if err != nil {
		return nil, err
	}
	if transport, ok := reconnect.Base(client.CloneConfig().HttpClient.Transport); ok && c.Server.Connections == nil {
		transport.MaxConnsPerHost = c.Render.Connections
	}
	m := c.Auth.Method
	s := &Store{
		login: login, client: client, config: c.Render, retries: c.Server.Retries, wait: [2]time.Duration{m.MinWait, m.MaxWait},
		logger: logger, life: ctx, fatal: fatal, sourceSet: sourceSet{sources: map[string]*source{}, updated: make(chan struct{}, 1)},
	}
	s.mounts.forget()
	return s, nil
}

// Remember has what is leased outlive the agent in a file. It must come before the first template.
func (s *Store) Remember(f *kept.File) { s.kept = f }

// get subscribes r to q, and returns its value in the current snapshot, or nil.
func (s *Store) get(q query, r *reader) any {
	s.mu.Lock()
	defer s.mu.Unlock()
	key := q.key()
	from := s.sources[key]
	if from == nil {
		from = &source{query: q, wake: make(chan struct{}, 1), readers: map[*reader]bool{}, fetching: true}
		from.life, from.stop = context.WithCancel(s.life)
		from.reads.Policy, from.issues.Policy = throttle.Reads(), throttle.Issues()
		s.sources[key] = from
		s.running.Go(func() { s.follow(from) })
	}
	from.readers[r] = true
	return from.visible
}

// publish keeps an answer. Templates hear of it only if it is another one: they may hold a time, and run a command at each change.
func (s *sourceSet) publish(from *source, value any, place string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	sum := fingerprint(value)
	if from.value == nil || sum != from.print {
		from.value, from.print, from.changed = value, sum, true
	}
	from.place, from.lease = place, ""
	if secret, ok := value.(*api.Secret); ok {
		from.lease = secret.LeaseID
	}
	s.tried(from, nil)
}

// tried records the outcome of an attempt, and wakes the readers. The mutex is held.
func (s *sourceSet) tried(from *source, fault error) {
	from.fault, from.fetching = fault, false
	from.tries++
	for r := range from.readers {
		nudge(r.wake)
	}
	nudge(s.updated)
}

// missed records a failed attempt. It reports whether a secret has just disappeared that a list may have led to. The lists
// are then read again, so that a template which ranges over them stops asking for it.
func (s *sourceSet) missed(from *source, err error) (relisting bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if from.value != nil && from.fault == nil && errors.As(err, new(absent)) {
		for _, other := range s.sources {
			if other.kind == list {
				nudge(other.wake)
				relisting = true
			}
		}
	}
	s.tried(from, err)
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

// follow reads a source, again and again, until it is stopped.
func (s *Store) follow(from *source) {
	pause := remote.Pause{Least: s.wait[0], Most: s.wait[1]}
	failures := 0
	for s.admit(from) {
		token, next := s.login.Token()
		if token == "" && from.kind != file {
			select {
			case <-next:
			case <-from.life.Done():
			}
			continue
		}
		client, err := remote.As(s.client, s.client.Namespace(), token)
		if err == nil {
			err = s.refresh(client, from, next)
		}
		if err == nil {
			pause.Reset()
			failures = 0
			continue
		}
		if from.life.Err() != nil {
			return
		}
		relisting := s.missed(from, err)
		wait := pause.Next()
		if Refused(err) {
			failures++
			s.login.Doubt()
			if s.config.ExitOnFailure && failures > max(0, s.retries) && !relisting {
				s.fatal(fmt.Errorf("%s cannot be read, and exit_on_retry_failure is set: %w", from.path, err))
				return
			}
		} else {
			wait = min(wait, remote.Around(longestOutage))
		}
		s.logger.Warn("a secret cannot be read: what was rendered stays", "path", from.path, "error", err, "next try in", wait.Round(time.Millisecond))
		s.rest(from, next, time.After(wait))
	}
}

// admit waits until a source may be fetched, and returns false when the store is closed. Every fetch passes here, whatever
// schedule, event or new token asked for it.
func (s *Store) admit(from *source) bool {
	if delay := from.issues.Delay(); delay > 0 {
		s.logger.Warn("a secret is issued too often: check its TTL, and the clocks of this machine and the server",
			"path", from.path, "next try in", delay.Round(time.Millisecond))
	}
	if !from.issues.Wait(from.life) || !from.reads.Wait(from.life) {
		return false
	}
	from.reads.Record()
	s.mu.Lock()
	defer s.mu.Unlock()
	from.fetching = true
	return true
}

// Refused is whether trying again would hear the same, until something changes.
func Refused(err error) bool {
	return remote.Denied(err) || errors.As(err, new(absent)) || errors.Is(err, errUnusable) ||
		errors.Is(err, fs.ErrNotExist) || errors.Is(err, fs.ErrPermission)
}

// rest waits for the timer, a change, another token, or the end of the store, and says whether the token is another one.
func (s *Store) rest(from *source, next <-chan struct{}, timer <-chan time.Time) (login bool) {
	select {
	case <-timer:
	case <-from.wake:
	case <-next:
		return true
	case <-from.life.Done():
	}
	return false
}

// Wake rereads secrets without a lease: all of them, or those at place and the lists above it. A secret that is missing or
// denied is reread too, because its place may not be known yet.
func (s *Store) Wake(place string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, from := range s.sources {
		switch {
		case from.kind != read && from.kind != list || from.lease != "":
		case place == "", from.place == place, from.value == nil && (from.fault == nil || Refused(from.fault)), from.kind == list && strings.HasPrefix(folder(place), from.place):
			nudge(from.wake)
		}
	}
}

// folder is where the name of a secret at place is listed.
func folder(place string) string { return strings.Replace(place, "/data/", "/metadata/", 1) }

// Revoke ends what the templates have leased.
func (s *Store) Revoke(ctx context.Context) error {
	s.mu.Lock()
	var leases []string
	for _, from := range s.sources {
		if from.lease != "" {
			leases = append(leases, from.lease)
		}
	}
	s.mu.Unlock()
	slices.Sort(leases)
	token, _ := s.login.Token()
	client, err := remote.As(s.client, s.client.Namespace(), token)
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
