//go:build services

package provider

import (
	"context"
	"testing"
	"time"

	"github.com/hashicorp/go-hclog"

	"github.com/strongroom/strongroom/internal/csi/pod"
	"github.com/strongroom/strongroom/internal/csi/volume"
	"github.com/strongroom/strongroom/test/helpers/pgtest"
)

// After a static role is rotated manually, the provider's volumes get the new password at the next poll. Strongroom's own driver
// updates its volumes when it receives the rotation event.
func TestVolumeFollowsAStaticRole(t *testing.T) {
	w := newTestEnv(t)
	pg := pgtest.StaticRole(t, "db", func(path string, body map[string]any) { w.write(t, path, body) })
	w.write(t, "sys/policies/acl/static", map[string]any{"policy": `path "db/static-creds/app" { capabilities = ["read"] }`})
	w.write(t, "auth/jwt/role/app", map[string]any{"role_type": "jwt", "token_policies": "app,static"})
	path, class := t.TempDir(), map[string]string{"roleName": "app", "objects": `[{secretPath: db/static-creds/app, secretKey: password}]`}
	spec, _, err := volume.ParseClass(class, w.provider.Defaults)
	if err != nil {
		t.Fatal(err)
	}
	var tokens pod.TokenStore
	if err := tokens.Put(w.token); err != nil {
		t.Fatal(err)
	}
	token := func(context.Context) (string, error) { jwt, _ := tokens.Get("vault"); return jwt, nil }
	followed, err := volume.Open(spec, token, volume.Options{WatchEvents: true, Interval: never}, hclog.NewNullLogger())
	if err != nil {
		t.Fatal(err)
	}
	defer followed.Close(true) //nolint:errcheck // the server stops with the test
	for range 3 {
		w.write(t, "db/rotate-role/app", nil)
		polled, _, err := w.mount(t, path, class)
		if err != nil || pg.Login("app", polled["password"]) != nil {
			t.Fatalf("the provider's password does not work: %v", err)
		}
		for files, _ := followed.Current(); len(files) == 0 || string(files[0].Content) != polled["password"]; files, _ = followed.Current() {
			select {
			case <-followed.Changed():
			case <-time.After(time.Minute):
				t.Fatal("the followed volume keeps the old password")
			}
		}
	}
}
