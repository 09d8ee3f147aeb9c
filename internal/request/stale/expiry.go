package stale

import (
	"context"
	"maps"
	"strings"
	"sync/atomic"
	"time"

	"github.com/strongroom/strongroom/internal/core/namespace"
	"github.com/strongroom/strongroom/internal/doctor"
	"github.com/strongroom/strongroom/internal/engine/kv"
	"github.com/strongroom/strongroom/internal/storage"
)

const (
	// A cached count starts a scan in the background after checkInterval, and waits for it after maxScanAge.
	maxScanAge = 2 * checkInterval
	scanRetry  = time.Minute

	// How long a count waits for a scan. A scrape must get its report within three seconds.
	cachedWait = 2 * time.Second
	freshWait  = 10 * time.Second

	// maxSamples limits, for each reason, how many secrets a scan remembers and a cached count reads.
	maxSamples = 100
)

// ExpiryCounter counts the root namespace's expired and expiring secrets for the doctor. It is safe for concurrent use.
//
// A date may be in the custom metadata, so only a scan of all secrets finds it. A scan runs on demand, and outlives its
// caller, so that a large one finishes. Each count reads the secrets that the scan found again, so a correction shows at once.
type ExpiryCounter struct {
	monitor  *Monitor
	requests chan chan struct{} // each is closed after a scan
	last     atomic.Pointer[expiryScan]
}

type expiryScan struct {
	finished time.Time // without a monotonic reading, so that a jump of the clock outdates the scan
	failed   bool
	counts   map[kv.Reason]int
	samples  []expirySample
}

type expirySample struct {
	mountUUID, name string
	reason          kv.Reason
}

func (s *expiryScan) age() time.Duration { return time.Since(s.finished).Abs() }

// NewExpiryCounter returns a counter that can scan while Run runs.
func NewExpiryCounter(m *Monitor) *ExpiryCounter {
	return &ExpiryCounter{monitor: m, requests: make(chan chan struct{})}
}

// Run scans on request, until ctx is done.
func (c *ExpiryCounter) Run(ctx context.Context) {
	for {
		select {
		case <-ctx.Done():
			return
		case done := <-c.requests:
			scan := &expiryScan{counts: map[kv.Reason]int{}}
			err := c.scan(ctx, scan)
			if err != nil && ctx.Err() == nil { // not in the report, because it may name a secret
				c.monitor.Logger.Warn("cannot check the expiry dates of secrets", "error", err)
			}

			scan.finished = time.Now().Round(0)
			scan.failed = err != nil
			c.last.Store(scan)
			close(done)
		}
	}
}

// Count returns nil if no recent scan has succeeded. If cached is true, it may miss a secret for an hour or two.
func (c *ExpiryCounter) Count(ctx context.Context, cached bool) *doctor.SecretExpiry {
	if !cached {
		c.awaitScan(ctx, freshWait)
		return c.recount(ctx, c.last.Load())
	}

	last := c.last.Load()
	if last != nil && last.failed && last.age() < scanRetry {
		return nil
	}

	count := c.recount(ctx, last)
	if count == nil {
		c.awaitScan(ctx, cachedWait)
		return c.recount(ctx, c.last.Load())
	}

	if count.Age >= checkInterval {
		select {
		case c.requests <- make(chan struct{}):
		default: // a scan is running
		}
	}
	return count
}

// awaitScan waits for a new scan, because one that is running may have passed the latest change.
func (c *ExpiryCounter) awaitScan(ctx context.Context, timeout time.Duration) {
	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()

	done := make(chan struct{})
	select {
	case c.requests <- done:
	case <-ctx.Done():
	}
	select {
	case <-done:
	case <-ctx.Done():
	}
}

func (c *ExpiryCounter) scan(ctx context.Context, result *expiryScan) error {
	tx := storage.Begin(c.monitor.Store)
	routing, err := c.monitor.Mounts.Routing(ctx, tx, namespace.RootID)
	if err != nil {
		return err
	}

	for _, mounted := range kvMounts(routing) {
		if mounted.Mount.Options["version"] != "2" {
			continue // it has no metadata
		}

		err := kv.ScanStale(ctx, engineRequest(tx, mounted), expiryQuery(), func(status kv.Status) error {
			reason := expiryReason(status)
			if reason == "" {
				return nil
			}

			result.counts[reason]++
			if result.counts[reason] <= maxSamples {
				result.samples = append(result.samples, expirySample{mounted.Entry.UUID, status.Name, reason})
			}
			return nil
		})
		if err != nil {
			return err
		}
	}
	return nil
}

// recount corrects a scan's counts by the present state of its samples. It returns nil if only a new scan can tell.
func (c *ExpiryCounter) recount(ctx context.Context, scan *expiryScan) *doctor.SecretExpiry {
	if scan == nil || scan.failed || scan.age() >= maxScanAge {
		return nil
	}

	counts := maps.Clone(scan.counts)
	confirmed := map[kv.Reason]bool{}
	for _, sample := range scan.samples {
		reason, err := c.currentReason(ctx, sample)
		if err != nil {
			return nil // the next scan logs it
		}

		counts[sample.reason]--
		counts[reason]++
		confirmed[reason] = true
	}

	for reason := range scan.counts {
		if counts[reason] > 0 && !confirmed[reason] {
			return nil // every sample was corrected, and the other secrets may have been too
		}
	}
	return &doctor.SecretExpiry{
		Expired:  counts[kv.Expired],
		Expiring: counts[kv.Expiring],
		Invalid:  counts[kv.InvalidSetting],
		Notice:   defaultExpiryNotice,
		Age:      scan.age(),
	}
}

func (c *ExpiryCounter) currentReason(ctx context.Context, sample expirySample) (kv.Reason, error) {
	tx := storage.Begin(c.monitor.Store)
	mounted, err := c.monitor.findMount(ctx, tx, namespace.RootID, sample.mountUUID)
	if err != nil {
		return "", err
	}
	if mounted == nil {
		return "", nil
	}

	status, err := kv.CheckStale(ctx, engineRequest(tx, mounted), expiryQuery(), sample.name)
	return expiryReason(status), err
}

// expiryQuery reads only metadata, which saves the search for certificates.
func expiryQuery() kv.StaleQuery {
	return kv.StaleQuery{
		Now:          time.Now(),
		ExpiryNotice: defaultExpiryNotice,
		MayRead:      func(path string) bool { return strings.HasPrefix(path, "metadata/") },
	}
}

// expiryReason returns the reason that is about expires_at, or "". It ignores rotate_after, because nothing stops working on that day.
func expiryReason(status kv.Status) kv.Reason {
	if status.HasInvalidDate {
		return kv.InvalidSetting
	}

	for _, f := range status.Findings {
		if f.Reason == kv.Expired || f.Reason == kv.Expiring {
			return f.Reason
		}
	}
	return ""
}
