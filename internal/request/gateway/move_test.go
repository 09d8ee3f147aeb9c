package gateway_test

import (
	"errors"
	"slices"
	"testing"

	"github.com/strongroom/strongroom/internal/cluster/active/activetest"
	"github.com/strongroom/strongroom/internal/engine"
	"github.com/strongroom/strongroom/internal/storage"
	"github.com/strongroom/strongroom/internal/storage/storagetest"
)

// A move revokes what the mount issued at its old path, also after a failover. It spares what the mount issues at its
// new path, and what another mount issues at the old one.
func TestMoveRevokes(t *testing.T) {
	activetest.RunWithLeases(t, func(t *testing.T, s *activetest.Server, w *activetest.Accounts) {
		s.Must(s.Root, engine.Update, "sys/policy/parent", `{"policy":`+activetest.Quote(`path "auth/token/create" { capabilities = ["update"] }`)+`}`)
		old, _ := s.Login(`{"policies":["parent"]}`)
		child, _ := s.Create(old, "create", `{}`)
		s.LeaseUser(s.Root, `{}`)
		activetest.Settle()
		s.Session.Close() // its gateway still serves requests, but nothing sweeps
		var statusPaths []string
		for _, body := range []string{`{"from":"db","to":"moved"}`, `{"from":"auth/login","to":"auth/moved"}`} {
			statusPaths = append(statusPaths, "sys/remount/status/"+activetest.Data(t, s.Must(s.Root, engine.Update, "sys/remount", body))["migration_id"].(string))
		}
		wantStatus := func(want string) {
			t.Helper()
			for _, path := range statusPaths {
				if info := activetest.Data(t, s.Must(s.Root, engine.Read, path, ""))["migration_info"].(map[string]any); info["status"] != want {
					t.Errorf("%v, want %s", info, want)
				}
			}
		}
		wantStatus("in-progress")
		s.Must(s.Root, engine.Update, "sys/mounts/db", `{"type":"lender"}`)
		s.Must(s.Root, engine.Update, "sys/auth/login", `{"type":"login"}`)
		_, successor := s.LeaseUser(s.Root, `{}`)
		users := []string{successor, activetest.Data(t, s.Must(s.Root, engine.Update, "moved/creds/app", `{}`))["user"].(string)}
		token, _ := s.Login(`{}`)
		tokens := []string{token, s.Must("", engine.Update, "auth/moved/login", `{}`).Auth.ClientToken}

		s.Reopen()
		activetest.Settle()
		activetest.Settle()
		wantStatus("success")
		if slices.Sort(users); !slices.Equal(w.ExistingUsers(), users) {
			t.Errorf("the users are %v, want %v", w.ExistingUsers(), users)
		}
		for _, token := range []string{old, child} {
			if _, err := s.Do(token, engine.Read, "auth/token/lookup-self", ""); err == nil {
				t.Error("a token of the old path still works")
			}
		}
		for _, token := range tokens {
			s.Must(token, engine.Read, "auth/token/lookup-self", "")
		}
	})
}

// A lease that is issued right after a move stays valid, also if the new path overlaps the old one.
func TestMoveSparesTheNewPath(t *testing.T) {
	for _, c := range []struct {
		paths []string
		alive int // the user from before the move stays only if its lease is at the mount's path again
	}{
		{[]string{"a/db", "a/db/sub"}, 1},
		{[]string{"a/db", "a"}, 1},
		{[]string{"a/db", "away", "a/db"}, 2},
	} {
		activetest.RunWithLeases(t, func(t *testing.T, s *activetest.Server, w *activetest.Accounts) {
			s.Must(s.Root, engine.Update, "sys/mounts/a/db", `{"type":"lender"}`)
			s.Must(s.Root, engine.Update, "a/db/creds/app", `{}`)
			activetest.Settle()
			s.Session.Close() // its gateway still serves requests, but nothing sweeps
			for i, to := range c.paths[1:] {
				s.Must(s.Root, engine.Update, "sys/remount", `{"from":"`+c.paths[i]+`","to":"`+to+`"}`)
			}
			user := activetest.Data(t, s.Must(s.Root, engine.Update, c.paths[len(c.paths)-1]+"/creds/app", `{}`))["user"].(string)
			s.Reopen()
			activetest.Settle()
			activetest.Settle()
			if alive := w.ExistingUsers(); len(alive) != c.alive || !slices.Contains(alive, user) {
				t.Errorf("%v: the users are %v, and the new one is %s", c.paths, alive, user)
			}
		})
	}
}

// A node that loses leadership during a synchronous revocation must say so, so that the request goes to the next leader.
func TestRevocationReportsLostLeadership(t *testing.T) {
	activetest.RunWithLeases(t, func(t *testing.T, s *activetest.Server, _ *activetest.Accounts) {
		s.Session.Close()
		faults := storagetest.NewFaults(s.Store, nil)
		s.Store = faults
		s.Reopen()
		id, _ := s.LeaseUser(s.Root, `{}`)
		faults.FailNth(1, storagetest.Refused)
		_, err := s.Do(s.Root, engine.Update, "sys/leases/revoke", `{"sync":true,"lease_id":"`+id+`"}`)
		if !errors.Is(err, storage.ErrNotLeader) {
			t.Errorf("got %v, of kind %v", err, engine.KindOf(err))
		}
	})
}
