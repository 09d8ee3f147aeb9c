package token

import (
	"testing"
	"testing/synctest"
	"time"

	"github.com/strongroom/strongroom/internal/storage/storagetest"
)

// Each commit waits for two fsyncs.
func TestTokensExpireInBatches(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const families = 300
		s, store := open(t)
		for range families {
			parent, _ := s.issue(t, store, Spec{})
			s.issue(t, store, Spec{Parent: parent})
		}
		survivor, _ := s.issue(t, store, Spec{TTL: 2 * time.Hour})
		time.Sleep(time.Hour + time.Second)

		counted := storagetest.NewFaults(store, nil)
		if n, err := s.SweepExpired(t.Context(), counted); err != nil || n != 2*families {
			t.Fatalf("expired %d tokens: %v", n, err)
		}
		if commits := counted.Applies(); commits > 5 {
			t.Errorf("%d tokens took %d commits", 2*families, commits)
		}

		var left []string
		for id, err := range s.IDs(t.Context(), store) {
			if err != nil {
				t.Fatal(err)
			}
			left = append(left, id)
		}
		if len(left) != 1 || left[0] != survivor.ID {
			t.Errorf("%d tokens are left, want only the one that has not expired", len(left))
		}
	})
}
