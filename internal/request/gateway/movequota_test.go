package gateway_test

import (
	"fmt"
	"testing"

	"github.com/strongroom/strongroom/internal/cluster/active/activetest"
	"github.com/strongroom/strongroom/internal/engine"
)

func quotaPath(s *activetest.Server, quota string) any {
	return activetest.Data(s.T, s.Must(s.Root, engine.Read, "sys/quotas/"+quota, ""))["path"]
}

func TestRateLimitFollowsItsMount(t *testing.T) {
	activetest.RunWithLeases(t, func(t *testing.T, s *activetest.Server, _ *activetest.Accounts) {
		s.Must(s.Root, engine.Update, "sys/namespaces/team", "")
		for _, mount := range []string{"sys/mounts/db2", "team/sys/mounts/db"} {
			s.Must(s.Root, engine.Update, mount, `{"type":"lender"}`)
		}

		quotas := []struct{ name, role, before, after string }{
			{"mount", "", "db/", "db/eu/"},
			{"exact", "", "db/creds/web", "db/eu/creds/web"},
			{"prefix", "", "db/creds/x*", "db/eu/creds/x*"},
			{"role", "app", "auth/login/", "auth/moved/"},
			{"neighbour", "", "db2/", "db2/"},
			{"tenant", "", "team/db/", "team/moved/"},
		}
		for _, q := range quotas {
			body := fmt.Sprintf(`{"path":%q,"role":%q,"rate":"2","interval":"1h"}`, q.before, q.role)
			s.Must(s.Root, engine.Update, "sys/quotas/rate-limit/"+q.name, body)
		}
		s.Must(s.Root, engine.Update, "sys/quotas/config", `{"rate_limit_exempt_paths":["db/creds/free"]}`)
		s.Must(s.Root, engine.Update, "db/creds/app", `{}`)

		s.Must(s.Root, engine.Update, "sys/remount", `{"from":"db","to":"db/eu"}`)
		s.Must(s.Root, engine.Update, "sys/remount", `{"from":"auth/login","to":"auth/moved"}`)
		s.Must(s.Root, engine.Update, "team/sys/remount", `{"from":"db","to":"moved"}`)

		for _, q := range quotas {
			if got := quotaPath(s, "rate-limit/"+q.name); got != q.after {
				t.Errorf("the quota of %s is at %s, want %s", q.before, got, q.after)
			}
		}

		s.Must(s.Root, engine.Update, "db/eu/creds/app", `{}`) // the request before the move still counts
		s.Fails(engine.TooMany, "rate limit", s.Root, engine.Update, "db/eu/creds/app", `{}`)
		s.Must(s.Root, engine.Update, "db/eu/creds/free", `{}`)
	})
}

func TestLeaseLimitFollowsItsMount(t *testing.T) {
	activetest.RunWithLeases(t, func(t *testing.T, s *activetest.Server, _ *activetest.Accounts) {
		s.Must(s.Root, engine.Update, "sys/quotas/lease-count/q", `{"path":"db/","max_leases":1}`)
		s.LeaseUser(s.Root, `{}`)

		s.Must(s.Root, engine.Update, "sys/remount", `{"from":"db","to":"moved"}`)
		s.Session.Close()
		s.Reopen()
		activetest.Settle()
		activetest.Settle()

		s.Must(s.Root, engine.Update, "moved/creds/app", `{}`) // the move revoked the first lease
		s.Fails(engine.TooMany, "lease count", s.Root, engine.Update, "moved/creds/app", `{}`)

		s.Must(s.Root, engine.Update, "sys/mounts/db", `{"type":"lender"}`)
		s.LeaseUser(s.Root, `{}`)
		s.LeaseUser(s.Root, `{}`)
	})
}

func TestMoveRefusesTwoQuotasOnOnePath(t *testing.T) {
	activetest.RunWithLeases(t, func(t *testing.T, s *activetest.Server, _ *activetest.Accounts) {
		s.Must(s.Root, engine.Update, "sys/mounts/old", `{"type":"lender"}`)
		s.Must(s.Root, engine.Update, "sys/quotas/rate-limit/leftover", `{"path":"old/","rate":"100"}`)
		s.Must(s.Root, engine.Update, "sys/quotas/rate-limit/q", `{"path":"db/","rate":"10"}`)
		s.Must(s.Root, engine.Delete, "sys/mounts/old", "")

		s.Fails(engine.Invalid, `"leftover"`, s.Root, engine.Update, "sys/remount", `{"from":"db","to":"old"}`)
		s.LeaseUser(s.Root, `{}`)
		if got := quotaPath(s, "rate-limit/q"); got != "db/" {
			t.Errorf("the refused move left the quota at %s", got)
		}
	})
}
