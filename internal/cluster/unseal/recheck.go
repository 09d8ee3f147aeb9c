package unseal

import (
	"context"
	"slices"
	"time"

	"github.com/strongroom/strongroom/internal/storage/seal"
	"github.com/strongroom/strongroom/internal/timing"
)

// Recheck has the monitor check the healthy seals that it last checked before since, and waits for that until ctx is done.
// A failing seal keeps its own backoff, because too many attempts can lock a device.
func (s *sealManager) Recheck(ctx context.Context, since time.Time) {
	for slices.ContainsFunc(s.Seals().Configured, func(n seal.Named) bool { return s.passedBefore(n, since) }) {
		select {
		case s.recheck <- since:
		default:
		}

		if !timing.Sleep(ctx, 20*time.Millisecond) {
			return
		}
	}
}

func (s *sealManager) passedBefore(n seal.Named, t time.Time) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	r, checked := s.results[idOf(n)]
	return checked && r.failingSince.IsZero() && r.at.Before(t)
}
