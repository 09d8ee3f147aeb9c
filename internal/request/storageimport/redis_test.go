//go:build services

package storageimport_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/strongroom/strongroom/internal/cluster/active/activetest"
	"github.com/strongroom/strongroom/internal/engine"
	"github.com/strongroom/strongroom/test/helpers/redistest"
	"github.com/strongroom/strongroom/test/helpers/vaultdata"
)

// The test recreates Vault's users in a real Redis server. The imported connection logs in with the root password that Vault
// rotated.
func TestRedisOfVault(t *testing.T) {
	old := vaultdata.Load(t, "redis")
	server := redistest.New(t, redistest.Options{})
	for line := range strings.Lines(old.Value(t, "users")) {
		args := []any{"SETUSER"}
		for _, word := range strings.Fields(line)[1:] {
			args = append(args, word)
		}
		server.RunCommand(t, "ACL", args...)
	}
	if err := server.Login(old.Value(t, "username"), old.Value(t, "password")); err != nil {
		t.Fatal(err)
	}
	var rotated string
	old.Run(t, func(t *testing.T, s *activetest.Server) {
		if lost := old.Import(t, s).Lost; len(lost) != 0 {
			t.Errorf("lost: %v", lost)
		}
		static := func() string {
			return fmt.Sprint(activetest.Data(t, s.Must(old.RootToken, engine.Read, "database/static-creds/app", ""))["password"])
		}
		if static() != old.Value(t, "static") {
			t.Error("the static role has another password")
		}
		s.Must(old.RootToken, engine.Update, "database/config/cache", fmt.Sprintf(`{"port":%d}`, server.Port))
		s.Must(old.RootToken, engine.Update, "sys/leases/renew", fmt.Sprintf(`{"lease_id":%q}`, old.Value(t, "lease")))
		s.Must(old.RootToken, engine.Update, "sys/leases/revoke", fmt.Sprintf(`{"lease_id":%q,"sync":true}`, old.Value(t, "lease")))
		s.Must(old.RootToken, engine.Read, "database/creds/default", "")
		s.Must(old.RootToken, engine.Update, "sys/leases/revoke-prefix/database/creds/default", `{"sync":true}`)
		s.Must(old.RootToken, engine.Update, "database/rotate-role/app", "")
		rotated = static()
	})
	server.Restart(t)
	if users := server.Users(t); !slices.Equal(users, []string{"app", "vault"}) {
		t.Errorf("users %q", users)
	}
	if err := server.Login("app", rotated); err != nil || server.Login("app", old.Value(t, "static")) == nil {
		t.Errorf("the password was not rotated: %v", err)
	}
}
