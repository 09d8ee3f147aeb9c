package restore

import (
	"context"
	"errors"
	"fmt"
	"io"
	"strings"
	"sync"
	"time"

	"github.com/strongroom/strongroom/internal/backup/offsite"
	"github.com/strongroom/strongroom/internal/base/timing"
)

// Retry and poll intervals for the restore block. Retries back off because providers charge for listings and downloads.
const (
	firstRetry       = time.Second
	maxListRetry     = 30 * time.Second
	maxDownloadRetry = 5 * time.Minute
	idlePoll         = 5 * time.Minute // when there is nothing for this node to restore
	peerPoll         = time.Second
)

// Run follows the restore block until the node belongs to a cluster or stops.
func (r *Restorer) Run(ctx context.Context) {
	if r.config.Source == nil {
		return
	}

	// When volumes are deleted one after another, the first empty node is invited by a cluster that is about to vanish.
	var expiry sync.WaitGroup
	defer expiry.Wait()
	expiry.Go(func() { r.config.Joiner.ExpireInvitations(ctx) })

	backoff := firstRetry
	for r.config.Node.Member() == nil {
		pause := peerPoll
		if !r.hasCluster() {
			_, err := r.selectSnapshot(ctx)
			switch {
			case errors.Is(err, offsite.ErrEmpty):
				pause = idlePoll
			case err != nil:
				pause = min(backoff, maxListRetry)
				backoff = timing.NextBackoff(backoff, firstRetry, maxListRetry)
			case !r.config.Founder:
				pause = idlePoll
			default:
				if err := r.restoreFromBucket(ctx); err == nil {
					continue
				}
				pause = backoff
				backoff = timing.NextBackoff(backoff, firstRetry, maxDownloadRetry)
			}
		}

		if running := timing.SleepOrWake(ctx, pause, r.progress.wake); !running {
			return
		}
	}
}

func (r *Restorer) hasCluster() bool {
	_, invited := r.config.Joiner.Invitation()
	return invited || r.config.Node.Member() != nil
}

// selectSnapshot asks the bucket for the snapshot to restore, and records the outcome.
// The error matches offsite.ErrEmpty only if a new cluster may be founded instead.
func (r *Restorer) selectSnapshot(ctx context.Context) (s offsite.Snapshot, err error) {
	source := r.config.Source
	s, err = source.Select(ctx)
	expectsSnapshot := !source.At.IsZero() || source.ClusterID != "" || r.config.Trial
	if errors.Is(err, offsite.ErrEmpty) && expectsSnapshot {
		err = fmt.Errorf("%w: %v", offsite.ErrNoMatch, err) // %v, so that it no longer matches ErrEmpty
	}

	if r.ctx.Err() == nil && r.config.Node.Member() == nil {
		r.progress.recordSelection(err)
	}
	return s, err
}

// restoreFromBucket waits until every peer is known to be empty, and then restores.
func (r *Restorer) restoreFromBucket(ctx context.Context) error {
	waited := false
	for {
		if err := r.checkReady(ctx); err == nil {
			break
		}

		slept := timing.Sleep(ctx, peerPoll)
		if !slept || r.hasCluster() {
			return ctx.Err()
		}
		waited = true
	}
	if waited { // otherwise a retry keeps showing why the last attempt failed
		r.progress.setReason(reasonRestoring, nil)
	}

	s, err := r.selectSnapshot(ctx) // again: a peer may have uploaded a newer one before it lost its data
	if err != nil {
		return err
	}

	if s.Newer != "" {
		r.config.Logger.Warn("ignoring a snapshot that may be newer, because it has no upload receipt; "+
			"to restore it, name it in the restore block",
			"url", s.Newer)
	}
	if s.Skipped != "" {
		r.config.Logger.Warn("ignoring a deleted snapshot that is newer or belongs to another cluster; "+
			"to restore it, name it or its cluster_id in the restore block", "url", s.Skipped)
	}

	r.config.Logger.Info("downloading a snapshot", "url", s.URL, "bytes", s.Size)
	a, err := r.download(ctx, s)
	if err != nil {
		r.reportFailure(ctx, s, err)
		return err
	}
	defer a.file.Close()

	checkReady := func() error { return r.checkReady(ctx) }
	if err := r.installSnapshot(ctx, a, fromBucket, checkReady); err != nil {
		r.reportFailure(ctx, s, err)
		return err
	}
	return nil
}

// reportFailure records why s was not restored, unless the restore is no longer needed.
func (r *Restorer) reportFailure(ctx context.Context, s offsite.Snapshot, err error) {
	if ctx.Err() != nil || r.hasCluster() {
		return
	}
	if errors.Is(err, errPeers) || errors.Is(err, errOutdated) { // checkReady has reported these
		return
	}
	r.progress.setReason(describeFailure(err), fmt.Errorf("%s: %w", s.URL, err))
}

func (r *Restorer) download(ctx context.Context, s offsite.Snapshot) (*archive, error) {
	catalog, err := r.config.Source.Open()
	if err != nil {
		return nil, err
	}
	defer catalog.Close()

	ctx, cancel := context.WithCancel(ctx)
	defer cancel()

	body, sender := io.Pipe()
	done := make(chan struct{})
	go func() {
		defer close(done)
		sender.CloseWithError(catalog.Download(ctx, s, sender, nil))
	}()

	source := &failureReader{from: body}
	a, err := receiveSnapshot(ctx, r.config.Files.Path(), source)
	cancel()
	body.Close()
	<-done

	if err != nil {
		if source.err != nil {
			return nil, source.err
		}
		if isDamaged(err) && s.Previous != "" {
			return nil, fmt.Errorf("%w. To use the previous snapshot, set url to %s", err, s.Previous)
		}
		return nil, err
	}

	// Anyone who can write to the bucket can choose the object names.
	if want := r.config.Source.ClusterID; want != "" && !strings.EqualFold(a.Meta.ClusterID, want) {
		a.file.Close()
		return nil, fmt.Errorf("%w: the downloaded snapshot contains the data of cluster %s",
			offsite.ErrNoMatch, sanitizeText(a.Meta.ClusterID))
	}
	return a, nil
}

// failureReader remembers why its source failed.
type failureReader struct {
	from io.Reader
	err  error
}

// Read implements io.Reader.
func (f *failureReader) Read(p []byte) (int, error) {
	n, err := f.from.Read(p)
	if err != io.EOF {
		f.err = err
	}
	return n, err
}
