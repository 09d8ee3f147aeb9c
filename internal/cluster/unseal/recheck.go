package unseal

import (
	"context"
	"slices"
	"time"

	"github.com/strongroom/strongroom/internal/base/timing"
	"github.com/strongroom/strongroom/internal/storage/seal"
)

// Recheck has the monitor check the healthy seals that it last checked before since, and waits for that until ctx is done.
// A failing seal keeps its own backoff, because too many attempts can lock a device.
func (s *sealManager) Recheck(ctx context.Context, since time.Time) {
	isDue := func(n seal.Named) bool { return s.needsFreshCheck(n, since) }
	for slices.ContainsFunc(s.Seals().Configured, isDue) {
		select {
		case s.recheck <- since:
		default:
		}

		if slept := timing.Sleep(ctx, 20*time.Millisecond); !slept {
			return
		}
	}
}

// needsFreshCheck reports whether the last check of n succeeded, but is older than t.
func (s *sealManager) needsFreshCheck(n seal.Named, t time.Time) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	r, checked := s.results[idOf(n)]
	return checked && r.failingSince.IsZero() && r.at.Before(t)
}
