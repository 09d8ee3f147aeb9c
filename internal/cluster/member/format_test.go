package member

import (
	"testing"
	"time"

	"github.com/strongroom/strongroom/internal/storage/storagetest"
)

// TestStored holds what is stored of members to docs/format/vectors/cluster.txt.
func TestStored(t *testing.T) {
	at := time.Date(2026, 1, 2, 3, 4, 5, 6, time.UTC)
	storagetest.Vectors(t, "../../../docs/format/vectors/cluster.txt",
		&Record{Certs: []Certificate{{Serial: "1f", Issuer: "9a3e"}}, NonVoter: true, Joined: at},
		&Removal{NodeID: "vault-2", Issuer: "9a3e", Time: at})
}
