// Package stale tracks KV reads, and finds secrets that are unread, expiring or due for rotation (ADR 40).
// Each node collects its reads in a Recorder. The active node's Monitor stores them, and checks all secrets.
package stale

import (
	"context"
	"hash/maphash"
	"strings"
	"sync"
	"time"

	"github.com/hashicorp/go-hclog"

	"github.com/strongroom/strongroom/internal/base/timing"
	"github.com/strongroom/strongroom/internal/engine"
)

const (
	flushDelay      = 5 * time.Second // after the first new read, and after a failure
	maxSeen         = 200_000         // hashes: about 5 MB
	maxPendingBytes = 32 << 20        // about 200,000 secrets; an overflow restarts tracking
	pendingOverhead = 128             // bytes of an entry without its name
	maxBatch        = 256             // secrets in a report or a commit
	maxBatchBytes   = 512 << 10
)

// SecretID identifies a secret in a cluster.
type SecretID struct {
	Namespace string `json:"namespace"` // ID
	Mount     string `json:"mount"`     // UUID
	Name      string `json:"name"`
}

// Read records the day on which a secret was read.
type Read struct {
	SecretID
	Day engine.Day `json:"day"`
}

// Report is a batch of reads for the active node. Storing it twice is harmless.
type Report struct {
	Reads []Read `json:"reads,omitempty"`
	Gap   bool   `json:"gap,omitempty"` // reads were lost, so tracking must restart
}

// Recorder buffers a node's reads until they are stored. It outlives Sessions, so a leader change loses
// nothing. It is safe for concurrent use.
type Recorder struct {
	store    func(context.Context, Report) error
	seed     maphash.Seed
	wake     chan struct{}
	flushing chan struct{} // a mutex whose wait can be cancelled

	mu           sync.RWMutex
	day          engine.Day
	seen         map[uint64]struct{} // hashes of that day's reads; dropping them only repeats a report
	pending      map[SecretID]engine.Day
	pendingBytes int
	gap          bool // see Report.Gap
}

// NewRecorder returns a Recorder that passes its reports to store.
func NewRecorder(store func(context.Context, Report) error) *Recorder {
	return &Recorder{
		store:    store,
		seed:     maphash.MakeSeed(),
		wake:     make(chan struct{}, 1),
		flushing: make(chan struct{}, 1),
		pending:  map[SecretID]engine.Day{},
	}
}

// Record adds the secret that req has read. A repeat on the same day costs one map lookup.
func (r *Recorder) Record(req *engine.Request, now time.Time) {
	// The hash covers the version, so a secret that was deleted and recreated is not mistaken for a repeat.
	hash := maphash.Comparable(r.seed, struct {
		mount string
		read  engine.SecretRead
	}{req.Mount.UUID, req.SecretRead})
	day := engine.DayOf(now)

	r.mu.RLock()
	_, seen := r.seen[hash]
	seen = seen && r.day == day
	r.mu.RUnlock()

	if !seen {
		id := SecretID{Namespace: req.Namespace, Mount: req.Mount.UUID, Name: strings.Clone(req.SecretRead.Name)}
		r.add(Read{id, day}, hash)
	}
}

func (r *Recorder) add(read Read, hash uint64) {
	r.mu.Lock()
	defer r.mu.Unlock()

	if queued := r.enqueue(read); !queued {
		return
	}

	if r.seen == nil || r.day != read.Day || len(r.seen) >= maxSeen {
		r.day, r.seen = read.Day, map[uint64]struct{}{}
	}
	r.seen[hash] = struct{}{}
}

// enqueue reports whether there was room. The caller holds r.mu.
func (r *Recorder) enqueue(read Read) bool {
	r.scheduleFlush()

	previous, queued := r.pending[read.SecretID]
	if !queued {
		if r.pendingBytes >= maxPendingBytes {
			r.gap = true
			return false
		}
		r.pendingBytes += pendingOverhead + len(read.Name)
	}
	r.pending[read.SecretID] = max(previous, read.Day)
	return true
}

// MarkGap reports that the stored reads are incomplete, as after a restore.
func (r *Recorder) MarkGap() {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.gap = true
	r.seen = nil
	r.scheduleFlush()
}

func (r *Recorder) scheduleFlush() {
	select {
	case r.wake <- struct{}{}:
	default:
	}
}

// Run flushes new reads until ctx is done. Without new reads it has no timer.
func (r *Recorder) Run(ctx context.Context, logger hclog.Logger) {
	for {
		select {
		case <-ctx.Done():
			return
		case <-r.wake:
		}

		if !timing.Sleep(ctx, flushDelay) {
			return
		}
		if err := r.Flush(ctx); err != nil {
			logger.Debug("cannot store the last-read times of secrets; retrying", "error", err)
		}
	}
}

// Flush stores all reads that were recorded before the call. After an error, the rest stays pending.
func (r *Recorder) Flush(ctx context.Context) error {
	select {
	case r.flushing <- struct{}{}:
		defer func() { <-r.flushing }()
	case <-ctx.Done():
		return ctx.Err()
	}

	reads, gap := r.takePending()
	for len(reads) > 0 || gap {
		n := batchLen(reads)
		if err := r.store(ctx, Report{reads[:n], gap}); err != nil {
			r.requeue(reads, gap)
			return err
		}
		reads = reads[n:]
		gap = false
	}
	return nil
}

// batchLen returns how many of the first reads go into one report.
func batchLen(reads []Read) int {
	n, size := 0, 0
	for n < min(len(reads), maxBatch) && size < maxBatchBytes {
		size += len(reads[n].Name)
		n++
	}
	return n
}

func (r *Recorder) takePending() (reads []Read, gap bool) {
	r.mu.Lock()
	pending, gap := r.pending, r.gap
	r.pending = map[SecretID]engine.Day{}
	r.pendingBytes = 0
	r.gap = false
	r.mu.Unlock()

	reads = make([]Read, 0, len(pending))
	for id, day := range pending {
		reads = append(reads, Read{id, day})
	}
	return reads, gap
}

func (r *Recorder) requeue(reads []Read, gap bool) {
	for _, read := range reads {
		r.mu.Lock() // per read, so that requests do not wait for the whole loop
		r.enqueue(read)
		r.mu.Unlock()
	}
	if gap {
		r.MarkGap()
	}
}
