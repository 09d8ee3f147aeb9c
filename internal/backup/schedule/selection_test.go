package schedule

import (
	"context"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/strongroom/strongroom/internal/backup/offsite"
	"github.com/strongroom/strongroom/internal/doctor/heartbeat"
	"github.com/strongroom/strongroom/test/helpers/s3test"
)

func TestCanceledSelectionIsNotCached(t *testing.T) {
	monitored(t, func(t *testing.T, c *monitoredCluster) {
		ctx, cancel := context.WithCancel(t.Context())
		defer cancel()

		synctest.Wait()
		w := (*c.scheduler.workers.Load())["local"]
		w.SelectRestore = func(ctx context.Context) (offsite.Snapshot, error) {
			cancel()
			return c.selectRestore(ctx, w.plan)
		}
		c.scheduler.Rehearse(ctx, "local", time.Nanosecond)
		synctest.Wait()

		if got := c.scheduler.Rehearse(t.Context(), "local", MonitorMaxAge); got.Err != nil {
			t.Error(got.Err)
		}
	})
}

func TestFailedRivalCheckIsReported(t *testing.T) {
	monitored(t, func(t *testing.T, c *monitoredCluster) {
		rival := strings.ReplaceAll(c.newestKey(), offsite.InstallationOf(c.report(t).Bucket.Writer), "0badc0de")
		c.bucket.SetObject(rival, nil)
		c.bucket.SetObject(rival+".json", nil)
		c.inject(s3test.Fault{Action: s3test.Refuse, Op: s3test.Get, Suffix: rival + ".json"})

		st, err := c.scheduler.SnapshotNow(t.Context(), "local")
		if err != nil || !strings.Contains(st.LastError, "the check for other copies") {
			t.Errorf("the status has %q: %v", st.LastError, err)
		}
		if r, _ := c.poll(15 * time.Second); r.Err == nil {
			t.Error("the cached rehearsal still passes")
		}
		if peers := c.scheduler.Peers("local"); len(peers) != 1 || !peers[0].IsLoopback() {
			t.Errorf("after a failure, the bucket's addresses are %v", peers)
		}
	})
}

func TestEmptiedBucketIsNoticedBeforeTheNextHeartbeat(t *testing.T) {
	monitored(t, func(t *testing.T, c *monitoredCluster) {
		c.scheduler.Rehearse(t.Context(), "local", 0)
		for _, key := range c.bucket.Keys() {
			c.bucket.DeleteObject(key)
		}

		time.Sleep(heartbeat.DefaultInterval - 30*time.Second)
		if r := c.scheduler.Rehearse(t.Context(), "local", MonitorMaxAge); !r.Unrestorable() {
			t.Errorf("%+v", r)
		}
	})
}
