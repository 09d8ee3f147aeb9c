package gateway_test

import (
	"slices"
	"testing"
	"testing/synctest"

	"github.com/strongroom/strongroom/internal/cluster/active/activetest"
	"github.com/strongroom/strongroom/internal/engine"
)

// Vault 2.0.1 revokes these too, although they have no TTL.
func TestPrefixRevokesRootTokensThatNeverExpire(t *testing.T) {
	t.Parallel()
	for _, c := range []struct {
		path, body string
		revoked    []string
	}{
		{"revoke-prefix/auth", "", []string{"create", "create-orphan", "create/ops"}},
		{"revoke-prefix/auth/token/create", `{"sync":false}`, []string{"create", "create/ops"}},
		{"revoke-force/auth/token/create/ops/", "", []string{"create/ops"}},
		{"revoke-prefix/auth/token/cre", "", nil},
		{"revoke-prefix/auth/userpass", "", nil},
	} {
		synctest.Test(t, func(t *testing.T) {
			s := activetest.Start(t)
			s.Must(s.Root, engine.Update, "auth/token/roles/ops", `{"orphan":true}`)
			tokens := map[string]string{}
			for _, path := range []string{"create", "create-orphan", "create/ops"} {
				tokens[path], _ = s.Create(s.Root, path, `{"policies":["root"]}`)
			}

			s.Must(s.Root, engine.Update, "sys/leases/"+c.path, c.body)
			for path, token := range tokens {
				_, err := s.Do(token, engine.Read, "auth/token/lookup-self", "")
				if (err != nil) != slices.Contains(c.revoked, path) {
					t.Errorf("after %s, the lookup of the token from %s returns %v", c.path, path, err)
				}
			}
			s.Must(s.Root, engine.Read, "auth/token/lookup-self", "") // as in Vault, the first root token stays
		})
	}
}

func TestPrefixRevokesThousandsOfRootTokens(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		s := activetest.Start(t)
		for range 5000 {
			s.Create(s.Root, "create", "")
		}

		s.Must(s.Root, engine.Update, "sys/leases/revoke-prefix/auth/token/create", "")
		if left := s.CountKeys("ns/root/token/accessor/"); left != 1 {
			t.Errorf("%d tokens are left, want only the first root token", left)
		}
	})
}
