package schedule

import (
	"errors"
	"testing"
	"time"

	"github.com/strongroom/strongroom/internal/storage"
	"github.com/strongroom/strongroom/test/helpers/s3test"
)

func TestResumeDuringAnAttemptTakesAnotherSnapshot(t *testing.T) {
	planned(t, nil, func(t *testing.T, _ string, c *fakeCluster, _ storage.Store, _ func() Status) {
		c.slow(10 * time.Second)
		time.Sleep(5 * time.Second)
		if c.count() != 1 {
			t.Fatalf("%d snapshots have begun, want 1", c.count())
		}

		if err := c.scheduler.Resume(t.Context(), "local"); err != nil {
			t.Fatal(err)
		}
		c.wantAfter(t, 30*time.Minute, 2, 0)
	})
}

// When the bucket responds again, the other copy may be production.
func TestResumeIsNotPostponed(t *testing.T) {
	monitored(t, func(t *testing.T, c *monitoredCluster) {
		c.inject(s3test.Fault{Action: s3test.Refuse, Op: s3test.List, Times: 1})
		if err := c.scheduler.Resume(t.Context(), "local"); !errors.Is(err, ErrNotDiscarded) {
			t.Fatalf("got %v", err)
		}

		c.poll(time.Minute)
		runClone(t, c.store)
		if st := c.backUp(t); !st.Bucket.Behind {
			t.Errorf("the later copy was discarded: %+v", st.Bucket)
		}
	})
}
