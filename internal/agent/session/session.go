// Package session owns the login of an agent: it logs in, keeps the token alive, gives it to the sinks, and logs in again before or after it ends.
// While the server is away, the token that there is stays.
package session

import (
	"context"
	"errors"
	"fmt"
	"reflect"
	"sync"
	"time"

	"github.com/hashicorp/go-hclog"
	"github.com/hashicorp/vault/api"

	"github.com/strongroom/strongroom/internal/agent/config"
	"github.com/strongroom/strongroom/internal/agent/diskcache"
	"github.com/strongroom/strongroom/internal/agent/lease"
	"github.com/strongroom/strongroom/internal/agent/remote"
	"github.com/strongroom/strongroom/internal/observe/metrics"
	"github.com/strongroom/strongroom/operator/throttle"
)

// Session is a login that lasts as long as Run.
type Session struct {
	auth         config.Auth
	address      string // of the server
	method       authMethod
	client       *api.Client // of logins, without a token
	logger       hclog.Logger
	recheck      chan struct{}
	success      *metrics.Counter
	failure      *metrics.Counter
	onLoginError func(error)     // nil: nobody else wants to know
	diskCache    *diskcache.File // nil: none
	logins       throttle.Limiter

	// Only Run uses these, and New once Run has returned.
	current  *api.Secret     // the last login; nil: none, or its token must be replaced
	schedule *lease.Schedule // of its token
	reloaded bool            // the session before a reload has decided whether its token is kept
	inSinks  bool            // every sink has the current login
	shared   bool            // a sink of this or an earlier configuration has the token

	mu      sync.Mutex
	token   string
	changed chan struct{} // closed with the next token

	sinksWritten chan struct{} // closed when every sink has the first token
}

// New prepares the login that c names. before is the session before a reload, or nil. If it has the same credentials, its
// token and what it remembers are kept: a secret ID may be valid only once, and its file is gone. Metrics go to r, below name.
func New(c *config.Config, previous *Session, r *metrics.Registry, name string, logger hclog.Logger) (*Session, error) {
	client, err := remote.New(c.Server, "auto-auth")
	if err != nil {
		return nil, err
	}
	s := &Session{auth: *c.Auth, address: c.Server.Address, client: client, logger: logger, recheck: make(chan struct{}, 1), changed: make(chan struct{}), sinksWritten: make(chan struct{})}
	s.logins.Policy = throttle.Logins()
	s.success, s.failure = r.Counter(name+".auth.success"), r.Counter(name+".auth.failure")
	r.Watch(func(emit metrics.Emit) {
		authenticated := 0.0
		if token, _ := s.Token(); token != "" {
			authenticated = 1
		}
		emit(name+".authenticated", authenticated)
	})
	s.method, s.shared = newAuthMethod(c, logger), len(c.Auth.Sinks) > 0
	if previous != nil {
		s.inherit(previous)
	}
	return s, nil
}

// inherit takes over the login of the session before a reload, if it has the same credentials.
func (s *Session) inherit(previous *Session) {
	old, m := previous.auth.Method, s.auth.Method
	if old.Type != m.Type || old.Mount != m.Mount || old.Namespace != m.Namespace || old.WrapTTL != m.WrapTTL || !reflect.DeepEqual(old.Way, m.Way) {
		return
	}
	inheritCredentials(s.method, previous.method)
	s.reloaded = previous.reloaded || previous.schedule != nil
	if previous.current == nil || m.Type != "kubernetes" && s.method.changed() { // Kubernetes replaces its token all the time
		return
	}
	if previous.current.Auth == nil && !reflect.DeepEqual(previous.auth.Sinks, s.auth.Sinks) {
		return // a wrapped token can be used once, so a new sink needs a new login
	}
	s.current, s.schedule, s.shared = previous.current, previous.schedule, s.shared || previous.shared
	s.inSinks = s.current.Auth == nil && previous.inSinks // a wrapped token may have been used, so it is not written again
	if previous.address != s.address {
		s.RecheckToken() // it may be another cluster
	}
}

// Token is the present one, "" before the first login and for a token that is wrapped for the sinks. next is closed when there is another.
func (s *Session) Token() (token string, next <-chan struct{}) {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.token, s.changed
}

// SinksWritten is closed when every sink has had a token.
func (s *Session) SinksWritten() <-chan struct{} { return s.sinksWritten }

// OnLoginError has failed called with the error of each login that fails. It must come before Run.
func (s *Session) OnLoginError(failed func(error)) { s.onLoginError = failed }

// SetDiskCache has the token outlive the agent in a file. It must come before Run.
func (s *Session) SetDiskCache(f *diskcache.File) { s.diskCache = f }

// RecheckToken says that the server refused something: the token may have ended.
func (s *Session) RecheckToken() {
	select {
	case s.recheck <- struct{}{}:
	default: // somebody else did
	}
}

// Run logs in, again and again, until ctx ends. It returns an error only if the configuration says that one ends the agent.
func (s *Session) Run(ctx context.Context) error {
	markSinksWritten := sync.OnceFunc(func() { close(s.sinksWritten) })
	if s.current == nil && !s.reloaded {
		s.setLogin(s.resume(ctx))
	}
	for ctx.Err() == nil {
		if s.current == nil {
			secret, err := s.login(ctx)
			if secret == nil {
				return err // nil if ctx is done
			}
			s.setLogin(secret)
		}
		secret := s.current
		if secret.Auth != nil { // before anybody sees the token, as the agent may exit at once
			s.diskCache.Put(tokenRecord, lease.Record{Secret: secret, At: time.Now()})
		}
		sinkCtx, cancel := context.WithCancel(ctx)
		var sinks sync.WaitGroup
		sinks.Go(func() {
			if s.inSinks = s.inSinks || s.writeSinks(sinkCtx, secret); s.inSinks {
				markSinksWritten()
			}
		})
		if secret.Auth == nil {
			s.awaitCredentials(ctx, nil)
		} else {
			s.publish(secret.Auth.ClientToken)
			s.keepRenewed(ctx, secret.Auth)
		}
		cancel()
		sinks.Wait()
		if ctx.Err() == nil {
			s.current, s.inSinks = nil, false
		}
	}
	return nil
}

// setLogin makes secret, which may be nil, the current login.
func (s *Session) setLogin(secret *api.Secret) {
	s.current = secret
	if secret != nil && secret.Auth != nil {
		s.schedule = lease.New(secret.Auth.LeaseDuration, secret.Auth.Renewable, 0.9)
	}
}

func (s *Session) publish(token string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.token = token
	close(s.changed)
	s.changed = make(chan struct{})
}

// tokenRecord is the name of the login in the file.
const tokenRecord = "token"

// resume is the login from before a restart, if its token is still good; nil: it is not, or there is none.
func (s *Session) resume(ctx context.Context) *api.Secret {
	var record lease.Record
	if _, external := s.method.(*tokenFile); external || !s.diskCache.GetInherited(tokenRecord, &record) || record.Secret == nil || record.Secret.Auth == nil {
		return nil
	}
	backoff := remote.Backoff{Min: s.auth.Method.MinWait, Max: lease.MaxRetryDelay}
	for {
		client, err := remote.CloneWith(s.client, s.auth.Method.Namespace, record.Secret.Auth.ClientToken)
		if err == nil {
			err = record.Resume(ctx, client)
		}
		switch {
		case err == nil:
			s.logger.Info("going on with the token from before the start")
			markCredentialsSeen(s.method)
			return record.Secret
		case errors.Is(err, lease.ErrExpired):
			s.logger.Info("the token from before the start is no longer good: logging in", "error", err)
			return nil
		}
		wait := backoff.Next()
		if ctx.Err() == nil {
			s.logger.Warn("the token from before the start cannot be checked: trying again", "error", err, "next try in", wait.Round(time.Millisecond))
		}
		if !remote.Sleep(ctx, wait) {
			return nil
		}
	}
}

// login tries until there is a token, or one that is wrapped. It returns nil when ctx ends.
func (s *Session) login(ctx context.Context) (*api.Secret, error) {
	if delay := s.logins.Delay(); delay > 0 {
		s.logger.Warn("logging in too often: check the role's token TTL, and that the token may renew and look up itself", "next login in", delay.Round(time.Millisecond))
	}
	if !s.logins.Wait(ctx) {
		return nil, nil
	}
	m := s.auth.Method
	backoff := remote.Backoff{Min: m.MinWait, Max: m.MaxWait}
	for {
		secret, err := s.attemptLogin(ctx)
		if err == nil {
			s.logins.Record()
			s.success.Add(1)
			s.logger.Info("logged in", "method", m.Type)
			return secret, nil
		}
		if ctx.Err() != nil {
			return nil, nil
		}
		s.failure.Add(1)
		if s.onLoginError != nil {
			s.onLoginError(err)
		}
		if m.ExitOnErr {
			return nil, fmt.Errorf("login with %s failed, and exit_on_err is set: %w", m.Type, err)
		}
		wait := backoff.Next()
		if !remote.IsRejected(err) {
			wait = min(wait, remote.Jitter(lease.MaxRetryDelay)) // it is not the login that is wrong
		}
		s.logger.Error("login failed", "method", m.Type, "error", err, "next try in", wait.Round(time.Millisecond))
		if !remote.Sleep(ctx, wait) {
			return nil, nil
		}
	}
}

// loginGrace is how long a login in flight may go on after a reload or an exit was requested.
const loginGrace = 2 * time.Second

// attemptLogin logs in once. It is not cancelled at once with ctx: the server may already have used up the secret ID.
func (s *Session) attemptLogin(ctx context.Context) (*api.Secret, error) {
	request, cancel := context.WithCancel(context.WithoutCancel(ctx))
	defer cancel()
	defer context.AfterFunc(ctx, func() {
		remote.Sleep(request, loginGrace)
		cancel()
	})()
	return s.method.login(request, s.client)
}

// keepRenewed renews the token until another is needed.
func (s *Session) keepRenewed(ctx context.Context, auth *api.SecretAuth) {
	client, err := remote.CloneWith(s.client, s.auth.Method.Namespace, auth.ClientToken)
	if err != nil {
		s.logger.Error("the token cannot be renewed", "error", err)
		return
	}
	schedule := s.schedule
	for {
		due, renewable := schedule.Next()
		cause := s.awaitCredentials(ctx, due)
		var next *api.Secret
		switch {
		case cause == wakeCanceled || cause == wakeNewCredentials || cause == wakeDue && !renewable:
			return
		case cause == wakeDue:
			if next, err = client.Auth().Token().RenewSelfWithContext(ctx, 0); err == nil && (next == nil || next.Auth == nil) {
				err = lease.ErrEmpty
			}
		default: // doubted
			_, err = client.Auth().Token().LookupSelfWithContext(ctx)
		}
		switch {
		case ctx.Err() != nil:
			return
		case remote.IsRejected(err):
			s.logger.Warn("the token has ended: logging in again", "error", err)
			return
		case err != nil:
			if schedule.Expired() {
				return
			}
			s.logger.Warn("the token could not be renewed: trying again", "error", err)
			schedule.ScheduleRetry()
		case next != nil:
			schedule.Update(next.Auth.LeaseDuration, next.Auth.Renewable)
			s.logger.Debug("token renewed", "for", time.Duration(next.Auth.LeaseDuration)*time.Second)
		}
	}
}

// wakeReason is why a wait ended.
type wakeReason int

const (
	wakeCanceled       wakeReason = iota // the agent
	wakeDue                              // of the timer
	wakeNewCredentials                   // credentials are there
	wakeRecheck                          // the server refused something
)

// awaitCredentials waits until due, until the token is in doubt, or until there are other credentials, if those are followed.
func (s *Session) awaitCredentials(ctx context.Context, due <-chan time.Time) wakeReason {
	var poll <-chan time.Time
	if period := s.method.pollInterval(); s.auth.ReauthOnChange && period > 0 {
		ticker := time.NewTicker(period)
		defer ticker.Stop()
		poll = ticker.C
	}
	for {
		select {
		case <-ctx.Done():
			return wakeCanceled
		case <-due:
			return wakeDue
		case <-s.recheck:
			if due == nil {
				continue // a wrapped token is not ours
			}
			return wakeRecheck
		case <-poll:
			if s.method.changed() {
				s.logger.Info("there are new credentials: logging in again")
				return wakeNewCredentials
			}
		}
	}
}

// Revoke ends the token, and with it everything that was leased with it, unless others have it. It says whether it did.
func (s *Session) Revoke(ctx context.Context) (bool, error) {
	token, _ := s.Token()
	if _, external := s.method.(*tokenFile); external || token == "" || s.shared {
		return false, nil
	}
	client, err := remote.CloneWith(s.client, s.auth.Method.Namespace, token)
	if err != nil {
		return false, err
	}
	return true, client.Auth().Token().RevokeSelfWithContext(ctx, "")
}
