package schedule

import (
	"context"
	"errors"
	"io"
	"sync/atomic"
	"testing"
	"time"

	"github.com/strongroom/strongroom/internal/storage"
)

// A bucket's sockets would stop the bubble's clock, so the rehearser gets a directory.
func TestRehearsalIsDailyAndRetried(t *testing.T) {
	planned(t, func(p *Plan) { p.Interval = 100 * time.Hour }, func(t *testing.T, _ string, cluster *fakeCluster, _ storage.Store, _ func() Status) {
		time.Sleep(time.Minute)
		cluster.stop()
		var downloads atomic.Int32
		w := (*cluster.scheduler.workers.Load())["local"]
		w.Verify = func(context.Context, io.ReadSeeker) error {
			if downloads.Add(1) == 2 {
				return errors.New("damaged")
			}
			return nil
		}
		if r := cluster.scheduler.Rehearse(t.Context(), "local", time.Minute); r.Err != ErrRehearsing || r.Unrestorable() {
			t.Errorf("before the first download: %+v", r)
		}
		go w.rehearser.run(t.Context())
		for _, step := range []struct {
			sleep     time.Duration
			downloads int32
		}{{time.Minute, 1}, {23 * time.Hour, 1}, {time.Hour - 30*time.Second, 2}, {10 * time.Second, 2}, {rehearsalRetry, 3}} {
			time.Sleep(step.sleep)
			r, fails := cluster.scheduler.Rehearse(t.Context(), "local", time.Minute), step.downloads == 2
			if downloads.Load() != step.downloads || r.Unrestorable() != fails || (r.Err != nil) != fails {
				t.Errorf("%+v: %d downloads, %+v", step, downloads.Load(), r)
			}
		}
	})
}

func TestExtraDownloadsAreRateLimited(t *testing.T) {
	passed := Rehearsal{At: time.Now().Add(-time.Hour)}
	failed := Rehearsal{At: passed.At, Err: ErrOldKeys}
	for last, want := range map[*outcome]bool{
		{Rehearsal: passed, bytesRead: 1 << 20}:                        true,
		{Rehearsal: passed, bytesRead: 100 << 20}:                      false,
		{Rehearsal: failed, bytesRead: 100 << 20}:                      true,
		{Rehearsal: failed, bytesRead: 100 << 20, earlierFailed: true}: false,
		{Rehearsal: failed, earlierFailed: true}:                       true,
	} {
		if last.isDownloadDue(Status{LastURL: "newer", LastSize: 100 << 20}, true) != want {
			t.Errorf("an hour after %+v, due must be %t", last, want)
		}
	}
}

func TestRetryOfOneSnapshotDoesNotDelayTheNext(t *testing.T) {
	first := &outcome{Err: ErrOldKeys, status: Status{LastURL: "a"}, bytesRead: 1}
	if first.failedBefore(first) || !first.failedBefore(&outcome{status: Status{LastURL: "b"}}) {
		t.Error("only the failure of a second snapshot may slow the rehearsals")
	}
}
