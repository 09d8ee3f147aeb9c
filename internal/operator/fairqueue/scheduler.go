package fairqueue

import (
	"cmp"
	"container/list"
	"math"
	"time"

	"sigs.k8s.io/controller-runtime/pkg/reconcile"
)

const (
	// After slowAfter, a reconciliation counts only against its own namespace's concurrency.
	slowAfter = time.Second
	// firstSlowAfter applies to a namespace's first worker. If each namespace has only one, the operator or the API server
	// is probably the slow part, and more workers would only take memory.
	firstSlowAfter = 10 * time.Second

	// A controller's workers, in multiples of its concurrency. Only a namespace without a worker gets a reserved one.
	sharedFactor   = 4
	reservedFactor = 4
)

// scheduler decides which due request starts next. It implements workqueue.Queue.
type scheduler struct {
	concurrency int
	entries     map[reconcile.Request]*entry
	namespaces  map[string]*namespace // with queued or running requests
	queued      int
	running     int
	starts      int
}

// entry is a due request.
type entry struct {
	priority int
	element  *list.Element // nil while the same request is in flight
}

type namespace struct {
	queued       map[int]*list.List // requests by priority, oldest first
	topPriority  int                // of queued
	running      int
	waitingSince int // a value of scheduler.starts
}

func newScheduler(concurrency int) *scheduler {
	return &scheduler{concurrency: concurrency, entries: map[reconcile.Request]*entry{}, namespaces: map[string]*namespace{}}
}

func (s *scheduler) isDue(request reconcile.Request) bool { return s.entries[request] != nil }

// markDue records or raises a request's priority. It must precede Push.
func (s *scheduler) markDue(request reconcile.Request, priority int) {
	switch e := s.entries[request]; {
	case e == nil:
		s.entries[request] = &entry{priority: priority}
	case e.element == nil: // in flight, so it is in no list yet
		e.priority = max(e.priority, priority)
	case priority > e.priority: // queued, so it must move to the list of its new priority
		s.remove(request)
		e.priority = priority
		s.Push(request)
	}
}

func (s *scheduler) Touch(reconcile.Request) {}

func (s *scheduler) Len() int { return s.queued }

func (s *scheduler) Push(request reconcile.Request) {
	n := s.namespaces[request.Namespace]
	if n == nil {
		n = &namespace{queued: map[int]*list.List{}, topPriority: math.MinInt, waitingSince: s.starts}
		s.namespaces[request.Namespace] = n
	}

	e := s.entries[request]
	if n.queued[e.priority] == nil {
		n.queued[e.priority] = list.New()
	}
	e.element = n.queued[e.priority].PushBack(request)
	n.topPriority = max(n.topPriority, e.priority)
	s.queued++
}

// Pop requires that next finds a namespace.
func (s *scheduler) Pop() reconcile.Request {
	n := s.next()
	request, _ := n.queued[n.topPriority].Front().Value.(reconcile.Request)
	s.remove(request)
	return request
}

func (s *scheduler) remove(request reconcile.Request) {
	n := s.namespaces[request.Namespace]
	e := s.entries[request]
	n.queued[e.priority].Remove(e.element)
	if n.queued[e.priority].Len() == 0 {
		delete(n.queued, e.priority)
	}
	s.queued--

	n.topPriority = math.MinInt
	for priority := range n.queued {
		n.topPriority = max(n.topPriority, priority)
	}
}

// next returns the namespace that gets the next worker, or nil.
func (s *scheduler) next() *namespace {
	// A namespace never takes more shared workers than it leaves idle, so that some remain for the next namespace.
	idle := sharedFactor*s.concurrency - s.running
	limit := max(1, min(s.concurrency, idle))

	var best *namespace
	for _, n := range s.namespaces {
		if len(n.queued) == 0 || n.running >= limit {
			continue
		}
		if best == nil || s.precedes(n, best) {
			best = n
		}
	}
	return best
}

// precedes prefers the namespace with fewer workers. Priority breaks a tie only at every second start, because a
// tenant can keep its own requests urgent.
func (s *scheduler) precedes(a, b *namespace) bool {
	byPriority := 0
	if s.starts%2 == 0 {
		byPriority = cmp.Compare(b.topPriority, a.topPriority)
	}
	return cmp.Or(cmp.Compare(a.running, b.running), byPriority, cmp.Compare(a.waitingSince, b.waitingSince)) < 0
}

// start counts a popped request as running, and returns its priority.
func (s *scheduler) start(request reconcile.Request) int {
	s.running++
	s.starts++

	n := s.namespaces[request.Namespace]
	n.running++
	n.waitingSince = s.starts

	priority := s.entries[request].priority
	delete(s.entries, request)
	return priority
}

// slowThreshold returns when a request that has just started counts as slow.
func (s *scheduler) slowThreshold(request reconcile.Request) time.Duration {
	if s.namespaces[request.Namespace].running == 1 {
		return firstSlowAfter
	}
	return slowAfter
}

func (s *scheduler) finish(request reconcile.Request) {
	s.running--

	n := s.namespaces[request.Namespace]
	n.running--
	if n.running == 0 && len(n.queued) == 0 {
		delete(s.namespaces, request.Namespace)
	}
}
