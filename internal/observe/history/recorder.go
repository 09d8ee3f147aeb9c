// Package history records the last hour of a node's requests, leases and replication lag.
// Each node keeps all members' samples in memory, and
// Merge combines them into a cluster report. The samples do not depend on the telemetry settings, which only control what is exported.
package history

import (
	"context"
	"net/http"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/strongroom/strongroom/internal/base/timing"
	"github.com/strongroom/strongroom/internal/observe/metrics"
)

const (
	// Interval is the time between samples. It must be the same on all nodes of a cluster.
	Interval = 10 * time.Second
	// points is the number of intervals in a report: one hour.
	points = 360
	// capacity is larger than points, because a report ends a little before the present.
	capacity = points + 4
)

// Sample is what one node saw in one interval.
type Sample struct {
	Time         int64             `json:"time"`              // end of the interval, in Unix seconds
	Latency      metrics.Histogram `json:"latency,omitempty"` // of all requests
	Denied       uint64            `json:"denied,omitempty"`
	ClientErrors uint64            `json:"client_errors,omitempty"` // without Denied
	ServerErrors uint64            `json:"server_errors,omitempty"`
	Gauges
}

// Gauges is the state at the end of an interval. Only the active node has Leases and Lag.
type Gauges struct {
	Sealed bool              `json:"sealed,omitempty"`
	Leases *Leases           `json:"leases,omitempty"`
	Lag    map[string]uint64 `json:"lag,omitempty"` // committed Raft entries that a standby lacks, by node ID
}

type Leases struct {
	Total  int `json:"total"` // includes Tokens
	Tokens int `json:"tokens"`
}

// Series is one node's history, as sent to other nodes.
type Series struct {
	Now       int64    `json:"now"`                  // the node's clock, in Unix milliseconds
	Samples   []Sample `json:"samples"`              // oldest first
	LastIndex uint64   `json:"last_index,omitempty"` // of its Raft log
}

// Recorder counts the requests of one node and keeps its samples. Safe for concurrent use.
type Recorder struct {
	Peers    Peers
	interval time.Duration

	latency                            metrics.Summary
	denied, clientErrors, serverErrors atomic.Uint64

	mu      sync.Mutex // requests never take it
	samples []Sample   // oldest first, at most capacity
}

// NewRecorder returns a Recorder that takes a sample each interval, which is a whole number of seconds.
func NewRecorder(interval time.Duration) *Recorder { return &Recorder{interval: interval} }

// Observe counts a finished request by its HTTP status.
func (r *Recorder) Observe(status int, took time.Duration) {
	r.latency.Observe(took)
	switch {
	case status < http.StatusBadRequest:
	case status == http.StatusForbidden:
		r.denied.Add(1)
	case status < http.StatusInternalServerError:
		r.clientErrors.Add(1)
	default:
		r.serverErrors.Add(1)
	}
}

// Run takes samples until ctx is done. Each call of read times out after gaugeTimeout.
func (r *Recorder) Run(ctx context.Context, read func(context.Context) Gauges) {
	var last int64
	for {
		select {
		case <-ctx.Done():
			return
		case <-timing.NextTick(r.interval):
		}

		// A timer can fire slightly early by the wall clock, and so fire twice for one interval.
		if end := time.Now().Add(r.interval / 10).Truncate(r.interval).Unix(); end != last {
			last = end
			r.add(r.sample(ctx, end, read))
		}
	}
}

// gaugeTimeout bounds how late a sample is stored.
func (r *Recorder) gaugeTimeout() time.Duration { return max(r.interval/10, 500*time.Millisecond) }

func (r *Recorder) sample(ctx context.Context, end int64, read func(context.Context) Gauges) Sample {
	s := Sample{
		Time:         end,
		Denied:       r.denied.Swap(0),
		ClientErrors: r.clientErrors.Swap(0),
		ServerErrors: r.serverErrors.Swap(0),
		Latency:      r.latency.Drain(),
	}

	ctx, cancel := context.WithTimeout(ctx, r.gaugeTimeout())
	defer cancel()
	s.Gauges = read(ctx)
	return s
}

// add appends s, and drops the oldest sample when full. If the clock was set back, it also drops samples that are now in the future.
func (r *Recorder) add(s Sample) {
	r.mu.Lock()
	defer r.mu.Unlock()

	r.samples = slices.DeleteFunc(r.samples, func(old Sample) bool { return old.Time >= s.Time })
	if len(r.samples) == capacity {
		r.samples = slices.Delete(r.samples, 0, 1)
	}
	r.samples = append(r.samples, s)
}

// Series returns the samples. The caller must not change their maps.
func (r *Recorder) Series() Series {
	r.mu.Lock()
	defer r.mu.Unlock()
	return Series{Now: time.Now().UnixMilli(), Samples: append([]Sample{}, r.samples...)}
}
