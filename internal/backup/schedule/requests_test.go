package schedule

import (
	"context"
	"errors"
	"io"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/hashicorp/go-hclog"

	"github.com/strongroom/strongroom/internal/backup/changes"
	"github.com/strongroom/strongroom/internal/backup/offsite"
	"github.com/strongroom/strongroom/internal/storage"
	"github.com/strongroom/strongroom/test/helpers/race"
	"github.com/strongroom/strongroom/test/helpers/s3test"
)

// monitoredCluster has an hourly plan with on_change, a restore block and a versioned bucket.
type monitoredCluster struct {
	fakeCluster
	t           *testing.T
	bucket      *s3test.Server
	bucketClock atomic.Int64 // Unix seconds
	wrongPrefix atomic.Bool  // in the restore block
	inject      func(s3test.Fault)
}

// monitored runs f in a synctest bubble, after the first rehearsal.
func monitored(t *testing.T, f func(*testing.T, *monitoredCluster)) {
	c := new(monitoredCluster)
	c.bucket = s3test.New(t, s3test.Options{Versioned: true, Now: func() time.Time { return time.Unix(c.bucketClock.Load(), 0) }})

	// The server runs outside the bubble, so it must create a fault's channels itself.
	var fault atomic.Pointer[s3test.Fault]
	c.inject = func(f s3test.Fault) { fault.Store(&f) }
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if f := fault.Swap(nil); f != nil {
			c.bucket.Inject(*f)
		}
		w.Header().Set("Connection", "close") // an idle connection would stop the bubble's clock
		c.bucket.ServeHTTP(w, r)
	}))
	defer server.Close()

	plan := Plan{Interval: time.Hour, OnChange: 10 * time.Second, Retain: 1, PathPrefix: "prod", FilePrefix: "p"}
	plan.S3 = &S3{Bucket: c.bucket.Bucket, Endpoint: server.URL, Region: c.bucket.Region, ForcePathStyle: true,
		AccessKeyID: c.bucket.AccessKeyID, SecretAccessKey: c.bucket.SecretAccessKey}

	synctest.Test(t, func(t *testing.T) {
		c.t = t
		store := storage.NewMem()
		c.store = store
		save(t, store, "local", plan)
		if err := changes.CatchUp(t.Context(), store); err != nil {
			t.Fatal(err)
		}

		host := testHost(store)
		host.Verify = func(context.Context, io.ReadSeeker) error { return nil }
		host.SelectRestore = func(ctx context.Context) (offsite.Snapshot, error) { return c.selectRestore(ctx, plan) }
		c.scheduler = New(Config{Host: host, Store: store, Source: c, Logger: hclog.NewNullLogger()})
		var running sync.WaitGroup
		t.Cleanup(running.Wait)
		c.scheduler.Start(t.Context(), &running)

		// With a full history, every later snapshot deletes one.
		for range minKeptOnChange {
			c.poll(15 * time.Second)
			if _, err := c.scheduler.SnapshotNow(t.Context(), "local"); err != nil {
				t.Fatal(err)
			}
		}
		if r, _ := c.poll(time.Minute); r.Err != nil {
			t.Fatal(r.Err)
		}
		f(t, c)
	})
}

func (c *monitoredCluster) selectRestore(ctx context.Context, p Plan) (offsite.Snapshot, error) {
	if c.wrongPrefix.Load() {
		p.PathPrefix = "mistyped"
	}
	catalog, err := p.openCatalog()
	if err != nil {
		return offsite.Snapshot{}, err
	}
	defer catalog.Close()

	return catalog.Select(ctx, offsite.Query{})
}

// poll asks as often as a scraper and an open start page do together. Standbys run no scheduler.
// It returns the last result, and the bucket's requests per day.
func (c *monitoredCluster) poll(d time.Duration) (last Rehearsal, perDay int) {
	const every = 15 * time.Second
	before := len(c.bucket.Requests())
	for range d / every {
		c.bucketClock.Store(time.Now().Unix())
		time.Sleep(every)
		c.report(c.t)
		last = c.scheduler.Rehearse(c.t.Context(), "local", MonitorMaxAge)
	}
	return last, (len(c.bucket.Requests()) - before) * int(day/d)
}

func (c *monitoredCluster) newestKey() string {
	return strings.TrimPrefix(c.report(c.t).LastURL, c.bucket.URL(""))
}

func TestRequestsOfAnIdleDay(t *testing.T) {
	race.SkipSlow(t)
	monitor := newPingCounter(t)
	monitored(t, func(t *testing.T, c *monitoredCluster) {
		time.AfterFunc(time.Second/2, func() { monitor.expectDayOfPings(c) }) // between the polls
		taken := c.count()
		r, requests := c.poll(day)
		t.Logf("%d requests", requests)

		// The manual promises 800. The rest is for the receipts of earlier installations.
		if requests >= 700 || c.count()-taken != 24 {
			t.Errorf("%d requests for %d snapshots", requests, c.count()-taken)
		}
		if r.Err != nil || r.RestoreBlock != nil || time.Since(r.At) > time.Hour {
			t.Errorf("the daily rehearsal: %+v", r)
		}
	})
}

func TestRequestsWhileFailing(t *testing.T) {
	race.SkipSlow(t)
	inject := func(f s3test.Fault) func(*monitoredCluster) {
		return func(c *monitoredCluster) { c.inject(f) }
	}
	for name, fail := range map[string]func(*monitoredCluster){
		"refused listings":    inject(s3test.Fault{Action: s3test.Refuse, Op: s3test.List}),
		"damaged downloads":   inject(s3test.Fault{Action: s3test.Corrupt, Op: s3test.Get, Suffix: ".snap"}),
		"wrong restore block": func(c *monitoredCluster) { c.wrongPrefix.Store(true) },
		"shared prefix": func(c *monitoredCluster) {
			key := strings.Replace(c.newestKey(), "_id_", "_other_", 1)
			c.bucket.SetObject(key, nil)
			c.bucket.SetObject(key+".json", nil)
		},
	} {
		t.Run(name, func(t *testing.T) {
			monitored(t, func(t *testing.T, c *monitoredCluster) {
				fail(c)
				c.scheduler.Rehearse(t.Context(), "local", 0)
				c.poll(150 * time.Minute) // until every backoff is at its longest

				r, requests := c.poll(time.Hour)
				t.Logf("%d requests a day", requests)
				if requests >= 800 {
					t.Error("too many requests")
				}
				if r.Err == nil && r.RestoreBlock == nil && c.report(t).Problem() == "" {
					t.Error("the failure is not reported")
				}
			})
		})
	}
}

func TestCachedRehearsalNoticesALoss(t *testing.T) {
	for name, trigger := range map[string]func(*monitoredCluster){
		"by its age":          func(c *monitoredCluster) { c.poll(MonitorMaxAge) },
		"after a fresh check": func(c *monitoredCluster) { c.scheduler.Rehearse(c.t.Context(), "local", 0) },
		"after a failed upload": func(c *monitoredCluster) {
			c.set(errors.New("full"), false)
			c.scheduler.recordChange(0)
		},
	} {
		t.Run(name, func(t *testing.T) {
			monitored(t, func(t *testing.T, c *monitoredCluster) {
				lost := c.newestKey()
				c.bucket.DeleteObject(lost)
				trigger(c)
				if r, _ := c.poll(15 * time.Second); !r.Unrestorable() && c.newestKey() == lost {
					t.Errorf("after the loss: %+v", r)
				}

				c.set(nil, false)
				c.scheduler.recordChange(0)
				if r, _ := c.poll(longestRetry); r.Err != nil {
					t.Errorf("after the next snapshot: %+v", r)
				}
			})
		})
	}
}

func TestIdlePlanReplacesALostSnapshot(t *testing.T) {
	monitored(t, func(t *testing.T, c *monitoredCluster) {
		lost := c.newestKey()
		c.bucket.DeleteObject(lost)

		if r, _ := c.poll(10 * time.Minute); r.Err != nil || c.newestKey() == lost {
			t.Errorf("the newest snapshot is %s: %+v", c.newestKey(), r)
		}
	})
}

func TestMonitorSoonNoticesAnotherCopy(t *testing.T) {
	monitored(t, func(t *testing.T, c *monitoredCluster) {
		runClone(t, c.store)

		if r, _ := c.poll(5 * time.Minute); !r.Unrestorable() || !c.report(t).Bucket.Behind {
			t.Errorf("the status is %+v, and the rehearsal %+v", c.report(t).Bucket, r)
		}
	})
}

func TestChangeShortensTheWaitAfterALastingFailure(t *testing.T) {
	now := time.Now()
	st := Status{Start: now, ConsecutiveErrors: lastingFailure}
	st.fail(now, 0, "full")

	if wait := (Plan{Interval: day}).next(st, now, now).Sub(now); wait != longestRetry {
		t.Errorf("a change waits %v", wait)
	}
}
