package activetest

import (
	"testing"

	"github.com/strongroom/strongroom/internal/auth/approle"
	"github.com/strongroom/strongroom/internal/auth/userpass"
	"github.com/strongroom/strongroom/internal/core/mount"
	"github.com/strongroom/strongroom/internal/engine"
)

// StartMethods is Start with the AppRole role "app", and the userpass user "ada" whose password is "right".
func StartMethods(t testing.TB) (*Server, *CountingStore) {
	t.Helper()
	s := Start(t)
	s.Session.Close()

	store := &CountingStore{Store: s.Store}
	s.Store = store
	s.Types = map[string]mount.Type{
		"approle":  {Factory: approle.Factory, Auth: true},
		"userpass": {Factory: userpass.Factory, Auth: true},
	}
	s.Reopen()

	for _, kind := range []string{"approle", "userpass"} {
		s.Must(s.Root, engine.Update, "sys/auth/"+kind, `{"type":"`+kind+`"}`)
	}
	s.Must(s.Root, engine.Update, "auth/userpass/users/ada", `{"password":"right","token_policies":"p"}`)
	s.Must(s.Root, engine.Update, "auth/approle/role/app",
		`{"role_id":"app-id","token_policies":"p","secret_id_num_uses":10,"secret_id_ttl":"1h"}`)
	return s, store
}
