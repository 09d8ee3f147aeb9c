package gateway

import (
	"context"
	"iter"
	"testing"

	"github.com/strongroom/strongroom/internal/core/mount"
	"github.com/strongroom/strongroom/internal/request/loadedsnapshot"
	"github.com/strongroom/strongroom/internal/storage"
)

// scanCounter is a store in which only the mount "moved" has data.
type scanCounter struct {
	storage.Store
	scans map[string]int
}

func (scanCounter) Version(context.Context, string) (uint64, error) { return 0, nil }

func (s scanCounter) Keys(_ context.Context, prefix, _ string) iter.Seq2[string, error] {
	return func(yield func(string, error) bool) {
		if s.scans[prefix]++; prefix == mount.DataPrefix("moved") {
			yield(prefix+"key", nil)
		}
	}
}

func TestRecoveryScansADeletedMountOnce(t *testing.T) {
	live, snapshot := scanCounter{scans: map[string]int{}}, &loadedsnapshot.Snapshot{}
	for _, uuid := range []string{"deleted", "moved", "deleted", "moved"} {
		if found, err := hasLiveData(t.Context(), live, snapshot, uuid); err != nil || found != (uuid == "moved") {
			t.Errorf("%s has live data: %v, %v", uuid, found, err)
		}
	}
	if n := live.scans[mount.DataPrefix("deleted")]; n != 1 {
		t.Errorf("%d scans, want 1", n)
	}
}
