package raftstore

import (
	"fmt"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/cockroachdb/pebble/v2"
	"github.com/cockroachdb/pebble/v2/vfs"
	"github.com/hashicorp/go-hclog"
)

const (
	troublePause = time.Second
	troubleEvery = time.Minute // between two lines in the log

	// troubleGap separates two series of failures.
	troubleGap = 3 * troublePause
	// slowCompaction is how long Pebble may hold writes back if nothing has failed. A large import on a slow disk causes that.
	slowCompaction = 30 * time.Second
)

// trouble is what background work on a state has run into, such as a full disk.
type trouble struct {
	logger   hclog.Logger
	damage   atomicError  // found by a read
	verified atomicError  // found by the last Verify, so that a passing I/O error does not last
	jobs     atomic.Int64 // flushes and compactions in progress

	manifest atomic.Pointer[string] // path of the MANIFEST that Pebble appends to; nil until its first write

	mu     sync.Mutex
	fresh  bool // since the last pause
	logged time.Time

	last         error
	lastAt       time.Time
	hasWritten   bool      // a flush or compaction has succeeded since lastAt
	failingSince time.Time // the start of the latest series of failures
	stalledSince time.Time // zero unless Pebble holds writes back
}

func (t *trouble) listener() *pebble.EventListener {
	return &pebble.EventListener{
		BackgroundError: t.report,
		DataCorruption:  func(i pebble.DataCorruptionInfo) { t.markDamaged(damagedFile(i.Path, i.Details)) },
		WriteStallBegin: func(pebble.WriteStallBeginInfo) { t.setStalled(time.Now()) },
		WriteStallEnd:   func() { t.setStalled(time.Time{}) },
		ManifestCreated: func(i pebble.ManifestCreateInfo) { t.manifest.Store(&i.Path) },
		FlushBegin:      func(pebble.FlushInfo) { t.jobs.Add(1) },
		FlushEnd:        func(i pebble.FlushInfo) { t.endJob(i.Err) },
		CompactionBegin: func(pebble.CompactionInfo) { t.jobs.Add(1) },
		CompactionEnd:   func(i pebble.CompactionInfo) { t.endJob(i.Err) },
	}
}

func (t *trouble) endJob(err error) {
	t.jobs.Add(-1)
	if err != nil {
		return
	}

	t.mu.Lock()
	defer t.mu.Unlock()
	t.hasWritten = true
}

// isOver reports whether the latest series of failures has ended. Silence alone does not show that. The caller holds t.mu.
func (t *trouble) isOver() bool {
	if t.last == nil {
		return true
	}
	return t.hasWritten && time.Since(t.lastAt) > troubleGap
}

// markDamaged keeps the first damage. It lasts until the state is replaced.
func (t *trouble) markDamaged(err error) {
	if t.damage.Load() == nil {
		t.damage.Store(err)
		t.logDamage(err)
	}
}

func (t *trouble) logDamage(err error) {
	t.logger.Error("a file is damaged; this node needs another node's data; run 'vault operator doctor'", "error", err)
}

func (t *trouble) setStalled(since time.Time) {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.stalledSince = since
}

// isStalled reports whether Pebble has held writes back for too long.
func (t *trouble) isStalled() bool {
	limit := slowCompaction
	if t.persistentFailure() != nil {
		limit = troublePause
	}

	t.mu.Lock()
	defer t.mu.Unlock()
	return !t.stalledSince.IsZero() && time.Since(t.stalledSince) > limit
}

// persistentFailure returns the last error while background work fails repeatedly.
func (t *trouble) persistentFailure() error {
	t.mu.Lock()
	defer t.mu.Unlock()

	if t.isOver() || t.lastAt.Sub(t.failingSince) < troubleGap {
		return nil
	}
	return fmt.Errorf("raftstore: cannot write the state: %w", t.last)
}

// report notes err, and logs it now and then.
func (t *trouble) report(err error) {
	t.mu.Lock()
	defer t.mu.Unlock()

	if t.isOver() {
		t.failingSince = time.Now()
	}
	t.last, t.lastAt = err, time.Now()
	t.hasWritten = false
	t.fresh = true

	if time.Since(t.logged) >= troubleEvery {
		t.logged = time.Now()
		t.logger.Error("state: a background job in the node's local database failed and will be retried; the Raft log keeps all entries until that job succeeds", "error", err)
	}
}

// pause waits if there was trouble since the last time.
func (t *trouble) pause() {
	t.mu.Lock()
	fresh := t.fresh
	t.fresh = false
	t.mu.Unlock()
	if fresh {
		time.Sleep(troublePause)
	}
}

// ordered makes what Pebble's marker files name durable before the marker.
// Pebble creates a file, then the marker that names it, and syncs the folder
// once; a file system that keeps the second name and loses the first, as POSIX
// allows, would leave a state that cannot be opened.
//
// It also paces Pebble, which tries a flush that failed again at once: after a
// failure the next table begins a second later. And a table is only begun where
// there is room for it: Pebble ends the process when its index finds none.
type ordered struct {
	vfs.FS
	trouble *trouble
}

// Create implements vfs.FS.
func (o ordered) Create(name string, category vfs.DiskWriteCategory) (vfs.File, error) {
	if strings.HasSuffix(name, ".sst") {
		o.trouble.pause()
		if err := hasRoom(o.FS, name, stateReserve); err != nil {
			return nil, err
		}
	}
	if strings.HasPrefix(o.PathBase(name), "marker.") {
		if err := syncDir(o.FS, o.PathDir(name)); err != nil {
			return nil, err
		}
	}
	return o.FS.Create(name, category)
}

// Unwrap implements vfs.FS.
func (o ordered) Unwrap() vfs.FS { return o.FS }
