package schedule

import (
	"errors"
	"sync"
	"testing"
	"time"

	"github.com/strongroom/strongroom/internal/storage"
)

// A snapshot in flight may lack a write that precedes the request, so it does not count. Queued requests share the next one.
func TestSnapshotNowStartsAfterTheRequest(t *testing.T) {
	planned(t, nil, func(t *testing.T, _ string, c *fakeCluster, _ storage.Store, _ func() Status) {
		c.slow(time.Minute)
		time.Sleep(10 * time.Second)
		asked := time.Now()
		var requests sync.WaitGroup
		for range 3 {
			requests.Go(func() {
				if st, err := c.scheduler.SnapshotNow(t.Context(), "local"); err != nil || st.LastStart.Before(asked) {
					t.Errorf("%+v, %v", st, err)
				}
			})
		}
		requests.Wait()
		c.wantAfter(t, 0, 2, 0)
	})
}

func TestSnapshotNowWhenInterrupted(t *testing.T) {
	planned(t, nil, func(t *testing.T, _ string, c *fakeCluster, store storage.Store, _ func() Status) {
		time.Sleep(2 * time.Second)
		p, asked := c.report(t).Plan, time.Now()
		c.slow(time.Minute)
		time.AfterFunc(time.Second, func() { save(t, store, "local", p) })
		if st, err := c.scheduler.SnapshotNow(t.Context(), "local"); err != nil || !st.LastStart.After(asked) {
			t.Errorf("after a change of the plan: %+v, %v", st, err)
		}
		time.AfterFunc(time.Second, c.stop)
		if _, err := c.scheduler.SnapshotNow(t.Context(), "local"); !errors.Is(err, storage.ErrNotLeader) {
			t.Errorf("after a stop: %v", err)
		}
	})
}
