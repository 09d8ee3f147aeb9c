package activetest

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/strongroom/strongroom/internal/base/timing"
	"github.com/strongroom/strongroom/internal/core/mount"
	"github.com/strongroom/strongroom/internal/engine"
)

// Accounts fakes an external system, such as a database, whose users the engine at db/ creates and deletes.
type Accounts struct {
	Gate chan struct{} // if set, creating a user blocks until it is closed

	mu             sync.Mutex
	users          map[string]bool
	created        int
	revokeAttempts map[string]int // revocation attempts, successful or not
	refuses        bool
	stalls         bool
	delay          time.Duration
	closedEngines  int
}

func NewAccounts() *Accounts {
	return &Accounts{users: map[string]bool{}, revokeAttempts: map[string]int{}}
}

// MountType returns a mount type whose engine leases users of a.
func (a *Accounts) MountType() mount.Type {
	return mount.Type{Factory: func(engine.Env) (engine.Engine, error) { return leasingEngine{a}, nil }}
}

// Fail makes the external system reject every call, or hang.
func (a *Accounts) Fail(refuses, stalls bool) {
	a.mu.Lock()
	defer a.mu.Unlock()
	a.refuses, a.stalls = refuses, stalls
}

// Delay makes every call to the external system take d.
func (a *Accounts) Delay(d time.Duration) {
	a.mu.Lock()
	defer a.mu.Unlock()
	a.delay = d
}

// ExistingUsers returns the existing users.
func (a *Accounts) ExistingUsers() []string {
	a.mu.Lock()
	defer a.mu.Unlock()
	return slices.Sorted(maps.Keys(a.users))
}

// RevokeAttempts returns the number of attempts to revoke user.
func (a *Accounts) RevokeAttempts(user string) int {
	a.mu.Lock()
	defer a.mu.Unlock()
	return a.revokeAttempts[user]
}

// ClosedEngines returns the number of engines that were closed.
func (a *Accounts) ClosedEngines() int {
	a.mu.Lock()
	defer a.mu.Unlock()
	return a.closedEngines
}

func (a *Accounts) simulateCall(ctx context.Context, f func()) error {
	a.mu.Lock()
	refuses, stalls := a.refuses, a.stalls
	delay := a.delay
	a.mu.Unlock()

	if delay > 0 {
		if !timing.Sleep(ctx, delay) {
			return ctx.Err()
		}
	}

	switch {
	case stalls:
		<-ctx.Done()
		return ctx.Err()
	case refuses:
		return errors.New("the other system is out of order")
	}

	a.mu.Lock()
	defer a.mu.Unlock()
	f()
	return nil
}

type leasingEngine struct{ accounts *Accounts }

// Routes implements engine.Engine.
func (l leasingEngine) Routes() []engine.Route {
	fields := []engine.Field{{Name: "name"}, {Name: "ttl", Type: engine.Duration}, {Name: "max_ttl", Type: engine.Duration}}
	return []engine.Route{{Path: "creds/{name}", Fields: fields, Read: l.creds, Write: l.creds}}
}

func (l leasingEngine) creds(_ context.Context, req *engine.Request) (*engine.Response, error) {
	a := l.accounts
	a.mu.Lock()
	a.created++
	user := fmt.Sprintf("%s-%03d", req.Data.String("name"), a.created)
	a.mu.Unlock()

	return &engine.Response{Data: map[string]any{"user": user}, Lease: &engine.Lease{
		TTL:       req.Data.Duration("ttl"),
		MaxTTL:    req.Data.Duration("max_ttl"),
		Renewable: true,
		Revoke:    []byte(user),
		Act: func(ctx context.Context) error {
			if a.Gate != nil {
				<-a.Gate
			}
			return a.simulateCall(ctx, func() { a.users[user] = true })
		},
	}}, nil
}

// Revoke implements engine.Revoker.
func (l leasingEngine) Revoke(ctx context.Context, req *engine.Request, revoke []byte) error {
	l.accounts.mu.Lock()
	l.accounts.revokeAttempts[string(revoke)]++
	l.accounts.mu.Unlock()

	req.Storage.Put("dropped-if-it-fails", nil)
	return l.accounts.simulateCall(ctx, func() { delete(l.accounts.users, string(revoke)) })
}

func (l leasingEngine) Close() {
	l.accounts.mu.Lock()
	defer l.accounts.mu.Unlock()
	l.accounts.closedEngines++
}

// StartWithLeases is Start and SetUpFixtures, plus a leasingEngine at db/ and a policy "borrower" for it.
func StartWithLeases(t testing.TB) (*Server, *Accounts) {
	t.Helper()
	a := NewAccounts()
	s := StartWith(t, map[string]mount.Type{"lender": a.MountType()})
	s.SetUpFixtures()
	s.Must(s.Root, engine.Update, "sys/mounts/db", `{"type":"lender","config":{"default_lease_ttl":"1h","max_lease_ttl":"24h"}}`)
	s.Must(s.Root, engine.Update, "sys/policy/borrower", `{"policy":`+Quote(`path "db/*" { capabilities = ["read", "update"] }`)+`}`)
	return s, a
}

// RunWithLeases runs f with StartWithLeases in a synctest bubble.
func RunWithLeases(t *testing.T, f func(t *testing.T, s *Server, a *Accounts)) {
	t.Helper()
	synctest.Test(t, func(t *testing.T) {
		s, a := StartWithLeases(t)
		defer func() { s.Session.Close() }()
		f(t, s, a)
	})
}

// LeaseUser leases a user from db/.
func (s *Server) LeaseUser(token, body string) (id, user string) {
	s.T.Helper()
	resp := s.Must(token, engine.Update, "db/creds/app", body)
	return resp.LeaseID, Data(s.T, resp)["user"].(string)
}

// Settle lets background work run in a synctest bubble.
func Settle() {
	time.Sleep(2 * time.Second)
	synctest.Wait()
}
