package schedule

import (
	"context"
	"errors"
	"io"
	"maps"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/hashicorp/go-hclog"

	"github.com/strongroom/strongroom/internal/backup/changes"
	"github.com/strongroom/strongroom/internal/backup/offsite"
	"github.com/strongroom/strongroom/internal/base/timing"
	"github.com/strongroom/strongroom/internal/storage"
	"github.com/strongroom/strongroom/internal/storage/snapshot"
)

// Host gives a Scheduler access to its node.
type Host struct {
	// Watch reports writes from below the barrier, where rekeys and rotations are visible too. nil: changes are not detected.
	Watch func(*storage.Watcher) (stop func())
	// Raw returns the store below the barrier.
	Raw       func() storage.Store
	DataDir   func() string
	ClusterID func(context.Context) (string, error)
	// KeepAll reports whether no snapshot may be deleted, because the members hold or have saved different data. It may be nil.
	KeepAll func() bool
	// Verify decrypts a whole snapshot with the cluster's current keys. nil: nothing is rehearsed.
	Verify func(context.Context, io.ReadSeeker) error
	// SelectRestore returns the snapshot that the configuration's restore block chooses. It is nil without such a block.
	SelectRestore func(context.Context) (offsite.Snapshot, error)
	// RestoreBlock is nil without such a block.
	RestoreBlock *RestoreBlock
}

type Config struct {
	Host
	Store  storage.Store // the unsealed barrier
	Source snapshot.Source
	Logger hclog.Logger
	// MinRetention is the length of the thinned history that every plan keeps, whatever it says.
	MinRetention time.Duration
	// DoubtfulSince reports whether the clock may be wrong, and what it showed after its last jump, if that is known. It may be nil.
	DoubtfulSince func(context.Context) (since time.Time, isDoubtful bool)
	// Observe gets the duration of each attempt and its outcome. It may be nil.
	Observe func(name, storageType string, took time.Duration, failed bool)
}

// Scheduler takes the snapshots of all plans. It runs on the active node. Safe for concurrent use.
type Scheduler struct {
	config  Config
	branch  *changes.Branch
	workers atomic.Pointer[map[string]*worker] // by name; copy-on-write
	changed atomic.Bool                        // whether any change was seen, for workers that start later
	wake    chan struct{}                      // makes run read the plans now
	started chan struct{}                      // closed once run has read the plans
	stopped chan struct{}                      // closed when run returns
}

// New returns a Scheduler that does nothing until Start.
func New(c Config) *Scheduler {
	s := &Scheduler{
		config:  c,
		branch:  changes.NewBranch(),
		wake:    make(chan struct{}, 1),
		started: make(chan struct{}),
		stopped: make(chan struct{}),
	}
	s.workers.Store(&map[string]*worker{})
	return s
}

// Start takes snapshots in the background until ctx is done. It watches for changes before it returns, because the node
// accepts writes from then on, and Flush must know of them.
func (s *Scheduler) Start(ctx context.Context, running *sync.WaitGroup) {
	stopWatching := s.WatchChanges()
	running.Go(func() {
		defer stopWatching()
		s.run(ctx)
	})
}

// WatchChanges marks each change that warrants a snapshot, but takes none. Start includes it.
func (s *Scheduler) WatchChanges() (stop func()) {
	if s.config.Watch == nil {
		return func() {}
	}
	return s.config.Watch(&storage.Watcher{
		Wants:     warrantsSnapshot,
		Applied:   s.recordChange,
		Mark:      s.branch.Mark,
		MarkMerge: func() storage.Write { return changes.NewBranch().Mark() },
	})
}

// run gives each plan its own goroutine, so a bucket that hangs delays no other plan.
func (s *Scheduler) run(ctx context.Context) {
	defer close(s.stopped)
	markStarted := sync.OnceFunc(func() { close(s.started) })

	for {
		select {
		case <-ctx.Done():
			for _, w := range *s.workers.Load() {
				<-w.done
			}
			return
		case <-s.wake:
		case <-timing.NextTick(time.Second):
		}

		if err := s.reconcile(ctx); err != nil && ctx.Err() == nil {
			s.config.Logger.Error("cannot read the snapshot schedules; trying again", "error", err)
		}
		markStarted()
	}
}

func (s *Scheduler) recordChange(uint64) {
	s.changed.Store(true)
	for _, w := range *s.workers.Load() {
		w.throttle.recordChange()
		w.backlog.add()
	}
}

// reconcile stops the workers of plans that were deleted or changed, and starts the missing ones.
func (s *Scheduler) reconcile(ctx context.Context) error {
	names, err := Names(ctx, storage.Begin(s.config.Store))
	if err != nil {
		return err
	}

	for name, w := range *s.workers.Load() {
		if slices.Contains(names, name) {
			continue
		}
		if stopped := w.stop(); stopped {
			s.setWorker(name, nil)
		}
	}

	for _, name := range names {
		err = errors.Join(err, s.ensureWorker(ctx, name))
	}
	return err
}

func (s *Scheduler) ensureWorker(ctx context.Context, name string) error {
	tx := storage.Begin(s.config.Store)
	version, err := planVersion(ctx, tx, name)
	if err != nil {
		return err
	}

	old := s.worker(name)
	if old != nil {
		if old.version == version {
			return nil
		}
		if stopped := old.stop(); !stopped {
			return nil // the next pass tries again
		}
	}

	plan, ok, err := LoadPlan(ctx, tx, name)
	if err != nil {
		return err
	}
	if !ok {
		return nil
	}

	st, err := plan.loadStatus(ctx, tx, name)
	if err != nil {
		return err
	}
	if err := ensureAnchor(ctx, s.config.Store); err != nil {
		return err
	}
	own, err := changes.Load(ctx, s.config.Raw())
	if err != nil {
		return err
	}
	isBackedUp := st.Bucket.hasStored(own)

	w := &worker{
		Config:   s.config,
		branch:   s.branch,
		name:     name,
		plan:     plan,
		version:  version,
		requests: make(chan snapshotRequest),
		resumes:  make(chan snapshotRequest),
		done:     make(chan struct{}),
	}
	w.rehearser = rehearser{worker: w, requests: make(chan chan struct{})}
	w.wake = make(chan struct{})

	now := time.Now()
	w.backlog.assumed.Store(&now)
	if !st.Changed.IsZero() {
		w.backlog.waiting.Store(new(earliest(now, st.Changed)))
	}

	ctx, w.cancel = context.WithCancel(ctx)
	s.setWorker(name, w)
	if s.changed.Load() || !isBackedUp || st.Start.IsZero() || st.Due { // after setWorker, so that no change is missed
		w.backlog.add()
	}
	go w.run(ctx)
	return nil
}

// worker returns the worker of the named plan, or nil.
func (s *Scheduler) worker(name string) *worker { return (*s.workers.Load())[name] }

// setWorker removes the named worker if w is nil.
func (s *Scheduler) setWorker(name string, w *worker) {
	workers := maps.Clone(*s.workers.Load())
	if w == nil {
		delete(workers, name)
	} else {
		workers[name] = w
	}
	s.workers.Store(&workers)
}
