package vaultclient_test

import (
	"context"
	"fmt"
	"io"
	"net/http"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/strongroom/strongroom/internal/operator/vaultclient"
	"github.com/strongroom/strongroom/internal/operator/vaulttest"
)

func TestSlowServerDelaysNoOtherRenewalOrLogout(t *testing.T) {
	for _, leases := range []bool{true, false} { // the slow server's tokens are renewed, or revoked when idle
		synctest.Test(t, func(t *testing.T) {
			vault := server(45 * time.Second)
			pool := startedTo(t, vaulttest.Dial(t, http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
				switch {
				case r.Host != "slow":
					vault.ServeHTTP(w, r)
				case strings.HasSuffix(r.URL.Path, "/login"):
					_, _ = io.WriteString(w, `{"auth":{"client_token":"t","lease_duration":1200,"renewable":true}}`)
				default:
					_, _ = io.Copy(io.Discard, r.Body)
					<-r.Context().Done()
				}
			})))
			check := func(l vaultclient.Login) {
				if err := pool.Check(t.Context(), l); err != nil {
					t.Fatal(err)
				}
			}

			for i := range 300 {
				slow := login(fmt.Sprint(i))
				slow.Server = vaultclient.Server{Address: "http://slow", Timeout: time.Minute}
				slow.Leases = leases
				check(slow)
			}
			for i := range 10 {
				idle := login("default")
				idle.Audiences = []string{fmt.Sprint(i)}
				check(idle)
			}
			held := login("default")
			held.Leases = true
			check(held)

			time.Sleep(15*time.Minute + time.Second)
			if n := vault.Count("auth/token/revoke-self"); n != 10 {
				t.Errorf("leases %v: %d of 10 idle tokens are revoked", leases, n)
			}
			time.Sleep(20 * time.Minute)
			if n := vault.Count("auth/kubernetes/login"); n != 11 {
				t.Errorf("leases %v: the token with leases expired %d times", leases, n-11)
			}
		})
	}
}

func readTimes(ctx context.Context, pool *vaultclient.Pool, times int) error {
	return pool.Do(ctx, login("default"), func(ctx context.Context, client *vaultclient.Client) error {
		for range times {
			if _, err := client.ReadShared(ctx, "secret/data/app", nil); err != nil {
				return err
			}
		}
		return nil
	})
}

func TestResponsesOfOneResourceAreBounded(t *testing.T) {
	megabyte := `"\"` + strings.Repeat("{,", 1<<19) + `"`
	for name, c := range map[string]struct {
		path, value string
		times       int
		refused     bool
	}{
		"large secrets": {"secret/data/app", megabyte, 3, false},
		"too many":      {"secret/data/app", megabyte, 17, true},
		"many maps":     {"secret/data/app", "[" + strings.Repeat("{},", 1<<16) + "0]", 1, true},
		"login":         {"auth/kubernetes/login", megabyte, 1, true},
	} {
		vault := server(time.Hour)
		vault.Fail(c.path, http.StatusOK, `{"data":{"A":`+c.value+`}}`)
		pool := vaultclient.NewPool(token, vault.Dial(t))
		ctx, release := pool.WithBudget(vaultclient.Since(t.Context(), time.Time{}), "shop")

		err := readTimes(ctx, pool, c.times)
		release()
		if (err != nil) != c.refused || strings.Contains(fmt.Sprint(err), "too large") != c.refused {
			t.Errorf("%s: %v", name, err)
		}
	}
}

func TestLargeResponsesWaitOnlyForTheirOwnNamespace(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		vault := server(time.Hour)
		vault.KV.Put("secret/app", map[string]any{"A": strings.Repeat("x", 3<<20)})
		pool := started(t, vault)

		start := time.Now()
		for _, c := range []struct {
			namespace string
			want      time.Duration
		}{{"a", 0}, {"b", 0}, {"a", time.Second}} {
			ctx, release := pool.WithBudget(t.Context(), c.namespace)
			if err := readTimes(ctx, pool, 1); err != nil || time.Since(start) != c.want {
				t.Errorf("%+v: after %s: %v", c, time.Since(start), err)
			}
			time.AfterFunc(time.Second, release)
		}
	})
}

func TestSmallResponseDoesNotWaitForLargeOnes(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		vault := server(time.Hour)
		pool := started(t, vault)

		// The first read exceeds the namespace's budget, and the second leaves too little for the third.
		for _, size := range []int{3 << 20, 2<<20 - 4<<10, 8 << 10} {
			vault.KV.Put("secret/app", map[string]any{"A": strings.Repeat("x", size)})
			ctx, release := pool.WithBudget(t.Context(), "shop")
			t.Cleanup(release)

			if err := readTimes(ctx, pool, 1); err != nil {
				t.Errorf("%d bytes: %v", size, err)
			}
		}
	})
}

func TestFewNamespacesHoldLargeResponsesAtOnce(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		vault := server(time.Hour)
		vault.KV.Put("secret/app", map[string]any{"A": strings.Repeat("x", 300<<10)})
		pool := started(t, vault)

		start := time.Now()
		for i := range 33 {
			ctx, release := pool.WithBudget(t.Context(), fmt.Sprint(i))
			if err := readTimes(ctx, pool, 1); err != nil || time.Since(start) != time.Duration(i/16)*time.Second {
				t.Errorf("namespace %d: after %s: %v", i, time.Since(start), err)
			}
			time.AfterFunc(time.Second, release)
		}
	})
}
