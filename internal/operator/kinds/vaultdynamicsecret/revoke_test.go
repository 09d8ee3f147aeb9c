package vaultdynamicsecret

import (
	"bytes"
	"context"
	"io"
	"net/http"
	"slices"
	"sync"
	"testing"
	"testing/synctest"

	"github.com/strongroom/strongroom/internal/operator/syncer"
	"github.com/strongroom/strongroom/internal/operator/transform"
	"github.com/strongroom/strongroom/internal/operator/vaultclient"
	"github.com/strongroom/strongroom/internal/operator/vaulttest"
)

// A policy whose allowed_parameters has only lease_id denies sync=false. The lease must still be revoked.
func TestRevokeFallsBackWithoutSync(t *testing.T) { synctest.Test(t, checkRevokeFallback) }

func checkRevokeFallback(t *testing.T) {
	for name, c := range map[string]struct {
		denies  string // a parameter
		async   []bool // for each request, whether it has sync=false
		revoked bool
	}{
		"sync is allowed":    {"nothing", []bool{true}, true},
		"sync is denied":     {"sync", []bool{true, false}, true},
		"revoking is denied": {"lease_id", []bool{true, false}, false},
	} {
		kind, server, login, _ := dealer(t, "db/*", "sys/leases/*")
		var mu sync.Mutex
		var async []bool
		policy := http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			if r.URL.Path == "/v1/sys/leases/revoke" {
				body, _ := io.ReadAll(r.Body)
				r.Body = io.NopCloser(bytes.NewReader(body))
				mu.Lock()
				async = append(async, bytes.Contains(body, []byte(`"sync":false`)))
				mu.Unlock()
				if bytes.Contains(body, []byte(`"`+c.denies+`"`)) {
					http.Error(w, `{"errors":["permission denied"]}`, http.StatusForbidden)
					return
				}
			}
			server.ServeHTTP(w, r)
		})
		kind.Pool = vaultclient.NewPool(func(context.Context, vaultclient.Login) (string, error) {
			return vaulttest.Token("shop", "default"), nil
		}, vaulttest.Dial(t, policy))
		vds, held := wants(), syncer.Held{Issue: unthrottled, Store: func(context.Context) error { return nil }}
		if _, err := kind.issue(t.Context(), login, vds, &transform.Rules{}, "db/creds/app", held); err != nil {
			t.Fatal(err)
		}
		err := kind.revoke(t.Context(), login, "", vds.Status.MadeLease)
		mu.Lock()
		if left := server.Engines.Leases(); c.revoked != (err == nil) || c.revoked != (len(left) == 0) || !slices.Equal(async, c.async) {
			t.Errorf("%s: error %v, leases %v, sync=false in the requests: %v", name, err, left, async)
		}
		mu.Unlock()
	}
}
