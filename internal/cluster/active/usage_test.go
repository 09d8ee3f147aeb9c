package active_test

import (
	"context"
	"fmt"
	"maps"
	"testing"
	"testing/synctest"
	"time"

	"github.com/strongroom/strongroom/internal/cluster/active/activetest"
	"github.com/strongroom/strongroom/internal/engine"
	"github.com/strongroom/strongroom/internal/observe/metrics"
)

// leasesByMount is what the metrics tell, as of now or of a count of at most ten minutes ago: leases by namespace and mount.
func leasesByMount(s *activetest.Server) map[string]float64 {
	found := map[string]float64{}
	s.Session.Usage(s.T.Context(), func(name string, value float64, labels ...metrics.Label) {
		if name == "expire.leases.by_mount" {
			found[labels[0].Value+" "+labels[1].Value] = value
		}
	})
	return found
}

// TestLeasesByMount: leases and tokens count for the mount that gave them, in each namespace, until they end; scrapes cause no count
// of their own.
func TestLeasesByMount(t *testing.T) {
	activetest.RunWithLeases(t, func(t *testing.T, s *activetest.Server, _ *activetest.Accounts) {
		token, _ := s.Login(`{"policies":"borrower","ttl":"10h"}`)
		for range 3 {
			s.LeaseUser(token, `{"ttl":"1h"}`)
		}
		s.Must(s.Root, engine.Update, "auth/token/create", `{"policies":"default","ttl":"10h"}`)
		s.Must(s.Root, engine.Update, "sys/namespaces/team", "")
		s.Must(s.Root, engine.Update, "team/auth/token/create", `{"policies":"default","ttl":"1h","no_parent":true}`)
		want := func(what string, want map[string]float64) {
			t.Helper()
			if got := leasesByMount(s); !maps.Equal(got, want) {
				t.Errorf("%s: %v, want %v", what, got, want)
			}
		}
		// The root token never ends: it is no lease.
		first := map[string]float64{"root db/": 3, "root auth/login/": 1, "root auth/token/": 1, "team auth/token/": 1}
		want("at first", first)
		s.LeaseUser(token, `{"ttl":"10h"}`)
		want("a scrape that comes soon counts nothing", first)
		time.Sleep(10 * time.Minute)
		leasesByMount(s) // begins to count, behind its answer
		synctest.Wait()
		want("ten minutes later", map[string]float64{"root db/": 4, "root auth/login/": 1, "root auth/token/": 1, "team auth/token/": 1})
		time.Sleep(time.Hour)
		activetest.Settle()
		leasesByMount(s)
		synctest.Wait()
		want("after what ended", map[string]float64{"root db/": 1, "root auth/login/": 1, "root auth/token/": 1})
	})
}

// BenchmarkUsage counts 10,000 tokens, as it happens at most once in ten minutes, behind the answer to a scrape.
func BenchmarkUsage(b *testing.B) {
	s := activetest.Start(b)
	s.SetUpFixtures()
	const tokens = 10_000
	for range tokens {
		s.Login(`{"ttl":"10h"}`)
	}
	for b.Loop() {
		s.Reopen() // it has not counted yet
		found := 0.0
		s.Session.Usage(context.Background(), func(name string, value float64, labels ...metrics.Label) {
			if name == "expire.leases.by_mount" && labels[1].Value == "auth/login/" {
				found = value
			}
		})
		if found != tokens {
			b.Fatal(fmt.Sprint(found))
		}
		s.Session.Close()
	}
}
