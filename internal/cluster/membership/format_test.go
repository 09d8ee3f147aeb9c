package membership

import (
	"testing"
	"time"

	"github.com/strongroom/strongroom/internal/storage/autopilot"
	"github.com/strongroom/strongroom/internal/storage/storagetest"
)

// TestStored holds what is stored of leaving and of autopilot to docs/format/vectors/cluster.txt.
func TestStored(t *testing.T) {
	at := time.Date(2026, 1, 2, 3, 4, 5, 6, time.UTC)
	config := autopilot.Default()
	storagetest.Vectors(t, "../../../docs/format/vectors/cluster.txt",
		&config,
		&leaveIntent{NodeID: "vault-2", Serial: "1f", Time: at, Left: true})
}
