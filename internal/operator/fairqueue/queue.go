// Package fairqueue is the work queue of every controller. It shares the workers between namespaces, because a tenant
// chooses how many resources it has, and how long its server takes to respond.
package fairqueue

import (
	"sync"
	"time"

	"k8s.io/client-go/util/workqueue"
	"sigs.k8s.io/controller-runtime/pkg/controller"
	"sigs.k8s.io/controller-runtime/pkg/controller/priorityqueue"
	"sigs.k8s.io/controller-runtime/pkg/reconcile"
)

type rateLimiter = workqueue.TypedRateLimiter[reconcile.Request]

// Options returns the options of a controller that reconciles concurrency resources at a time. While those are slow,
// spare workers serve the other namespaces.
func Options(concurrency int) controller.Options {
	concurrency = max(concurrency, 1)
	return controller.Options{
		MaxConcurrentReconciles: concurrency * (sharedFactor + reservedFactor),
		NewQueue: func(name string, limiter rateLimiter) workqueue.TypedRateLimitingInterface[reconcile.Request] {
			return newQueue(name, limiter, concurrency)
		},
	}
}

// queue has one entry for each request, with the earliest time and the highest priority that it was added with.
type queue struct {
	rateLimiter

	mu          sync.Mutex
	idleWorkers []chan struct{} // one for each waiting worker
	scheduler   *scheduler
	// due wraps scheduler. It holds back requests that are in flight, and reports the workqueue metrics. It is only used under mu.
	due        *workqueue.Typed[reconcile.Request]
	retries    workqueue.TypedDelayingInterface[reconcile.Request] // only counts workqueue_retries_total, which has no other API
	delayed    map[reconcile.Request]*delay
	notYetSlow map[reconcile.Request]*time.Timer // in flight, and not yet slow
}

type delay struct {
	until    time.Time
	priority int
	timer    *time.Timer
}

var _ priorityqueue.PriorityQueue[reconcile.Request] = (*queue)(nil)

func newQueue(name string, limiter rateLimiter, concurrency int) *queue {
	q := &queue{
		rateLimiter: limiter,
		scheduler:   newScheduler(concurrency),
		delayed:     map[reconcile.Request]*delay{},
		notYetSlow:  map[reconcile.Request]*time.Timer{},
	}
	q.due = workqueue.NewTypedWithConfig(workqueue.TypedQueueConfig[reconcile.Request]{Name: name, Queue: q.scheduler})
	q.retries = workqueue.NewTypedDelayingQueueWithConfig(workqueue.TypedDelayingQueueConfig[reconcile.Request]{
		Name: name, Queue: workqueue.NewTyped[reconcile.Request](),
	})
	return q
}

func (q *queue) Add(request reconcile.Request) { q.AddAfter(request, 0) }

func (q *queue) AddAfter(request reconcile.Request, after time.Duration) {
	q.AddWithOpts(priorityqueue.AddOpts{After: after}, request)
}

func (q *queue) AddRateLimited(request reconcile.Request) {
	q.AddWithOpts(priorityqueue.AddOpts{RateLimited: true}, request)
}

func (q *queue) AddWithOpts(options priorityqueue.AddOpts, requests ...reconcile.Request) {
	priority := 0
	if options.Priority != nil {
		priority = *options.Priority
	}

	q.mu.Lock()
	defer q.mu.Unlock()
	for _, request := range requests {
		after := options.After
		if options.RateLimited {
			if backoff := q.When(request); after == 0 || backoff < after {
				after = backoff
			}
		}
		if after > 0 {
			q.retries.AddAfter(reconcile.Request{}, 0) // only increments the retry metric
		}
		q.addLocked(request, after, priority)
	}
}

// addLocked merges the request with its existing entry, if any. The earlier time and the higher priority win.
func (q *queue) addLocked(request reconcile.Request, after time.Duration, priority int) {
	if q.due.ShuttingDown() {
		return
	}

	if earlier := q.delayed[request]; earlier != nil {
		earlier.timer.Stop()
		delete(q.delayed, request)
		after = min(after, time.Until(earlier.until))
		priority = max(priority, earlier.priority)
	}

	if after <= 0 || q.scheduler.isDue(request) {
		q.scheduler.markDue(request, priority)
		q.due.Add(request)
		q.wakeWorker()
		return
	}

	d := &delay{until: time.Now().Add(after), priority: priority}
	d.timer = time.AfterFunc(after, func() {
		q.mu.Lock()
		defer q.mu.Unlock()
		if q.delayed[request] == d { // a later add may have replaced d
			q.addLocked(request, 0, d.priority)
		}
	})
	q.delayed[request] = d
}

func (q *queue) Get() (request reconcile.Request, shutdown bool) {
	request, _, shutdown = q.GetWithPriority()
	return request, shutdown
}

func (q *queue) GetWithPriority() (request reconcile.Request, priority int, shutdown bool) {
	q.mu.Lock()
	defer q.mu.Unlock()
	for !q.due.ShuttingDown() && !q.canStart() {
		woken := make(chan struct{})
		q.idleWorkers = append(q.idleWorkers, woken)
		q.mu.Unlock()
		<-woken
		q.mu.Lock()
	}
	if q.due.ShuttingDown() {
		return request, 0, true
	}

	request, _ = q.due.Get()
	priority = q.scheduler.start(request)
	q.startSlowTimer(request)

	q.wakeWorker() // one change can let several requests start
	return request, priority, false
}

// startSlowTimer counts a started request against the concurrency until it is done or becomes slow. The caller holds q.mu.
func (q *queue) startSlowTimer(request reconcile.Request) {
	var timer *time.Timer
	timer = time.AfterFunc(q.scheduler.slowThreshold(request), func() {
		q.mu.Lock()
		defer q.mu.Unlock()
		if q.notYetSlow[request] == timer {
			delete(q.notYetSlow, request)
			q.wakeWorker()
		}
	})
	q.notYetSlow[request] = timer
}

// wakeWorker wakes the worker that waited least, if a request can start. The spare workers then never grow their stacks.
func (q *queue) wakeWorker() {
	if len(q.idleWorkers) == 0 || !q.canStart() {
		return
	}

	last := len(q.idleWorkers) - 1
	close(q.idleWorkers[last])
	q.idleWorkers = q.idleWorkers[:last]
}

func (q *queue) canStart() bool {
	return len(q.notYetSlow) < q.scheduler.concurrency && q.scheduler.next() != nil
}

func (q *queue) Done(request reconcile.Request) {
	q.mu.Lock()
	defer q.mu.Unlock()
	if timer := q.notYetSlow[request]; timer != nil {
		timer.Stop()
		delete(q.notYetSlow, request)
	}

	q.due.Done(request)
	q.scheduler.finish(request)
	q.wakeWorker()
}

func (q *queue) Len() int {
	q.mu.Lock()
	defer q.mu.Unlock()
	return q.due.Len()
}

func (q *queue) ShutDown() {
	q.mu.Lock()
	defer q.mu.Unlock()
	for _, d := range q.delayed {
		d.timer.Stop()
	}

	q.retries.ShutDown()
	q.due.ShutDown()
	for _, woken := range q.idleWorkers {
		close(woken)
	}
	q.idleWorkers = nil
}

// ShutDownWithDrain does not drain, because the controller waits for its workers itself.
func (q *queue) ShutDownWithDrain() { q.ShutDown() }

func (q *queue) ShuttingDown() bool {
	q.mu.Lock()
	defer q.mu.Unlock()
	return q.due.ShuttingDown()
}
