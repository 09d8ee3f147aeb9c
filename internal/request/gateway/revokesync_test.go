package gateway_test

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/strongroom/strongroom/internal/cluster/active/activetest"
	"github.com/strongroom/strongroom/internal/core/mount"
	"github.com/strongroom/strongroom/internal/engine"
	"github.com/strongroom/strongroom/internal/engine/pki"
	"github.com/strongroom/strongroom/internal/request/gateway"
	"github.com/strongroom/strongroom/internal/storage"
)

func mentions(t *testing.T, got any, parts ...string) {
	t.Helper()
	for _, part := range parts {
		if !strings.Contains(fmt.Sprint(got), part) {
			t.Errorf("%q is missing from: %v", part, got)
		}
	}
}

// revokedLater checks that the server revokes every lease by itself once the external system works again.
func revokedLater(t *testing.T, s *activetest.Server, w *activetest.Accounts) {
	t.Helper()
	w.Fail(false, false)
	time.Sleep(5 * time.Minute)
	if left := leaseKeys(s); len(w.ExistingUsers()) != 0 || len(left) != 0 {
		t.Errorf("%d users and %d keys are left", len(w.ExistingUsers()), len(left))
	}
}

// mountOther mounts a second external system at path.
func mountOther(s *activetest.Server, path string) *activetest.Accounts {
	other := activetest.NewAccounts()
	s.Session.Close()
	s.Types["other"] = other.MountType()
	s.Reopen()
	s.Must(s.Root, engine.Update, "sys/mounts/"+path, `{"type":"other"}`)
	return other
}

func TestRevocationReportsFailure(t *testing.T) {
	for _, path := range []string{"leases/revoke", "leases/revoke/ID", "revoke", "revoke/ID", "leases/revoke-prefix/db", "revoke-prefix/db", "revoke-prefix/ID"} {
		activetest.RunWithLeases(t, func(t *testing.T, s *activetest.Server, w *activetest.Accounts) {
			id, _ := s.LeaseUser(s.Root, `{}`)
			path := "sys/" + strings.Replace(path, "ID", id, 1)
			w.Fail(true, false)
			s.Fails(engine.Invalid, "out of order", s.Root, engine.Update, path, `{"lease_id":"`+id+`"}`)
			s.Fails(engine.Upstream, id, s.Root, engine.Update, path, `{"lease_id":"`+id+`","sync":true}`)
			s.Must(s.Root, engine.Update, path, `{"lease_id":"`+id+`","sync":false}`)
			revokedLater(t, s, w)
		})
	}
}

// A repeated request tries again at once, and does not report the errors of the first.
func TestRepeatedPrefixRevocation(t *testing.T) {
	for _, hangs := range []bool{false, true} {
		activetest.RunWithLeases(t, func(t *testing.T, s *activetest.Server, w *activetest.Accounts) {
			for range 450 {
				s.LeaseUser(s.Root, `{}`)
			}
			w.Fail(true, false)
			_, err := s.Do(s.Root, engine.Update, "sys/leases/revoke-prefix/db", "")
			mentions(t, err, "revoked 0 of 450", "450 failed", "and 440 more")
			w.Fail(false, hangs)
			_, err = s.Do(s.Root, engine.Update, "sys/leases/revoke-prefix/db", "")
			if hangs {
				mentions(t, err, "; 0 failed", "450 are pending")
			} else if n := len(w.ExistingUsers()); err != nil || n != 0 {
				t.Errorf("%d users are left: %v", n, err)
			}
		})
	}
}

// However the request ends, it says how far it got, the healthy system's leases are revoked, and the rest follows.
func TestInterruptedPrefixRevocation(t *testing.T) {
	for reason, interrupt := range map[string]func(*activetest.Server, context.CancelFunc){
		"time limit":      func(*activetest.Server, context.CancelFunc) {},
		"cancelled":       func(_ *activetest.Server, cancel context.CancelFunc) { cancel() },
		"the active node": func(s *activetest.Server, _ context.CancelFunc) { s.Session.Close(); s.Reopen() },
		"limit of 50s":    nil,
	} {
		activetest.RunWithLeases(t, func(t *testing.T, s *activetest.Server, w *activetest.Accounts) {
			healthy := mountOther(s, "all/healthy")
			s.Must(s.Root, engine.Update, "sys/remount", `{"from":"db","to":"all/db"}`)
			activetest.Settle()
			for range 250 {
				s.Must(s.Root, engine.Update, "all/db/creds/app", `{}`)
			}
			s.Must(s.Root, engine.Update, "all/healthy/creds/app", `{}`)
			w.Fail(false, true)
			limit := 20 * time.Second
			if interrupt == nil {
				limit = 90 * time.Second
			}
			ctx, cancel := context.WithTimeout(t.Context(), limit)
			defer cancel()
			result, session := make(chan error), s.Session
			go func() {
				_, err := session.Serve(ctx, &gateway.Request{Operation: engine.Update, Path: "sys/leases/revoke-prefix/all", Token: s.Root})
				result <- err
			}()
			time.Sleep(5 * time.Second)
			if interrupt != nil {
				interrupt(s, cancel)
			}
			err := <-result
			mentions(t, err, " 1 of 251", "250 are pending", reason, "background")
			if errors.Is(err, storage.ErrNotLeader) || ctx.Err() == context.DeadlineExceeded || len(healthy.ExistingUsers()) != 0 {
				t.Errorf("%s: error %v, context %v, healthy users %v", reason, err, ctx.Err(), healthy.ExistingUsers())
			}
			revokedLater(t, s, w)
		})
	}
}

func TestInterruptedRevocationOfOneLease(t *testing.T) {
	activetest.RunWithLeases(t, func(t *testing.T, s *activetest.Server, w *activetest.Accounts) {
		id, _ := s.LeaseUser(s.Root, `{}`)
		w.Fail(false, true)
		ctx, cancel := context.WithTimeout(t.Context(), time.Second)
		defer cancel()
		_, err := s.Session.Serve(ctx, &gateway.Request{Operation: engine.Update, Path: "sys/leases/revoke/" + id, Token: s.Root})
		mentions(t, err, id, "time limit", "background")
		s.Session.Close()
		s.Reopen()
		revokedLater(t, s, w)
	})
}

func TestForcedRevocationNamesLeases(t *testing.T) {
	for _, hangs := range []bool{false, true} {
		activetest.RunWithLeases(t, func(t *testing.T, s *activetest.Server, w *activetest.Accounts) {
			s.LeaseUser(s.Root, `{}`)
			if resp := s.Must(s.Root, engine.Update, "sys/leases/revoke-force/db", ""); !resp.Empty || len(w.ExistingUsers()) != 0 {
				t.Errorf("warnings %q, users %v", resp.Warnings, w.ExistingUsers())
			}
			one, _ := s.LeaseUser(s.Root, `{}`)
			two, _ := s.LeaseUser(s.Root, `{}`)
			w.Fail(true, hangs)
			mentions(t, s.Must(s.Root, engine.Update, "sys/leases/revoke-force/"+one, "").Warnings, "1 of 1", one)
			mentions(t, s.Must(s.Root, engine.Update, "sys/leases/revoke-force/db", "").Warnings, "1 of 1", two)
			if left := leaseKeys(s); len(left) != 0 {
				t.Errorf("left: %v", left)
			}
		})
	}
}

func TestRemovingAMountWarnsOfLeases(t *testing.T) {
	for _, c := range []struct {
		op         engine.Operation
		path, body string
	}{{engine.Delete, "team/sys/mounts/db", ""}, {engine.Update, "team/sys/remount", `{"from":"db","to":"moved"}`}, {engine.Delete, "sys/namespaces/team", ""}} {
		for _, state := range []string{"works", "refuses", "hangs"} {
			activetest.RunWithLeases(t, func(t *testing.T, s *activetest.Server, w *activetest.Accounts) {
				s.Must(s.Root, engine.Update, "sys/namespaces/team", "")
				s.Must(s.Root, engine.Update, "team/sys/mounts/db", `{"type":"lender"}`)
				id := s.Must(s.Root, engine.Update, "team/db/creds/app", `{}`).LeaseID
				w.Fail(state == "refuses", state == "hangs")
				resp := s.Must(s.Root, c.op, c.path, c.body)
				if state == "works" {
					if len(resp.Warnings) != 0 || len(w.ExistingUsers()) != 0 {
						t.Errorf("%s: warnings %q, users %v", c.path, resp.Warnings, w.ExistingUsers())
					}
					return
				}
				if mentions(t, resp.Warnings, "1 of 1", id); resp.Empty {
					t.Errorf("%s: the response is empty", c.path)
				}
				if c.path == "team/sys/mounts/db" {
					mentions(t, s.Must(s.Root, c.op, c.path, c.body).Warnings, id)
				}
				if c.path != "sys/namespaces/team" { // the warning's advice works
					s.Must(s.Root, engine.List, "team/sys/leases/lookup/db/", "")
					s.Must(s.Root, engine.Update, "team/sys/leases/revoke-force/"+id, "")
					s.Fails(engine.NotFound, "", s.Root, engine.List, "team/sys/leases/lookup/db/", "")
				}
			})
		}
	}
}

// A lease that is issued after the request stays valid. A renewal after the request does not save an older lease.
func TestPrefixRevocationSparesLaterLeases(t *testing.T) {
	activetest.RunWithLeases(t, func(t *testing.T, s *activetest.Server, w *activetest.Accounts) {
		var ids []string
		for range 250 {
			id, _ := s.LeaseUser(s.Root, `{}`)
			ids = append(ids, id)
			s.Login(`{}`)
		}
		s.Session.Close() // its gateway still serves requests, but nothing sweeps
		s.Must(s.Root, engine.Update, "sys/leases/revoke-prefix/db", `{"sync":false}`)
		s.Must(s.Root, engine.Update, "sys/leases/revoke-prefix/auth/login", `{"sync":false}`)
		for _, id := range ids {
			s.Do(s.Root, engine.Update, "sys/leases/renew/"+id, "")
		}
		_, user := s.LeaseUser(s.Root, `{}`)
		tok, _ := s.Login(`{}`)
		s.Reopen()
		activetest.Settle()
		activetest.Settle()
		if alive := w.ExistingUsers(); len(alive) != 1 || alive[0] != user {
			t.Errorf("users: %v, want only %s", alive, user)
		}
		s.Must(tok, engine.Read, "auth/token/lookup-self", "")
		if keys := activetest.Data(t, s.Must(s.Root, engine.List, "sys/leases/lookup/auth/login/login", ""))["keys"].([]any); len(keys) != 1 {
			t.Errorf("%d tokens are left", len(keys))
		}
	})
}

// slowCommits gives concurrent transactions the time to overlap, as Raft does, and counts their conflicts.
type slowCommits struct {
	storage.Store
	mu        sync.Mutex
	conflicts int
}

func (s *slowCommits) Apply(ctx context.Context, b storage.Batch) error {
	time.Sleep(time.Millisecond)
	err := s.Store.Apply(ctx, b)
	s.mu.Lock()
	defer s.mu.Unlock()
	if errors.Is(err, storage.ErrConflict) {
		s.conflicts++
	}
	return err
}

func TestCertificateLeasesDoNotConflict(t *testing.T) {
	const many = 100
	synctest.Test(t, func(t *testing.T) {
		s := activetest.StartWith(t, map[string]mount.Type{"pki": {Factory: pki.Factory}})
		s.Session.Close()
		store := &slowCommits{Store: s.Store}
		s.Store = store
		s.Reopen()
		defer func() { s.Session.Close() }()
		s.Must(s.Root, engine.Update, "sys/mounts/pki", `{"type":"pki"}`)
		s.Must(s.Root, engine.Update, "pki/root/generate/internal", `{"common_name":"CA","key_type":"ec","ttl":"700h"}`)
		s.Must(s.Root, engine.Update, "pki/roles/web", `{"allow_any_name":true,"key_type":"ec","generate_lease":true,"ttl":"1h"}`)
		for range many {
			s.Must(s.Root, engine.Update, "pki/issue/web", `{"common_name":"host.example"}`)
		}
		s.Must(s.Root, engine.Update, "sys/leases/revoke-prefix/pki/issue/web", "")
		revoked := activetest.Data(t, s.Must(s.Root, engine.List, "pki/certs/revoked", ""))["keys"].([]any)
		store.mu.Lock()
		defer store.mu.Unlock()
		if len(revoked) != many || store.conflicts != 0 {
			t.Errorf("%d certificates are revoked, after %d conflicts", len(revoked), store.conflicts)
		}
	})
}
