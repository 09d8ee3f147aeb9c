package fairqueue

import (
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"k8s.io/client-go/util/workqueue"
	"sigs.k8s.io/controller-runtime/pkg/controller"
	"sigs.k8s.io/controller-runtime/pkg/controller/priorityqueue"
	"sigs.k8s.io/controller-runtime/pkg/reconcile"
)

func request(namespace, name any) reconcile.Request {
	return reconcile.Request{Namespace: fmt.Sprint(namespace), Name: fmt.Sprint(name)}
}

func open(t *testing.T, options controller.Options) *queue {
	q := options.NewQueue("", workqueue.NewTypedItemExponentialFailureRateLimiter[reconcile.Request](time.Second, time.Hour))
	t.Cleanup(q.ShutDown)
	return q.(*queue)
}

// serve starts the workers. A request takes 100 ms in a namespace whose name starts with "fast", and otherwise a minute.
func serve(t *testing.T) (q *queue, fastDone *atomic.Int32) {
	options := Options(16)
	q = open(t, options)
	fastDone = new(atomic.Int32)
	for range options.MaxConcurrentReconciles {
		go func() {
			for r, shutdown := q.Get(); !shutdown; r, shutdown = q.Get() {
				var fast <-chan time.Time
				if strings.HasPrefix(r.Namespace, "fast") {
					fast = time.After(100 * time.Millisecond)
				}
				select {
				case <-fast:
					fastDone.Add(1)
				case <-time.After(time.Minute):
				case <-t.Context().Done():
				}
				q.Done(r)
			}
		}()
	}
	return q, fastDone
}

func TestSlowNamespacesStallNoOther(t *testing.T) {
	for _, c := range []struct {
		namespaces, resources int
		apart, within         time.Duration
	}{
		{1, 1280, time.Millisecond, 2 * time.Second},
		{8, 128, 0, 3 * time.Second},
		{8, 128, 2 * time.Second, 2 * time.Second},
		{64, 32, 500 * time.Millisecond, 15 * time.Second},
		{64, 32, 0, 45 * time.Second},
	} {
		synctest.Test(t, func(t *testing.T) {
			q, done := serve(t)
			for namespace := range c.namespaces {
				for name := range c.resources {
					q.AddWithOpts(priorityqueue.AddOpts{Priority: new(50)}, request(namespace, name))
				}
				time.Sleep(c.apart)
			}
			for name := range 10 {
				q.AddWithOpts(priorityqueue.AddOpts{Priority: new(-100)}, request("fast", name))
			}

			time.Sleep(c.within)
			if got := done.Load(); got != 10 {
				t.Errorf("%+v: %d of 10 requests are done", c, got)
			}
		})
	}
}

func TestGeneralSlownessStartsNoSpareWorkers(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		q, _ := serve(t)
		for namespace := range 100 {
			q.Add(request(namespace, 0))
		}

		time.Sleep(9 * time.Second)
		if started := 100 - q.Len(); started != 16 {
			t.Errorf("%d requests have started", started)
		}
	})
}

func TestThroughputFollowsConcurrency(t *testing.T) {
	for _, namespaces := range []int{1, 100} {
		synctest.Test(t, func(t *testing.T) {
			q, done := serve(t)
			for name := range 320 {
				q.Add(request(fmt.Sprint("fast", name%namespaces), name))
			}

			time.Sleep(1050 * time.Millisecond)
			if got := done.Load(); got != 160 {
				t.Errorf("%d namespaces: %d requests in ten rounds of 16", namespaces, got)
			}
		})
	}
}

func TestUrgentRequestsStarveNoNamespace(t *testing.T) {
	q := open(t, Options(1))
	q.Add(request("calm", 0))
	q.AddWithOpts(priorityqueue.AddOpts{Priority: new(50)}, request("urgent", 0), request("urgent", 1))
	for _, want := range []string{"urgent", "calm", "urgent"} {
		r, _ := q.Get()
		if r.Namespace != want {
			t.Errorf("got %s, want namespace %s", r, want)
		}
		q.Done(r)
	}
}

func TestRepeatedAddsMerge(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		q := open(t, Options(4))
		add := func(name string, after time.Duration, priority int) {
			q.AddWithOpts(priorityqueue.AddOpts{After: after, Priority: &priority}, request("n", name))
		}
		add("running", 0, 0)
		running, _ := q.Get()
		add("running", 0, 9)
		time.AfterFunc(time.Hour, func() { q.Done(running) })

		add("plain", 0, 0)
		add("raised", 0, 0)
		add("raised", time.Hour, 5)
		add("delayed", time.Hour, 7)
		add("delayed", time.Minute, 0)
		add("delayed", time.Hour, 0)
		q.AddRateLimited(request("n", "failed"))
		time.AfterFunc(2*time.Hour, q.ShutDown)

		var got []string
		start := time.Now()
		for r, priority, shutdown := q.GetWithPriority(); !shutdown; r, priority, shutdown = q.GetWithPriority() {
			got = append(got, fmt.Sprint(r.Name, " ", priority, " ", time.Since(start)))
			q.Done(r)
		}
		if want := []string{"raised 5 0s", "plain 0 0s", "failed 0 1s", "delayed 7 1m0s", "running 9 1h0m0s"}; !slices.Equal(got, want) {
			t.Errorf("got %q, want %q", got, want)
		}
		if left := len(q.delayed) + len(q.notYetSlow) + len(q.scheduler.entries) + len(q.scheduler.namespaces); left > 0 {
			t.Errorf("%d entries remain", left)
		}
	})
}

func TestEveryControllerUsesTheQueue(t *testing.T) {
	found := 0
	err := filepath.WalkDir("..", func(path string, _ fs.DirEntry, err error) error {
		if err != nil || !strings.HasSuffix(path, ".go") || strings.HasSuffix(path, "_test.go") {
			return err
		}

		source, err := os.ReadFile(path)
		controllers := strings.Count(string(source), "ControllerManagedBy(")
		if controllers != strings.Count(string(source), "WithOptions(fairqueue.Options(") {
			t.Errorf("%s has a controller without fairqueue.Options", path)
		}
		found += controllers
		return err
	})
	if err != nil || found == 0 {
		t.Errorf("found %d controllers: %v", found, err)
	}
}
