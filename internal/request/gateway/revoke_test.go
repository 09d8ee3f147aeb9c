package gateway_test

import (
	"fmt"
	"testing"
	"time"

	"github.com/strongroom/strongroom/internal/cluster/active/activetest"
	"github.com/strongroom/strongroom/internal/core/lease"
	"github.com/strongroom/strongroom/internal/engine"
	"github.com/strongroom/strongroom/internal/storage"
)

func storedLease(s *activetest.Server, id string) *lease.Lease {
	s.T.Helper()
	l, _, err := lease.Open(lease.Namespace(id)).Get(s.T.Context(), storage.Begin(s.Store), id)
	if l == nil {
		s.T.Fatalf("the lease %s is gone: %v", id, err)
	}
	return l
}

// No failed request postpones the next attempt, advances the backoff, or takes a lease off the list of irrevocable ones.
func TestFailedRequestKeepsSchedule(t *testing.T) {
	for _, outage := range []time.Duration{5 * time.Second, 80 * time.Second, 280 * time.Second} {
		activetest.RunWithLeases(t, func(t *testing.T, s *activetest.Server, w *activetest.Accounts) {
			token, _ := s.Create(s.Root, "create", `{"policies":"borrower"}`)
			id, _ := s.LeaseUser(token, `{"ttl":"1s"}`)
			w.Fail(true, false)
			wait(outage)
			for _, r := range []struct {
				op         engine.Operation
				path, body string
			}{
				{engine.Update, "sys/leases/revoke/" + id, `{"sync":true}`}, {engine.Update, "sys/leases/revoke/" + id, `{"sync":false}`},
				{engine.Update, "sys/leases/revoke-prefix/db", `{"sync":true}`}, {engine.Update, "sys/leases/revoke-prefix/db", `{"sync":false}`},
				{engine.Update, "auth/token/revoke", fmt.Sprintf(`{"token":%q}`, token)}, {engine.Delete, "sys/mounts/db", ""},
			} {
				before := storedLease(s, id)
				_, _ = s.Do(s.Root, r.op, r.path, r.body)
				if wait(time.Second); before.Due <= time.Now().Unix() {
					continue // the scheduled attempt has run
				}
				if after := storedLease(s, id); after.Due != before.Due || after.Tries != before.Tries {
					t.Errorf("%s %s after %s: due moved by %d s, and tries from %d to %d", r.path, r.body, outage, after.Due-before.Due, before.Tries, after.Tries)
				}
			}
			count := activetest.Data(t, s.Must(s.Root, engine.Read, "sys/leases/count", `{"type":"irrevocable"}`))["lease_count"]
			if listed := count == 1.0; listed != (outage == 280*time.Second) {
				t.Errorf("%v leases are irrevocable after %s", count, outage)
			}
		})
	}
}

// A lease that a client failed to revoke is retried soon, however long it had left and however often the client tried.
func TestFailedRequestIsRetried(t *testing.T) {
	activetest.RunWithLeases(t, func(t *testing.T, s *activetest.Server, w *activetest.Accounts) {
		id, _ := s.LeaseUser(s.Root, `{}`)
		w.Fail(true, false)
		for range 10 {
			s.Fails(engine.Upstream, "out of order", s.Root, engine.Update, "sys/leases/revoke/"+id, `{"sync":true}`)
		}
		w.Fail(false, false)
		if wait(11 * time.Second); len(w.ExistingUsers()) != 0 {
			t.Error("the user still exists")
		}
	})
}
