package approle

import (
	"testing"

	"github.com/strongroom/strongroom/internal/auth"
	"github.com/strongroom/strongroom/internal/storage/storagetest"
)

// TestStored holds the stored forms to docs/format/vectors/approle.txt.
func TestStored(t *testing.T) {
	storagetest.Vectors(t, "../../../docs/format/vectors/approle.txt",
		&role{
			UID: "u1", RoleID: "5c9e3b6a", BindSecretID: true, SecretIDCIDRs: []string{"10.0.0.0/8"}, SecretIDNumUses: 10, SecretIDTTL: 600,
			Token: auth.Token{Policies: []string{"app"}, TTL: 60, MaxTTL: 3600, BoundCIDRs: []string{}, Type: "default", Legacy: []string{"policies"}},
		},
		&secretID{
			Accessor: "a1", Created: 1700000000000000000, Updated: 1700000000000000001, Expires: 1700000600, TTL: 600, Uses: 9,
			CIDRs: []string{"10.1.0.0/16"}, TokenCIDRs: []string{"10.1.2.3/32"}, Metadata: map[string]string{"team": "shop"},
		})
}
