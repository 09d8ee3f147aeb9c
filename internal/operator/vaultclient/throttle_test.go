package vaultclient_test

import (
	"context"
	"net/http"
	"testing"
	"testing/synctest"
	"time"

	"github.com/strongroom/strongroom/internal/agent/agenttest"
	"github.com/strongroom/strongroom/internal/operator/vaultclient"
	"github.com/strongroom/strongroom/internal/operator/vaulttest"
)

// Many resources share a login. If the server rejects each new token, their requests must not each cause a login.
func TestRejectedTokensCauseFewLogins(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		server := &agenttest.Server{}
		pool := vaultclient.NewPool(func(context.Context, vaultclient.Login) (string, error) { return "jwt", nil }, vaulttest.Dial(t, server))
		login := vaultclient.Login{Address: "http://vault.vault:8200", Mount: "kubernetes", Role: "app"}
		for began := time.Now(); time.Since(began) < agenttest.Duration; time.Sleep(time.Second) {
			err := pool.Do(t.Context(), login, func(context.Context, *vaultclient.Client) error {
				return &vaultclient.Refused{Status: http.StatusForbidden, Text: "invalid token"}
			})
			if err == nil {
				t.Fatal("a rejected request succeeded")
			}
		}
		if logins, _, _ := server.Counts(); logins < 20 || logins > 32 {
			t.Errorf("%d logins, want 20 to 32", logins)
		}
	})
}

// With token_num_uses, many resources need many logins, and each of them does useful work.
func TestTokensWithFewUsesAreNotThrottled(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		server := &agenttest.Server{}
		pool := vaultclient.NewPool(func(context.Context, vaultclient.Login) (string, error) { return "jwt", nil }, vaulttest.Dial(t, server))
		login := vaultclient.Login{Address: "http://vault.vault:8200", Mount: "kubernetes", Role: "app"}
		uses := map[int]int{} // by login
		for i := range 60 {
			if err := pool.Do(t.Context(), login, func(context.Context, *vaultclient.Client) error {
				if uses[pool.Logins()]++; uses[pool.Logins()] > 3 {
					return &vaultclient.Refused{Status: http.StatusForbidden, Text: "invalid token"}
				}
				return nil
			}); err != nil {
				t.Fatalf("request %d: %v", i, err)
			}
		}
	})
}
