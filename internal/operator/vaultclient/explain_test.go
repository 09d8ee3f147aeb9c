package vaultclient_test

import (
	"errors"
	"testing"
	"testing/synctest"
	"time"

	"github.com/strongroom/strongroom/internal/operator/vaultclient"
)

const explainPath = "sys/access/explain-self"

func wantExplanation(t *testing.T, pool *vaultclient.Pool, login vaultclient.Login, want string) {
	t.Helper()
	var refused *vaultclient.Refused
	if err := read(pool, login, "old/denied"); !errors.As(err, &refused) || refused.Status != 403 {
		t.Fatalf("got %v, want a denial", err)
	}
	if got := refused.Explanation().Text; got != want {
		t.Errorf("explanation is %q, want %q", got, want)
	}
}

func TestFailedExplanationBacksOff(t *testing.T) {
	for status, backoff := range map[int]time.Duration{403: time.Hour, 404: time.Hour, 429: time.Minute, 500: time.Minute} {
		synctest.Test(t, func(t *testing.T) {
			vault := server(time.Hour)
			vault.Fail(explainPath, status, `{"errors":["no"]}`)
			pool := started(t, vault)
			for range 5 {
				wantExplanation(t, pool, login("default"), "")
			}
			if requests, probes := vault.Count(explainPath), vault.Count("sys/seal-status"); requests != 1 || probes != 0 || pool.Logins() != 1 {
				t.Errorf("HTTP %d: %d requests, %d probes, %d logins; want 1, 0, 1", status, requests, probes, pool.Logins())
			}
			vault.Fail(explainPath, 200, `{"data":{"summary":"No rule."}}`)
			time.Sleep(backoff - time.Second)
			wantExplanation(t, pool, login("default"), "")
			time.Sleep(time.Second)
			wantExplanation(t, pool, login("default"), "No rule.")
		})
	}
}

func TestExplanationIsStable(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		vault := server(time.Hour)
		pool, leasing := started(t, vault), login("default")
		leasing.Leases = true
		vault.Fail(explainPath, 200, `{"data":{"summary":"Old token."}}`)
		wantExplanation(t, pool, leasing, "Old token.")

		time.Sleep(time.Minute) // the pool now tries a second login, which has the role's current policies
		vault.Fail(explainPath, 200, `{"data":{"summary":"New token."}}`)
		wantExplanation(t, pool, leasing, "New token.")
		vault.Fail(explainPath, 200, `{"data":{"summary":"Old token."}}`)
		wantExplanation(t, pool, leasing, "New token.")

		time.Sleep(time.Minute)
		vault.Fail(explainPath, 500, `{"errors":["no leader"]}`)
		wantExplanation(t, pool, leasing, "New token.")
	})
}
