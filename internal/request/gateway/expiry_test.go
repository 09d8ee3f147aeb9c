package gateway_test

import (
	"fmt"
	"testing"
	"testing/synctest"
	"time"

	"github.com/strongroom/strongroom/internal/cluster/active/activetest"
	"github.com/strongroom/strongroom/internal/engine"
)

func TestTokensExpireAtTheirExactTime(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		s := activetest.Start(t)
		create := func(more string) string {
			return s.Must(s.Root, engine.Update, "auth/token/create", `{"policies":"default","ttl":2`+more+`}`).Auth.ClientToken
		}
		expiresAfter := func(d time.Duration, token string) {
			t.Helper()
			time.Sleep(d - time.Nanosecond)
			s.Must(token, engine.Read, "auth/token/lookup-self", "")
			time.Sleep(time.Nanosecond)
			s.Fails(engine.Denied, "invalid token", token, engine.Read, "auth/token/lookup-self", "")
		}
		time.Sleep(300 * time.Millisecond)
		expiresAfter(2*time.Second, create(""))
		expiresAfter(2*time.Second, create(`,"type":"batch"`))
		for more, want := range map[string]time.Duration{"": 5 * time.Second, `,"period":3`: 3 * time.Second, `,"explicit_max_ttl":4`: 3750 * time.Millisecond} {
			token := create(more)
			time.Sleep(250 * time.Millisecond)
			if got := s.Must(token, engine.Update, "auth/token/renew-self", `{"increment":5}`).Auth.LeaseDuration; got != want.Truncate(time.Second) {
				t.Errorf("%s: renewed for %s, want %s rounded down", more, got, want)
			}
			expiresAfter(want, token)
		}
	})
}

func TestAccessorsListOnlyValidTokens(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) { // no time passes, so no sweep runs
		s := activetest.Start(t)
		parent := s.Must(s.Root, engine.Update, "auth/token/create", "").Auth.ClientToken
		for range 8 {
			s.Must(parent, engine.Update, "auth/token/create", "")
		}
		s.Must(s.Root, engine.Update, "auth/token/create", "")
		s.Must(s.Root, engine.Update, "auth/token/create", "")
		s.Must(parent, engine.Update, "auth/token/revoke-self", "")
		for limit, want := range map[int]int{0: 3, 1: 1, 2: 2, 3: 3, 4: 3} {
			keys := activetest.Data(t, s.Must(s.Root, engine.List, "auth/token/accessors", fmt.Sprintf(`{"limit":%d}`, limit)))["keys"].([]any)
			if len(keys) != want {
				t.Errorf("limit %d: %d accessors, want %d", limit, len(keys), want)
			}
			for _, accessor := range keys {
				s.Must(s.Root, engine.Update, "auth/token/lookup-accessor", fmt.Sprintf(`{"accessor":%q}`, accessor))
			}
		}
	})
}

func TestLeasesExpireAtTheirExactTime(t *testing.T) {
	activetest.RunWithLeases(t, func(t *testing.T, s *activetest.Server, w *activetest.Accounts) {
		time.Sleep(300 * time.Millisecond)
		for _, renew := range []bool{false, true} {
			id, user := s.LeaseUser(s.Root, `{"ttl":"2s"}`)
			body := `{"lease_id":"` + id + `"}`
			if renew {
				time.Sleep(250 * time.Millisecond)
				s.Must(s.Root, engine.Update, "sys/leases/renew", body)
			}
			time.Sleep(2*time.Second - time.Nanosecond)
			s.Must(s.Root, engine.Update, "sys/leases/lookup", body)
			if w.RevokeAttempts(user) != 0 {
				t.Error("the secret was revoked early")
			}
			time.Sleep(time.Nanosecond)
			s.Fails(engine.Invalid, "lease not found", s.Root, engine.Update, "sys/leases/renew", body)
			time.Sleep(time.Second)
			if w.RevokeAttempts(user) != 1 {
				t.Error("the secret is still valid a second later")
			}
		}
	})
}

// Revoking something unknown succeeds, so an ID must not be unknown because of the newline at the end of its file.
func TestRevokeIgnoresNewlineAfterID(t *testing.T) {
	activetest.RunWithLeases(t, func(t *testing.T, s *activetest.Server, w *activetest.Accounts) {
		id, user := s.LeaseUser(s.Root, `{}`)
		s.Must(s.Root, engine.Update, "sys/leases/revoke", `{"sync":true,"lease_id":"`+id+`\n"}`)
		if w.RevokeAttempts(user) != 1 {
			t.Error("the lease was not revoked")
		}
		a, b := s.Must(s.Root, engine.Update, "auth/token/create", "").Auth, s.Must(s.Root, engine.Update, "auth/token/create", "").Auth
		s.Must(s.Root, engine.Update, "auth/token/revoke", `{"token":"`+a.ClientToken+`\r\n"}`)
		s.Must(s.Root, engine.Update, "auth/token/revoke-accessor", `{"accessor":"`+b.Token.Accessor+`\n"}`)
		for _, token := range []string{a.ClientToken, b.ClientToken} {
			s.Fails(engine.Denied, "invalid token", token, engine.Read, "auth/token/lookup-self", "")
		}
	})
}
