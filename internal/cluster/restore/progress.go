package restore

import (
	"context"
	"errors"
	"sync"
	"time"

	"github.com/hashicorp/go-hclog"

	"github.com/strongroom/strongroom/internal/backup/offsite"
	"github.com/strongroom/strongroom/internal/cluster/member"
	"github.com/strongroom/strongroom/internal/engine"
	"github.com/strongroom/strongroom/internal/storage/bucket"
	"github.com/strongroom/strongroom/internal/storage/snapshot"
)

const (
	// A selection is reused for selectionAge, so that strangers who call sys/init cannot run up the bucket's bill.
	selectionAge     = 5 * time.Second
	selectionTimeout = 30 * time.Second
	logRepeat        = time.Minute
)

// Reasons that are not failures.
const (
	reasonChecking   = "it is checking the bucket"
	reasonRestoring  = "it is restoring a snapshot from the bucket"
	reasonNotFounder = "the bucket has a snapshot, but only the first node restores it. " +
		"With auto_join, the first node is the pod whose name ends in -0. Otherwise it is the node listed first in retry_join. " +
		"Check the first node's status, and unseal it before this node"
)

// progress is the latest status of a node's restore block. It is safe for concurrent use.
type progress struct {
	source    *Source
	founder   bool
	logger    hclog.Logger
	wake      chan struct{} // the bucket is no longer empty, or a seal has changed
	selecting member.Lock   // held during a selection for sys/init

	mu         sync.Mutex
	selectedAt time.Time
	found      bool   // the last selection found a snapshot
	empty      bool   // it found that there is none
	reason     string // why the node waits; anyone may read it, so it names no bucket, key or address
	loggedAt   time.Time
}

func newProgress(source *Source, founder bool, logger hclog.Logger) *progress {
	return &progress{
		source:    source,
		founder:   founder,
		logger:    logger,
		wake:      make(chan struct{}, 1),
		selecting: member.NewLock(),
		reason:    reasonChecking,
	}
}

// recordSelection records the outcome of a selection.
func (p *progress) recordSelection(err error) {
	p.mu.Lock()
	defer p.mu.Unlock()

	hadFound, wasEmpty := p.found, p.empty
	p.selectedAt = time.Now()
	p.found = err == nil
	p.empty = errors.Is(err, offsite.ErrEmpty)

	switch {
	case p.empty:
		if !wasEmpty {
			p.reason = ""
			p.logger.Warn("nothing to restore, so this cluster can be initialized", "reason", err)
		}
	case err != nil:
		p.reportLocked(describeFailure(err), err)
	case hadFound: // keep the reason of a later step
	case p.founder:
		p.reason = reasonRestoring
	default:
		p.reason = reasonNotFounder
		p.logger.Info("waiting for the restore: " + p.reason)
	}

	if wasEmpty && !p.empty {
		select {
		case p.wake <- struct{}{}:
		default:
		}
	}
}

// setReason sets the public reason. It logs the details, if any, when the reason changes, and every minute.
func (p *progress) setReason(reason string, details error) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.reportLocked(reason, details)
}

func (p *progress) reportLocked(reason string, details error) {
	logIsDue := reason != p.reason || time.Since(p.loggedAt) > logRepeat
	if details != nil && logIsDue {
		p.loggedAt = time.Now()
		fields := []any{"error", details}
		if copies, ok := errors.AsType[*offsite.CopiesError](details); ok {
			fields = append(fields, "choices", p.source.describeChoices(copies.Choices))
		}
		p.logger.Warn("cannot restore yet: "+reason, fields...)
	}
	p.reason = reason
}

func (p *progress) get() (empty bool, reason string, age time.Duration) {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.empty, p.reason, time.Since(p.selectedAt)
}

// hasFailed reports whether the last selection failed.
func (p *progress) hasFailed() bool {
	p.mu.Lock()
	defer p.mu.Unlock()
	return !p.selectedAt.IsZero() && !p.found && !p.empty
}

// describeFailure returns a description of err that is safe for unauthenticated clients.
func describeFailure(err error) string {
	switch {
	case errors.Is(err, offsite.ErrCopies):
		return "the bucket has snapshots from at least two copies of the cluster, and you must choose one. " +
			"Set " + urlSetting + " to the URL of its snapshot"
	case errors.Is(err, offsite.ErrMoved):
		return "the backups have moved to another location, so the restore block or the recovery kit may be outdated"
	case errors.Is(err, offsite.ErrAmbiguous):
		return "the bucket has snapshots of several clusters, and you must choose one. " +
			"Set the restore block's cluster_id (with Helm, server.restore.clusterId), or set " + urlSetting + " to a snapshot's URL"
	case errors.Is(err, offsite.ErrNoMatch):
		return "no snapshot in the bucket matches the restore block"
	case isDamaged(err):
		return "the snapshot is damaged. To use another, set " + urlSetting + " to its URL"
	case errors.Is(err, bucket.ErrUnavailable):
		return "the bucket is unreachable"
	}

	if _, isEngineError := errors.AsType[*engine.Error](err); isEngineError {
		return "this server cannot use the snapshot"
	}
	return "the bucket cannot be read"
}

func isDamaged(err error) bool {
	return errors.Is(err, offsite.ErrDamaged) || errors.Is(err, snapshot.ErrDamaged)
}

// MayRestore reports whether the restore block may still restore a snapshot, as of its last check.
func (r *Restorer) MayRestore() bool {
	empty, _, _ := r.progress.get()
	return r.config.Source != nil && !empty
}

// AllowInit refuses to found a cluster unless the bucket of the restore block is known to have no snapshot.
func (r *Restorer) AllowInit(ctx context.Context) error {
	if r.config.Source == nil || r.config.Node.Member() != nil { // the caller refuses the latter itself
		return nil
	}
	if r.hasCluster() { // not left to the caller, as the invitation may expire before it checks
		return engine.Invalidf("Vault is already initialized: this server has found a cluster to join; unseal this server")
	}

	release, err := r.progress.selecting.Acquire(ctx)
	if err != nil {
		return err
	}
	defer release()

	if _, _, age := r.progress.get(); age > selectionAge {
		ctx, cancel := context.WithTimeout(r.ctx, selectionTimeout)
		defer cancel()
		_, err := r.selectSnapshot(ctx) // records its outcome in r.progress
		if err != nil && r.ctx.Err() != nil {
			return r.ctx.Err()
		}
	}

	if empty, reason, _ := r.progress.get(); !empty && r.config.Node.Member() == nil {
		if r.config.Joiner.PeerHasData() {
			return engine.Invalidf("This server is waiting for the restore, but %s", r.config.Joiner.NextStep())
		}
		return engine.Invalidf("%s It accepts no upload or initialization, and restores only the snapshot that %s selects. %s",
			waitingText(reason), urlSetting, r.config.Source.describeFreshStart())
	}
	return nil
}
