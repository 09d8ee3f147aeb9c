package gateway

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"time"

	"github.com/strongroom/strongroom/internal/base/timing"
	"github.com/strongroom/strongroom/internal/core/lease"
	"github.com/strongroom/strongroom/internal/engine"
	"github.com/strongroom/strongroom/internal/storage"
	"github.com/strongroom/strongroom/internal/storage/barrier"
)

const (
	namedLeases   = 10 // maximum number of IDs in a message
	keepsRetrying = `The server keeps retrying in the background. To abandon a lease, run "vault lease revoke -force -prefix LEASE_ID"`
)

var (
	errStalled   = errors.New("no further lease was revoked in time")
	errWaitLimit = fmt.Errorf("it reached the limit of %v", waitLimit)
	errStopped   = errors.New("the active node was sealed, stepped down, or is shutting down")
)

// progress tracks the revocation of a fixed set of leases and tokens, by polling their records.
type progress struct {
	revoker *LeaseRevoker
	ns      string
	prefix  *string // nil unless the request revokes a prefix; "" is the whole namespace
	forced  bool

	total   int
	stale   bool     // the last update failed, so more leases may be revoked
	pending []string // not tried yet, or in flight
	failed  []failure
	dropped []failure // removed by force, by any request
}

type failure struct{ id, cause string }

func (p *progress) add(id string) {
	p.pending = append(p.pending, id)
	p.total++
}

func (p *progress) revoked() int { return p.total - len(p.pending) - len(p.failed) - len(p.dropped) }

// update reads the leases that were not revoked yet. After an error, the counts are unchanged.
func (p *progress) update(ctx context.Context) error {
	book := lease.Open(p.ns)
	store := p.revoker.store
	p.stale = true

	var request lease.PrefixRequest
	if p.prefix != nil {
		var err error
		request, err = lease.Open(p.ns).PrefixRequest(ctx, store, *p.prefix)
		if err != nil {
			return err
		}
	}

	allQueued := request.Version == 0 // until then, a lease's error may predate the request
	var pending []string
	var failed, dropped []failure
	for _, id := range p.remaining() {
		rec, tokenID, err := book.Get(ctx, store, id)
		if err != nil {
			return err
		}

		switch {
		case rec != nil && rec.Error != "" && allQueued:
			failed = append(failed, failure{id, rec.Error})
		case rec != nil || tokenID != "":
			pending = append(pending, id)
		default: // it is gone: revoked, or removed by force
			if cause, ok := p.revoker.abandoned.cause(id); ok {
				dropped = append(dropped, failure{id, cause})
			}
		}
	}

	p.pending = pending
	p.failed = failed
	p.dropped = append(p.dropped, dropped...)
	p.stale = false
	return nil
}

func (p *progress) remaining() []string {
	ids := make([]string, 0, len(p.failed)+len(p.pending))
	for _, f := range p.failed {
		ids = append(ids, f.id)
	}
	return append(ids, p.pending...)
}

// await waits until no lease is pending. It returns errStalled if none was revoked for the duration stall.
func (p *progress) await(ctx context.Context, stall time.Duration) error {
	lastProgress := time.Now()
	for pause := time.Millisecond; ; pause = timing.NextBackoff(pause, time.Millisecond, 5*settlePause) {
		start := time.Now()
		revokedBefore := p.revoked()
		if err := p.update(context.WithoutCancel(ctx)); err != nil {
			return err
		}
		if p.revoked() > revokedBefore {
			lastProgress = time.Now()
		}

		switch {
		case len(p.pending) == 0:
			return nil
		case ctx.Err() != nil:
			return context.Cause(ctx)
		case time.Since(lastProgress) >= stall:
			return errStalled
		}

		p.revoker.wake()
		pollTime := time.Since(start)
		timing.Sleep(ctx, pause+4*pollTime) // poll at most a fifth of the time, so that it does not slow the revocations
	}
}

// result returns the error of a request whose wait ended with cause, or nil if all is revoked. The error does not wrap
// cause: after storage.ErrNotLeader, a standby would assume that the request had no effect.
func (p *progress) result(cause error) error {
	if p.revoked() == p.total {
		return nil
	}

	kind := engine.Upstream
	text := p.describeCounts()
	if cause != nil {
		kind = interruptionKind(cause)
		text += " The request stopped waiting because " + describeInterruption(cause) + "."
	}

	text += " " + p.describeRemaining()
	if len(p.remaining()) > 0 {
		if p.forced {
			text += " The remaining leases were not removed. To remove them, repeat the request"
		} else {
			text += " " + keepsRetrying
		}
	}
	return p.partialError(engine.Errorf(kind, "%s", text), cause)
}

// partialError returns err as a *PartialError, even if this request wrote nothing: the sweeper worked on its behalf.
func (p *progress) partialError(err, cause error) error {
	out := &PartialError{Err: err, Committed: true}
	if cause == nil {
		return out
	}

	if p.revoker.stopped.Err() != nil || lostLeadership(cause) {
		out.Failover = &Failover{Forced: p.forced, Removed: len(p.dropped)}
	}
	return out
}

func lostLeadership(err error) bool {
	return errors.Is(err, storage.ErrNotLeader) || errors.Is(err, barrier.ErrSealed) ||
		errors.Is(err, storage.ErrClosed) || errors.Is(err, storage.ErrUnknownOutcome)
}

func (p *progress) describeCounts() string {
	atLeast, atMost := "", ""
	if p.stale {
		atLeast, atMost = "at least ", "at most "
	}
	noun := "leases"
	if p.total == 1 {
		noun = "lease"
	}
	verb := "are"
	if len(p.pending) == 1 {
		verb = "is"
	}

	return fmt.Sprintf("revoked %s%d of %d %s; %d failed, and %s%d %s pending.",
		atLeast, p.revoked(), p.total, noun, len(p.failed), atMost, len(p.pending), verb)
}

func (p *progress) describeRemaining() string {
	var parts []string
	if len(p.dropped) > 0 {
		parts = append(parts, fmt.Sprintf("Removed %d by force, without revoking them. "+
			"Their credentials may still work, and the server's log lists them.", len(p.dropped)))
	}
	if len(p.failed) > 0 {
		parts = append(parts, describeFailures(p.failed))
	}
	if len(p.pending) > 0 {
		parts = append(parts, "Unfinished: "+abbreviateIDs(p.pending)+".")
	}
	return strings.Join(parts, " ")
}

func describeFailures(failures []failure) string {
	ids := make([]string, len(failures))
	for i, f := range failures {
		ids[i] = f.id
	}

	cause := strings.TrimSuffix(failures[0].cause, ".")
	if !strings.HasSuffix(cause, lease.Ellipsis) {
		cause += "."
	}
	return fmt.Sprintf("Failed: %s. First error: %s", abbreviateIDs(ids), cause)
}

func abbreviateIDs(ids []string) string {
	if len(ids) <= namedLeases {
		return strings.Join(ids, ", ")
	}
	return fmt.Sprintf("%s and %d more", strings.Join(ids[:namedLeases], ", "), len(ids)-namedLeases)
}

// interruptionKind blames the external system for a wait that took too long, and this node for any other interruption.
func interruptionKind(cause error) engine.Kind {
	if errors.Is(cause, errStalled) || errors.Is(cause, errWaitLimit) {
		return engine.Upstream
	}
	return engine.Unavailable
}

func describeInterruption(cause error) string {
	switch {
	case errors.Is(cause, context.DeadlineExceeded):
		return "it reached its time limit"
	case errors.Is(cause, context.Canceled):
		return "it was cancelled"
	case errors.Is(cause, errStalled), errors.Is(cause, errWaitLimit), errors.Is(cause, errStopped):
		return cause.Error()
	case errors.Is(cause, storage.ErrNotLeader), errors.Is(cause, barrier.ErrSealed):
		return errStopped.Error()
	case errors.Is(cause, errContended): // its text blames other clients
		return "storage is busy"
	}
	return fmt.Sprintf("of a storage error (%v)", cause)
}
