package userpass

import (
	"testing"

	"github.com/strongroom/strongroom/internal/auth"
	"github.com/strongroom/strongroom/internal/storage/storagetest"
)

// TestStored holds the stored form to docs/format/vectors/auth-methods.txt.
func TestStored(t *testing.T) {
	storagetest.Vectors(t, "../../../docs/format/vectors/auth-methods.txt",
		&user{Hash: "$2a$10$N9qo8uLOickgx2ZMRZoMyeIjZAgcfl7p92ldGxad68LJZdL17lhWy", Token: auth.Token{Policies: []string{"app"}, TTL: 60, BoundCIDRs: []string{}, Type: "default"}})
}
