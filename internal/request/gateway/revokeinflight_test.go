package gateway_test

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/strongroom/strongroom/internal/cluster/active/activetest"
	"github.com/strongroom/strongroom/internal/engine"
	"github.com/strongroom/strongroom/internal/request/gateway"
)

// inBackground sends a request, and returns a function that waits for its warnings or its error.
func inBackground(ctx context.Context, s *activetest.Server, op engine.Operation, path, body string) func() string {
	result, session := make(chan string, 1), s.Session
	go func() {
		if resp, err := session.Serve(ctx, &gateway.Request{Operation: op, Path: path, Token: s.Root, Body: []byte(body)}); err != nil {
			result <- "error: " + err.Error()
		} else {
			result <- strings.Join(resp.Warnings, " ")
		}
	}()
	return func() string { return <-result }
}

// Requests and the sweeper share one slow attempt, whoever started it, and even if the first client has left.
func TestSlowRevocationRunsOnce(t *testing.T) {
	for _, first := range []string{"sweeper", "request", "cancelled request"} {
		for _, refuses := range []bool{false, true} {
			activetest.RunWithLeases(t, func(t *testing.T, s *activetest.Server, w *activetest.Accounts) {
				id, user := s.LeaseUser(s.Root, `{"ttl":"2s"}`)
				w.Fail(refuses, false)
				w.Delay(12 * time.Second)
				ctx, cancel := context.WithCancel(t.Context())
				defer cancel()
				if first != "sweeper" {
					inBackground(ctx, s, engine.Update, "sys/leases/revoke/"+id, "")
				}
				if wait(4 * time.Second); first == "cancelled request" {
					cancel()
				}
				var results []func() string
				for _, path := range []string{"revoke/" + id, "revoke/" + id, "revoke-prefix/db", "revoke-force/db"} {
					if !refuses || strings.HasPrefix(path, "revoke/") {
						results = append(results, inBackground(t.Context(), s, engine.Update, "sys/leases/"+path, ""))
					}
				}
				start := time.Now()
				if wait(7 * time.Second); w.RevokeAttempts(user) != 1 {
					t.Errorf("%s first: %d concurrent attempts", first, w.RevokeAttempts(user))
				}
				for _, result := range results {
					if got := result(); refuses != strings.Contains(got, "out of order") || !refuses && got != "" || time.Since(start) > 13*time.Second {
						t.Errorf("%s first: %q after %v", first, got, time.Since(start))
					}
				}
				if wait(time.Minute); !refuses && w.RevokeAttempts(user) != 1 {
					t.Errorf("%s first: %d attempts", first, w.RevokeAttempts(user))
				}
			})
		}
	}
}

func TestRemovingAMountRetriesFailedLeases(t *testing.T) {
	for _, c := range []struct {
		op         engine.Operation
		path, body string
		repeated   bool
	}{
		{engine.Delete, "team/sys/mounts/db", "", false}, {engine.Delete, "team/sys/mounts/db", "", true},
		{engine.Update, "team/sys/remount", `{"from":"db","to":"moved"}`, false},
		{engine.Delete, "sys/namespaces/team", "", false}, {engine.Delete, "sys/namespaces/team", "", true},
		{engine.Delete, "sys/namespaces/team", `{"force":true}`, false},
	} {
		activetest.RunWithLeases(t, func(t *testing.T, s *activetest.Server, w *activetest.Accounts) {
			s.Must(s.Root, engine.Update, "sys/namespaces/team", "")
			s.Must(s.Root, engine.Update, "team/sys/mounts/db", `{"type":"lender"}`)
			for range 250 {
				s.Must(s.Root, engine.Update, "team/db/creds/app", `{}`)
			}
			w.Fail(true, false)
			s.Fails(engine.Invalid, "250 failed", s.Root, engine.Update, "team/sys/leases/revoke-prefix/db", "")
			if c.repeated {
				mentions(t, s.Must(s.Root, c.op, c.path, c.body).Warnings, "250 of 250", "out of order")
			}
			w.Fail(false, false)
			if resp := s.Must(s.Root, c.op, c.path, c.body); len(resp.Warnings) != 0 || len(w.ExistingUsers()) != 0 {
				t.Errorf("%+v: %d users are left, warnings %q", c, len(w.ExistingUsers()), resp.Warnings)
			}
		})
	}
}

// Force finishes in time however many systems hang. No request that waits beside it counts a removed lease as revoked.
func TestForcedRevocationOfHungSystems(t *testing.T) {
	for _, path := range []string{"team/sys/leases/revoke-force/fleet", "sys/namespaces/team"} {
		withFleet(t, func(t *testing.T, s *activetest.Server, f *fleet) {
			s.Must(s.Root, engine.Update, "sys/namespaces/team", "")
			s.Must(s.Root, engine.Update, "team/sys/mounts/fleet", `{"type":"fleet"}`)
			for _, system := range []string{"a", "b", "healthy"} {
				add(s, "team/fleet/leases/"+system, 40, 3600)
			}
			id := s.Must(s.Root, engine.Update, "team/fleet/leases/a", `{"at":3600}`).LeaseID
			f.fail("a", errHangs)
			f.fail("b", errHangs)
			one := inBackground(t.Context(), s, engine.Update, "team/sys/leases/revoke/"+id, "")
			all := inBackground(t.Context(), s, engine.Update, "team/sys/leases/revoke-prefix/fleet", "")
			wait(time.Second)
			op, body := engine.Update, ""
			if path == "sys/namespaces/team" {
				op, body = engine.Delete, `{"force":true}`
			}
			mentions(t, s.Must(s.Root, op, path, body).Warnings, "Removed 81 of ")
			mentions(t, all(), "error: revoked 40 of 121", "Removed 81 by force")
			mentions(t, one(), "error: ", "by force")
			if f.count("healthy") != 40 {
				t.Errorf("%s: %d healthy leases are revoked", path, f.count("healthy"))
			}
		})
	}
}

// A system that is only slow loses no lease to force, and the response comes before the client gives up.
func TestSlowRevocationsRespondInTime(t *testing.T) {
	for _, path := range []string{"revoke-prefix", "revoke-force"} {
		activetest.RunWithLeases(t, func(t *testing.T, s *activetest.Server, w *activetest.Accounts) {
			for range 200 {
				s.LeaseUser(s.Root, `{}`)
			}
			w.Delay(8 * time.Second)
			start := time.Now()
			_, err := s.Do(s.Root, engine.Update, "sys/leases/"+path+"/db", "")
			if mentions(t, err, fmt.Sprintf("revoked %d of 200", 200-len(w.ExistingUsers()))); time.Since(start) > 55*time.Second {
				t.Errorf("%s took %v", path, time.Since(start))
			}
			revokedLater(t, s, w)
		})
	}
}

func TestStoppingEndsRevocationRequests(t *testing.T) {
	for _, shutdown := range []bool{false, true} {
		activetest.RunWithLeases(t, func(t *testing.T, s *activetest.Server, w *activetest.Accounts) {
			id, _ := s.LeaseUser(s.Root, `{}`)
			s.LeaseUser(s.Root, `{}`)
			w.Fail(false, true)
			var results []func() string
			for _, path := range []string{"revoke/" + id, "revoke-prefix/db", "revoke-force/db"} {
				results = append(results, inBackground(t.Context(), s, engine.Update, "sys/leases/"+path, ""))
			}
			wait(4 * time.Second)
			start := time.Now()
			if shutdown {
				s.Session.StopRevoking()
			} else {
				s.Session.Close()
			}
			for _, result := range results {
				mentions(t, result(), "shutting down")
			}
			if s.Session.Close(); time.Since(start) > time.Second { // Close waits for the calls to the engine
				t.Errorf("stopping took %v", time.Since(start))
			}
			s.Reopen()
			revokedLater(t, s, w)
		})
	}
}

func TestLongErrorsKeepTheirAdvice(t *testing.T) {
	withFleet(t, func(t *testing.T, s *activetest.Server, f *fleet) {
		add(s, "fleet/leases/one", 1, 3600)
		for words, want := range map[int]string{80: "advice. The server", 200: "… The server"} {
			f.fail("one", errors.New(strings.Repeat("word ", words)+"advice"))
			s.Fails(engine.Invalid, want, s.Root, engine.Update, "sys/leases/revoke-prefix/fleet", "")
		}
	})
}
