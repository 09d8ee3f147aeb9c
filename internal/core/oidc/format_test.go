package oidc

import (
	"testing"

	"github.com/strongroom/strongroom/internal/storage/storagetest"
)

// TestStored checks the stored formats against docs/format/vectors/core.txt.
func TestStored(t *testing.T) {
	pair := func(id string) Pair {
		return Pair{ID: id, Algorithm: "ES256", Private: []byte("private"), Public: []byte("public")}
	}
	old := pair("a")
	old.Private, old.Expires = nil, 1750086400
	storagetest.Vectors(t, "../../../docs/format/vectors/core.txt", &Key{Algorithm: "ES256", RotationPeriod: 86400, VerificationTTL: 86400, AllowedClients: []string{"*"},
		Current: pair("b"), Next: pair("c"), Retired: []Pair{old}, NextRotation: 1750086400})
}
