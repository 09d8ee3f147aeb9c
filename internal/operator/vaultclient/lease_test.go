package vaultclient_test

import (
	"context"
	"testing"
	"testing/synctest"
	"time"

	"github.com/strongroom/strongroom/api/v1beta1"
	"github.com/strongroom/strongroom/internal/operator/vaultclient"
)

func TestLeaseOwnerOutlivesIdlenessAndDenials(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		pool := started(t, server(time.Hour))
		owner := func() (meta v1beta1.VaultClientMeta) {
			t.Helper()
			err := pool.Do(t.Context(), login("default"), func(_ context.Context, client *vaultclient.Client) error {
				meta = client.LeaseOwner()
				return nil
			})
			if err != nil {
				t.Fatal(err)
			}
			return meta
		}
		first := owner()

		time.Sleep(3 * time.Hour)
		if owner() != first {
			t.Fatal("the idle token was logged out, or not renewed")
		}

		if err := read(pool, login("default"), "old/x"); err == nil {
			t.Fatal("the read was not denied")
		}
		if owner() != first {
			t.Error("a denial replaced the token")
		}
	})
}
