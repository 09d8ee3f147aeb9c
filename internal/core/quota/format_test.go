package quota

import (
	"testing"
	"time"

	"github.com/strongroom/strongroom/internal/storage/storagetest"
)

// TestStored holds the stored form to docs/format/vectors/core.txt.
func TestStored(t *testing.T) {
	storagetest.Vectors(t, "../../../docs/format/vectors/core.txt", &Rules{
		Config: Config{ExemptPaths: []string{"sys/health"}, ResponseHeaders: true},
		All: []Rule{
			{ID: "r1", Type: "rate-limit", Name: "all", Rate: 10, Interval: time.Second, BlockInterval: time.Minute, GroupBy: "ip"},
			{ID: "r2", Type: "lease-count", Name: "logins", Path: "auth/approle/", Role: "app", Inheritable: true, MaxLeases: 100, Counted: true},
		},
	})
}
