package raftstore

import (
	"errors"
	"strings"
	"sync"
	"testing"

	"github.com/strongroom/strongroom/internal/storage"
	"github.com/strongroom/strongroom/test/helpers/poll"
)

// Beyond a bounded crowd of waiting writes, by number and by bytes, the answer
// is ErrBusy at once; who waits is served when there is room.
func TestExhaustiveBusy(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct{ size, fit int }{
		"number": {1, maxWaiters},
		"bytes":  {4 << 20, maxWaitingBytes / (4<<20 + 100)},
	} {
		if raceEnabled && name == "bytes" { // 64 MiB through a race detector
			continue
		}
		t.Run(name, func(t *testing.T) {
			s := lead(t, Config{})
			if err := s.proposals.inflight.Acquire(t.Context(), maxInflight); err != nil {
				t.Fatal(err)
			}
			value := strings.Repeat("x", c.size)
			var group sync.WaitGroup
			for range c.fit {
				group.Go(func() {
					if err := s.Apply(t.Context(), put("fits", value)); err != nil {
						t.Error(err)
					}
				})
			}
			poll.Until(t, "all writes to queue", func() bool { return s.proposals.waiters.Load() >= int64(c.fit) })
			if err := s.Apply(t.Context(), put("late", value)); !errors.Is(err, storage.ErrBusy) {
				t.Errorf("one more write: %v", err)
			}
			s.proposals.inflight.Release(maxInflight)
			group.Wait()
			if v, err := s.Version(t.Context(), "late"); v != 0 || err != nil {
				t.Errorf("a refused write happened: version %d, %v", v, err)
			}
			if s.proposals.waiters.Load() != 0 || s.proposals.waitingBytes.Load() != 0 {
				t.Errorf("%d writes of %d bytes wait for ever", s.proposals.waiters.Load(), s.proposals.waitingBytes.Load())
			}
			must(t, s, "then", "on")
		})
	}
}
