package gateway_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/strongroom/strongroom/internal/cluster/active/activetest"
	"github.com/strongroom/strongroom/internal/engine"
	"github.com/strongroom/strongroom/internal/storage/storagetest"
	"github.com/strongroom/strongroom/test/helpers/race"
)

// leaseKeys are all stored keys that belong to leases of secrets.
func leaseKeys(s *activetest.Server) (out []string) {
	for k := range activetest.Keys(s.T, s.Store) {
		token := strings.Contains(k, "/lease/id/auth/")
		if !token && (strings.HasPrefix(k, "ns/root/lease/") || strings.HasPrefix(k, "lease/due/secret:")) {
			out = append(out, k)
		}
	}
	return out
}

func TestShortenedRenewalWarnsWithoutIncrement(t *testing.T) {
	activetest.RunWithLeases(t, func(t *testing.T, s *activetest.Server, _ *activetest.Accounts) {
		id, _ := s.LeaseUser(s.Root, `{"ttl":"1m","max_ttl":"1m"}`)
		time.Sleep(30 * time.Second)

		renewed := s.Must(s.Root, engine.Update, "sys/renew/"+id, `{}`)
		if renewed.Lease.TTL != 30*time.Second || len(renewed.Warnings) != 1 {
			t.Errorf("renewed for %v, %q", renewed.Lease.TTL, renewed.Warnings)
		}
	})
}

func TestLeaseLife(t *testing.T) {
	race.SkipSlow(t)
	activetest.RunWithLeases(t, func(t *testing.T, s *activetest.Server, w *activetest.Accounts) {
		id, user := s.LeaseUser(s.Root, `{}`)
		if !strings.HasPrefix(id, "db/creds/app/") || !slices.Equal(w.ExistingUsers(), []string{user}) {
			t.Fatalf("lease %q of %v", id, w.ExistingUsers())
		}
		got := activetest.Data(t, s.Must(s.Root, engine.Update, "sys/leases/lookup", `{"lease_id":"`+id+`"}`))
		if got["id"] != id || got["ttl"] != 3600.0 || got["renewable"] != true || got["last_renewal"] != nil || got["issue_time"] == nil || got["expire_time"] == nil {
			t.Errorf("lookup: %v", got)
		}
		time.Sleep(30 * time.Minute)
		renewed := s.Must(s.Root, engine.Update, "sys/leases/renew", `{"lease_id":"`+id+`","increment":"2h"}`)
		if renewed.LeaseID != id || renewed.Lease.TTL != 2*time.Hour || !renewed.Lease.Renewable || len(renewed.Warnings) != 0 {
			t.Errorf("renewed: %+v", renewed)
		}
		renewed = s.Must(s.Root, engine.Update, "sys/renew/"+id, `{"increment":"100h"}`)
		if renewed.Lease.TTL != 23*time.Hour+30*time.Minute || len(renewed.Warnings) != 1 {
			t.Errorf("renewed for %v, %q", renewed.Lease.TTL, renewed.Warnings)
		}
		time.Sleep(23*time.Hour + 29*time.Minute)
		activetest.Settle()
		if len(w.ExistingUsers()) != 1 {
			t.Error("it ended before its time")
		}
		time.Sleep(time.Minute)
		s.Fails(engine.Invalid, "invalid lease", s.Root, engine.Update, "sys/leases/lookup", `{"lease_id":"`+id+`"}`)
		s.Fails(engine.Invalid, "lease not found", s.Root, engine.Update, "sys/leases/renew", `{"lease_id":"`+id+`"}`)
		activetest.Settle()
		if len(w.ExistingUsers()) != 0 || w.RevokeAttempts(user) != 1 {
			t.Errorf("alive: %v, ended %d times", w.ExistingUsers(), w.RevokeAttempts(user))
		}
		if left := leaseKeys(s); len(left) > 0 {
			t.Errorf("left behind: %v", left)
		}
	})
}

// A lease that is revoked while its user is being made ends once it is there.
func TestRevokedWhileActing(t *testing.T) {
	for _, sync := range []string{"true", "false"} {
		activetest.RunWithLeases(t, func(t *testing.T, s *activetest.Server, w *activetest.Accounts) {
			w.Gate = make(chan struct{})
			answers := make(chan error, 2)
			for _, ask := range [][2]string{{"db/creds/app", `{}`}, {"sys/leases/revoke-prefix/db", `{"sync":` + sync + `}`}} {
				go func() {
					_, err := s.Do(s.Root, engine.Update, ask[0], ask[1])
					answers <- err
				}()
				activetest.Settle()
			}
			close(w.Gate)
			activetest.Settle()
			activetest.Settle()
			for range cap(answers) {
				if err := <-answers; err != nil {
					t.Error(err)
				}
			}
			if left := leaseKeys(s); len(w.ExistingUsers()) != 0 || len(left) != 0 {
				t.Errorf("sync %s: alive is %v, left are %v", sync, w.ExistingUsers(), left)
			}
		})
	}
}

// An engine is closed when its mount changes, and when it is disabled; the one that ends what a disabled mount had lent, after that.
func TestEnginesAreClosed(t *testing.T) {
	activetest.RunWithLeases(t, func(t *testing.T, s *activetest.Server, w *activetest.Accounts) {
		closed := w.ClosedEngines
		before := closed()
		s.Must(s.Root, engine.Update, "sys/mounts/db/tune", `{"default_lease_ttl":"2h"}`)
		s.LeaseUser(s.Root, `{}`)
		if n := closed() - before; n != 1 {
			t.Errorf("%d engines were closed by a change", n)
		}
		w.Fail(true, false)
		s.Must(s.Root, engine.Delete, "sys/mounts/db", "")
		activetest.Settle()
		if n := closed() - before; n != 2 {
			t.Errorf("%d engines were closed while a lease is left", n)
		}
		w.Fail(false, false)
		time.Sleep(time.Minute)
		synctest.Wait()
		if n := closed() - before; n != 3 || len(w.ExistingUsers()) != 0 {
			t.Errorf("%d engines were closed in the end, alive is %v", n, w.ExistingUsers())
		}
	})
}

// The mount's limits, the engine's and what is asked for: the tightest counts.
func TestLeaseTimes(t *testing.T) {
	activetest.RunWithLeases(t, func(t *testing.T, s *activetest.Server, _ *activetest.Accounts) {
		batch, _ := s.Create(s.Root, "create", `{"type":"batch","policies":"borrower","ttl":"10m"}`)
		for _, c := range []struct {
			token, asks string
			want        time.Duration
			warned      int
		}{
			{s.Root, `{}`, time.Hour, 0}, {s.Root, `{"ttl":"5m"}`, 5 * time.Minute, 0}, {s.Root, `{"ttl":"48h"}`, 24 * time.Hour, 1},
			{s.Root, `{"ttl":"3h","max_ttl":"2h"}`, 2 * time.Hour, 1}, {batch, `{}`, 10 * time.Minute, 0}, {batch, `{"ttl":"1h"}`, 10 * time.Minute, 1},
		} {
			resp := s.Must(c.token, engine.Update, "db/creds/app", c.asks)
			if resp.Lease.TTL != c.want || len(resp.Warnings) != c.warned {
				t.Errorf("%s lives for %v, %q; want %v", c.asks, resp.Lease.TTL, resp.Warnings, c.want)
			}
		}
	})
}

func TestLeaseRevocation(t *testing.T) {
	activetest.RunWithLeases(t, func(t *testing.T, s *activetest.Server, w *activetest.Accounts) {
		for _, ask := range []string{
			"leases/revoke", "leases/revoke sync", "leases/revoke/ID", "leases/revoke/ID sync", "revoke", "revoke/ID",
			"leases/revoke-prefix/db/creds", "leases/revoke-prefix/db/creds/app/ sync", "leases/revoke-prefix/ID", "leases/revoke-force/db", "revoke-prefix/db", "revoke-force/ID",
		} {
			id, user := s.LeaseUser(s.Root, `{}`)
			path, sync := strings.CutSuffix(ask, " sync")
			path = strings.Replace(path, "ID", id, 1)
			s.Must(s.Root, engine.Update, "sys/"+path, fmt.Sprintf(`{"lease_id":%q,"sync":%v}`, id, sync))
			if sync && len(w.ExistingUsers()) != 0 {
				t.Errorf("%s: alive is %v", ask, w.ExistingUsers())
			}
			s.Fails(engine.Invalid, "invalid lease", s.Root, engine.Update, "sys/leases/lookup", `{"lease_id":"`+id+`"}`)
			activetest.Settle()
			if left := leaseKeys(s); len(w.ExistingUsers()) != 0 || w.RevokeAttempts(user) != 1 || len(left) != 0 {
				t.Errorf("%s: alive is %v, it was ended %d times, left are %v", ask, w.ExistingUsers(), w.RevokeAttempts(user), left)
			}
		}
		s.Must(s.Root, engine.Update, "sys/leases/revoke", `{"lease_id":"db/creds/app/none"}`)
		s.Fails(engine.Invalid, "lease_id must be specified", s.Root, engine.Update, "sys/leases/revoke", "")
		// "db/creds/ap" is not the beginning of whole segments.
		s.LeaseUser(s.Root, `{}`)
		s.Must(s.Root, engine.Update, "sys/leases/revoke-prefix/db/creds/ap", `{"sync":true}`)
		if len(w.ExistingUsers()) != 1 {
			t.Error("a prefix ended what it does not hold")
		}
	})
}

// More leases than one transaction holds end by their prefix and with their token,
// and when their mount is moved or disabled. A disabled mount's data is kept until then.
func TestScaleOfEnds(t *testing.T) {
	const many = 450
	for name, end := range map[string]func(s *activetest.Server, tok string){
		"prefix": func(s *activetest.Server, _ string) { s.Must(s.Root, engine.Update, "sys/leases/revoke-prefix/db", "") },
		"sync": func(s *activetest.Server, _ string) {
			s.Must(s.Root, engine.Update, "sys/leases/revoke-prefix/db", `{"sync":true}`)
		},
		"token": func(s *activetest.Server, tok string) { s.Must(tok, engine.Update, "auth/token/revoke-self", "") },
		"parent": func(s *activetest.Server, _ string) {
			s.Must(s.Root, engine.Update, "auth/token/revoke", `{"token":"parent"}`)
		},
		"orphaned": func(s *activetest.Server, tok string) {
			s.Must(s.Root, engine.Update, "auth/token/revoke-orphan", `{"token":"`+tok+`"}`)
		},
		"moved": func(s *activetest.Server, _ string) {
			s.Must(s.Root, engine.Update, "sys/remount", `{"from":"db","to":"moved"}`)
		},
		"disabled": func(s *activetest.Server, _ string) { s.Must(s.Root, engine.Delete, "sys/mounts/db", "") },
	} {
		t.Run(name, func(t *testing.T) {
			activetest.RunWithLeases(t, func(t *testing.T, s *activetest.Server, w *activetest.Accounts) {
				s.Must(s.Root, engine.Update, "sys/policy/parent", `{"policy":`+activetest.Quote(`path "auth/token/create" { capabilities = ["update"] }`)+`}`)
				s.Create(s.Root, "create", `{"id":"parent","policies":["parent","borrower"]}`)
				tok, _ := s.Create("parent", "create", `{"policies":"borrower"}`)
				for range many {
					s.LeaseUser(tok, `{}`)
				}
				end(s, tok)
				activetest.Settle()
				activetest.Settle()
				activetest.Settle()
				if left := leaseKeys(s); len(w.ExistingUsers()) != 0 || len(left) != 0 {
					t.Errorf("%d are alive, left are %v", len(w.ExistingUsers()), left)
				}
				for k := range activetest.Keys(t, s.Store) {
					if strings.HasPrefix(k, "core/doomed/") || strings.HasPrefix(k, "ns/root/token/broken/") {
						t.Errorf("left behind: %s", k)
					}
				}
			})
		})
	}
}

// A failed revocation is retried at most two minutes apart. The lease is listed until its system is back, or it is removed by force.
func TestIrrevocable(t *testing.T) {
	activetest.RunWithLeases(t, func(t *testing.T, s *activetest.Server, w *activetest.Accounts) {
		id, user := s.LeaseUser(s.Root, `{"ttl":"1m"}`)
		s.Fails(engine.NotFound, "", s.Root, engine.List, "sys/leases/lookup/none", "")
		w.Fail(true, false)
		time.Sleep(time.Minute)
		activetest.Settle()
		if w.RevokeAttempts(user) != 1 {
			t.Errorf("%d attempts at first", w.RevokeAttempts(user))
		}
		count := func() float64 {
			return activetest.Data(t, s.Must(s.Root, engine.Read, "sys/leases/count", `{"type":"irrevocable"}`))["lease_count"].(float64)
		}
		if n := count(); n != 0 {
			t.Errorf("%v are irrevocable at once", n)
		}
		s.Fails(engine.Upstream, "out of order", s.Root, engine.Update, "sys/leases/revoke", `{"lease_id":"`+id+`","sync":true}`)
		time.Sleep(time.Hour)
		if n := w.RevokeAttempts(user); n < 30 || n > 36 || count() != 1 {
			t.Errorf("%d attempts in an hour, %v irrevocable", w.RevokeAttempts(user), count())
		}
		got := activetest.Data(t, s.Must(s.Root, engine.Read, "sys/leases", `{"type":"irrevocable"}`))
		if l := got["leases"].([]any)[0].(map[string]any); l["lease_id"] != id || !strings.Contains(l["error"].(string), "out of order") {
			t.Errorf("listed: %v", got)
		}
		counts := activetest.Data(t, s.Must(s.Root, engine.Read, "sys/leases/count", `{"type":"irrevocable"}`))["counts"]
		if fmt.Sprint(counts) != "map[db/:1]" {
			t.Errorf("counts: %v", counts)
		}
		s.Fails(engine.Invalid, "only \"irrevocable\"", s.Root, engine.Read, "sys/leases", `{"type":"x"}`)
		w.Fail(false, false)
		time.Sleep(2 * time.Minute)
		activetest.Settle()
		if n := count(); n != 0 || len(w.ExistingUsers()) != 0 || len(leaseKeys(s)) != 0 {
			t.Errorf("two minutes later %v are irrevocable, alive %v, left %v", n, w.ExistingUsers(), leaseKeys(s))
		}
		// By force the lease is forgotten, and its user stays.
		s.LeaseUser(s.Root, `{}`)
		w.Fail(true, false)
		s.Must(s.Root, engine.Update, "sys/leases/revoke-force/db", "")
		if len(w.ExistingUsers()) != 1 || len(leaseKeys(s)) != 0 {
			t.Errorf("forced: alive %v, left %v", w.ExistingUsers(), leaseKeys(s))
		}
	})
}

// A system that does not answer holds up neither tokens nor another mount's leases.
func TestStalledRevoker(t *testing.T) {
	activetest.RunWithLeases(t, func(t *testing.T, s *activetest.Server, w *activetest.Accounts) {
		other := activetest.NewAccounts()
		s.Session.Close()
		s.Types["other"] = other.MountType()
		s.Reopen()
		s.Must(s.Root, engine.Update, "sys/mounts/other", `{"type":"other"}`)
		for range 50 {
			s.LeaseUser(s.Root, `{"ttl":"1m"}`)
		}
		s.Must(s.Root, engine.Update, "other/creds/app", `{"ttl":"61s"}`)
		s.Login(`{"ttl":"61s"}`)
		w.Fail(false, true)
		time.Sleep(62 * time.Second)
		activetest.Settle()
		if len(other.ExistingUsers()) != 0 {
			t.Error("another mount's lease did not end")
		}
		for k := range s.Store.Keys(t.Context(), "lease/due/token/", "") {
			t.Errorf("a token that is over was not swept: %s", k)
		}
		w.Fail(false, false)
		time.Sleep(3 * time.Minute)
		activetest.Settle()
		if len(w.ExistingUsers()) != 0 || len(leaseKeys(s)) != 0 {
			t.Errorf("alive %v", w.ExistingUsers())
		}
	})
}

// If the effect fails the caller gets the error and the lease ends; the handler
// may have been half done.
func TestEffectFails(t *testing.T) {
	activetest.RunWithLeases(t, func(t *testing.T, s *activetest.Server, w *activetest.Accounts) {
		w.Fail(true, false)
		_, err := s.Do(s.Root, engine.Update, "db/creds/app", `{}`)
		if err == nil || !strings.Contains(err.Error(), "out of order") {
			t.Errorf("got %v", err)
		}
		w.Fail(false, false)
		activetest.Settle()
		time.Sleep(30 * time.Second)
		if w.RevokeAttempts("app-001") == 0 || len(leaseKeys(s)) != 0 {
			t.Errorf("ended %d times, left %v", w.RevokeAttempts("app-001"), leaseKeys(s))
		}
	})
}

// Whatever write fails, and however: no user lives without a lease, and what
// has a lease ends with it.
func TestLeasesWithFaults(t *testing.T) {
	for _, fault := range []storagetest.Fault{storagetest.NotPersisted, storagetest.PersistedAnyway} {
		for n := 1; n <= 6; n++ {
			t.Run(fmt.Sprint(fault, "/", n), func(t *testing.T) {
				activetest.RunWithLeases(t, func(t *testing.T, s *activetest.Server, w *activetest.Accounts) {
					sound := s.Store
					s.Session.Close()
					faults := storagetest.NewFaults(sound, nil)
					faults.FailNth(n, fault)
					s.Store = faults
					s.Reopen()
					for range 3 {
						s.Do(s.Root, engine.Update, "db/creds/app", `{"ttl":"1m"}`)
					}
					if leases, users := strings.Count(strings.Join(leaseKeys(s), "\n"), "/lease/id/db/"), len(w.ExistingUsers()); users > leases {
						t.Errorf("%d users with %d leases", users, leases)
					}
					s.Session.Close() // the node dies, and another one leads
					s.Store = sound
					s.Reopen()
					time.Sleep(2 * time.Minute)
					activetest.Settle()
					if len(w.ExistingUsers()) != 0 || len(leaseKeys(s)) != 0 {
						t.Errorf("alive %v, left %v", w.ExistingUsers(), leaseKeys(s))
					}
				})
			})
		}
	}
}

// The last use of a token borrows nothing, as the lease would end at once.
func TestLastUseBorrowsNothing(t *testing.T) {
	activetest.RunWithLeases(t, func(t *testing.T, s *activetest.Server, w *activetest.Accounts) {
		twice, _ := s.Create(s.Root, "create", `{"policies":"borrower","num_uses":2}`)
		s.LeaseUser(twice, `{}`)
		s.Fails(engine.Invalid, "last use", twice, engine.Update, "db/creds/app", `{}`)
		activetest.Settle()
		if len(w.ExistingUsers()) != 0 || len(leaseKeys(s)) != 0 {
			t.Errorf("alive %v, left %v", w.ExistingUsers(), leaseKeys(s))
		}
	})
}

// The leases of a batch token end with its parent.
func TestBatchTokensLeases(t *testing.T) {
	activetest.RunWithLeases(t, func(t *testing.T, s *activetest.Server, w *activetest.Accounts) {
		parent, _ := s.Create(s.Root, "create", `{"policies":"borrower"}`)
		s.Must(s.Root, engine.Update, "sys/policy/borrower", `{"policy":`+activetest.Quote(`path "db/*" { capabilities = ["update"] } path "auth/token/create" { capabilities = ["update"] }`)+`}`)
		batch, _ := s.Create(parent, "create", `{"type":"batch"}`)
		s.LeaseUser(batch, `{}`)
		s.Must(parent, engine.Update, "auth/token/revoke-self", "")
		s.Fails(engine.Denied, "invalid token", batch, engine.Update, "db/creds/app", `{}`)
		activetest.Settle()
		if len(w.ExistingUsers()) != 0 || len(leaseKeys(s)) != 0 {
			t.Errorf("alive %v, left %v", w.ExistingUsers(), leaseKeys(s))
		}
	})
}

// Tokens have lease ids too: they are listed, looked up and ended by their path.
func TestTokenLeases(t *testing.T) {
	activetest.RunWithLeases(t, func(t *testing.T, s *activetest.Server, _ *activetest.Accounts) {
		tok, _ := s.Login(`{"policies":"reader"}`)
		keys := activetest.Data(t, s.Must(s.Root, engine.List, "sys/leases/lookup/auth/login/login", ""))["keys"].([]any)
		if len(keys) != 1 {
			t.Fatalf("keys: %v", keys)
		}
		id := "auth/login/login/" + keys[0].(string)
		if got := activetest.Data(t, s.Must(s.Root, engine.Update, "sys/leases/lookup", `{"lease_id":"`+id+`"}`)); got["ttl"].(float64) < 1000 || got["renewable"] != true {
			t.Errorf("lookup: %v", got)
		}
		if got := activetest.Data(t, s.Must(s.Root, engine.List, "sys/leases/lookup", "")); fmt.Sprint(got["keys"]) != "[auth/]" {
			t.Errorf("all: %v", got)
		}
		s.Fails(engine.Invalid, "tokens cannot be renewed through this endpoint", s.Root, engine.Update, "sys/leases/renew", `{"lease_id":"`+id+`"}`)
		s.Must(s.Root, engine.Update, "sys/leases/revoke-prefix/auth/login", "")
		s.Fails(engine.Denied, "invalid token", tok, engine.Read, "secret/data/app/db", "") // at once
		s.Login(`{"policies":"reader"}`)
		s.Must(s.Root, engine.Delete, "sys/auth/login", "")
		activetest.Settle()
		for k := range activetest.Keys(t, s.Store) {
			if strings.Contains(k, "/lease/id/auth/login/") || strings.HasPrefix(k, "lease/due/token/") {
				t.Errorf("a disabled method left %s", k)
			}
		}
	})
}
