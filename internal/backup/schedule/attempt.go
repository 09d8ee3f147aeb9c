package schedule

import (
	"context"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"
	"io"
	"os"
	"slices"
	"time"

	"github.com/strongroom/strongroom/internal/backup/changes"
	"github.com/strongroom/strongroom/internal/backup/offsite"
	"github.com/strongroom/strongroom/internal/base/tempfile"
	"github.com/strongroom/strongroom/internal/storage/bucket"
	"github.com/strongroom/strongroom/internal/storage/snapshot"
)

// attempt stores one snapshot in the plan's bucket or directory.
type attempt struct {
	Config
	name    string
	plan    Plan
	extra   bool // taken before the next interval snapshot is due
	history *history
	peers   *peerSet
	catalog *offsite.Catalog
	listing offsite.Listing // providers charge for listings, so an attempt lists once and updates the result

	branch  *changes.Branch
	lineage *offsite.Lineage // the worker's

	writer     offsite.Writer
	uploads    ledger
	unrecorded []offsite.Snapshot // see [unrecorded]
	changes    changes.Set        // of the data; after spool, of the snapshot
}

// store takes a snapshot, uploads it and verifies it. size is valid even after an error.
// Before it uploads or deletes anything, it calls announce, whose commit of the URL and h proves that this node still leads.
func (a *attempt) store(ctx context.Context, h *history, announce func(url string) error) (size int64, err error) {
	a.catalog, err = a.plan.openObserved(a.peers.add)
	if err != nil {
		return 0, err
	}
	defer a.catalog.Close()
	a.history = h

	size, err = a.storeOnce(ctx, announce)
	if errors.Is(err, errForked) {
		return a.storeOnce(ctx, announce)
	}
	return size, err
}

func (a *attempt) storeOnce(ctx context.Context, announce func(url string) error) (size int64, err error) {
	if err := a.resolveWriter(ctx); err != nil {
		return 0, err
	}

	size, err = a.uploadMakingRoom(ctx, announce)
	if isFull(err) && a.keepsAll() {
		return size, fmt.Errorf("%w. No snapshot is deleted while the nodes hold different data, or a saved copy of it: "+
			"add space, and run 'vault operator doctor'", err)
	}
	if isFull(err) {
		return size, fmt.Errorf("%w. %s", err, a.fullAdvice())
	}
	if err != nil {
		return size, err
	}

	a.history.Last = a.changes.Last()
	a.history.Obsolete = a.judge().Obsolete
	a.recordVerdict()
	if warning := a.history.Warning(a.name); warning != "" {
		a.Logger.Warn(warning, "name", a.name)
	}
	return size, nil
}

// uploadMakingRoom uploads a snapshot. After a failure it deletes snapshots, the least valuable first, and tries again.
func (a *attempt) uploadMakingRoom(ctx context.Context, announce func(url string) error) (size int64, err error) {
	size, err = a.upload(ctx, announce)
	if errors.Is(err, errForked) || errors.Is(err, bucket.ErrUsageCap) {
		return size, err
	}

	// Stores report a lack of space in many ways, so any failure is a reason to delete what the plan no longer keeps.
	steps := []pruning{routine}
	if isFull(err) {
		steps = []pruning{olderExtras, toRetain}
	}
	for _, how := range steps {
		if err == nil {
			break
		}
		if how != routine && !isFull(err) {
			break
		}
		if len(a.expired(ctx, how)) == 0 {
			continue
		}
		if announceErr := announce(""); announceErr != nil { // no URL, because no upload is in flight
			continue // without proof that this node still leads, nothing may be deleted
		}

		before := len(a.listing.Snapshots)
		pruneErr := a.prune(ctx, how)
		if deletedAny := len(a.listing.Snapshots) < before; deletedAny {
			size, err = a.upload(ctx, announce)
		} else if pruneErr != nil {
			return size, fmt.Errorf("%w; older snapshots could not be deleted: %v", err, pruneErr)
		}
	}
	return size, err
}

var errMaxSpace = errors.New("the snapshot does not fit within local_max_space")

// isFull reports whether the plan's bucket or directory certainly lacks space.
func isFull(err error) bool {
	return errors.Is(err, bucket.ErrFull) || errors.Is(err, errMaxSpace)
}

func (a *attempt) upload(ctx context.Context, announce func(url string) error) (size int64, err error) {
	file, err := tempfile.Unlinked(a.DataDir(), ".snapshot-*")
	if err != nil {
		return 0, fmt.Errorf("create a temporary file in the data directory: %w", err)
	}
	defer file.Close()

	upload, sum, err := a.spool(ctx, file)
	if err != nil {
		return 0, fmt.Errorf("write the snapshot to the data directory: %w", err)
	}
	if err := a.checkSpace(upload.Size); err != nil {
		return upload.Size, err
	}

	if err := recordUpload(ctx, a.Store, upload, sum); err != nil {
		return 0, err
	}
	a.uploads = a.uploads.add(upload, sum)
	a.markExtra(upload.Created)
	if err := announce(a.catalog.URLFor(upload)); err != nil {
		return 0, err
	}

	limit := transferLimit(upload.Size)
	ctx, cancel := context.WithTimeoutCause(ctx, limit, fmt.Errorf("the upload took more than %v; check the network", limit))
	defer cancel()

	upload.Check = func(r io.Reader) error { return a.Source.CheckSnapshot(ctx, r) }
	stored, err := a.catalog.Upload(ctx, upload)
	if err != nil {
		return upload.Size, err
	}

	a.unmark(ctx, stored)
	a.listing.Snapshots = slices.Insert(a.listing.Snapshots, 0, stored)
	return upload.Size, nil
}

// transferLimit catches a transfer that is very slow. The client cancels one that has stalled.
func transferLimit(size int64) time.Duration {
	const slowestRate = 10_000 // bytes per second
	return 10*time.Minute + time.Duration(size/slowestRate)*time.Second
}

// spool writes a snapshot to file. It returns the snapshot's upload, and its SHA-256.
func (a *attempt) spool(ctx context.Context, file *os.File) (_ offsite.Upload, sum string, _ error) {
	hash := sha256.New()
	if err := a.Source.Snapshot(ctx, io.MultiWriter(file, hash)); err != nil {
		return offsite.Upload{}, "", err
	}
	size, err := file.Seek(0, io.SeekCurrent)
	if err != nil {
		return offsite.Upload{}, "", err
	}
	meta, _, err := snapshot.State(io.NewSectionReader(file, 0, size))
	if err != nil {
		return offsite.Upload{}, "", err
	}

	a.changes, err = changes.InSnapshot(io.NewSectionReader(file, 0, size))
	if err != nil {
		return offsite.Upload{}, "", err
	}

	writer := a.writer
	writer.Obsolete = a.judge().Obsolete
	upload := offsite.Upload{
		File:          file,
		Size:          size,
		Writer:        writer,
		FilePrefix:    a.plan.FilePrefix,
		Created:       meta.Created,
		Index:         meta.Index,
		Term:          meta.Term,
		ClusterName:   meta.ClusterName,
		ServerVersion: meta.ServerVersion,
		Changes:       a.changes,
		Branch:        a.branch.ID(),
		Uploads:       a.uploads.indexes(),
	}
	return upload, hex.EncodeToString(hash.Sum(nil)), nil
}

// checkSpace enforces LocalMaxSpace. It counts only the snapshots that retention may delete, so that a lower Retain always helps.
func (a *attempt) checkSpace(size int64) error {
	for _, s := range a.describe() {
		if s.Own {
			size += s.Size
		}
	}

	if limit := a.plan.LocalMaxSpace; limit > 0 && size > limit {
		return fmt.Errorf("%w (%d bytes): raise that limit", errMaxSpace, limit)
	}
	return nil
}

// markExtra adds an extra snapshot to the history. An entry that is missing from the listing may be in another node's directory,
// so it stays until prune deletes its snapshot or the list is full.
func (a *attempt) markExtra(created time.Time) {
	if !a.extra {
		return
	}

	h := a.history
	limit := a.plan.Retain + maxUndeleted
	if len(h.Extra) >= limit {
		h.Extra = slices.DeleteFunc(h.Extra, func(ms int64) bool { return !a.isListed(ms) })
	}

	newest := h.Extra[:min(len(h.Extra), limit-1)]
	h.Extra = slices.Insert(newest, 0, created.UnixMilli())
}

func (a *attempt) isListed(createdMillis int64) bool {
	return slices.ContainsFunc(a.listing.Snapshots, func(s offsite.Snapshot) bool { return s.Created.UnixMilli() == createdMillis })
}

// maxUndeleted bounds history.Extra while uploads or deletions fail.
const maxUndeleted = 1000

func (a *attempt) describe() []Snapshot {
	all := a.plan.describe(a.listing.Snapshots, a.writer)
	for i, s := range all {
		all[i].extra = slices.Contains(a.history.Extra, s.Created.UnixMilli())
	}
	return all
}

// cloneGrace gives an original the time to notice a clone's upload, and to store a snapshot that the clone does not own.
const cloneGrace = 2 * forkCheckEvery

// expired returns the snapshots to delete. After an election this cluster may be a clone, whose records are the original's.
// So no snapshot displaces one from before a recent election, unless the store is full.
func (a *attempt) expired(ctx context.Context, how pruning) []Snapshot {
	all := a.describe()
	if a.DoubtfulSince != nil && how != toRetain { // as a last resort, a new backup is worth more than the oldest
		if since, isDoubtful := a.DoubtfulSince(ctx); isDoubtful { // earlier snapshots may be younger than they look
			all = takenSince(all, since)
		}
	}

	expired := a.spareProtected(a.plan.expired(all, how), how)
	if how != routine {
		return expired
	}

	indexes := map[string]uint64{}
	for _, s := range a.listing.Snapshots {
		indexes[s.URL] = s.Index
	}

	var termStart uint64
	for _, termEnd := range a.uploads.termEndsSince(time.Now().Add(-cloneGrace)) {
		before := slices.DeleteFunc(slices.Clone(all), func(s Snapshot) bool { return indexes[s.URL] > termEnd })
		expiredThen := a.plan.expired(before, how)
		expired = slices.DeleteFunc(expired, func(s Snapshot) bool {
			isOfTerm := termStart <= indexes[s.URL] && indexes[s.URL] <= termEnd
			return isOfTerm && !slices.Contains(expiredThen, s)
		})
		termStart = termEnd + 1
	}
	return expired
}

func (a *attempt) keepsAll() bool { return a.KeepAll != nil && a.KeepAll() }

// maxDeletes bounds one pruning, so that a backlog of deletions does not delay the next snapshot.
const maxDeletes = 50

// prune deletes the snapshots that the plan no longer keeps. While the members hold different data, it deletes
// nothing: an old snapshot may be the last correct one.
func (a *attempt) prune(ctx context.Context, how pruning) (err error) {
	if a.keepsAll() {
		a.Logger.Warn("keeping all old snapshots, because the nodes hold different data, or a saved copy of it; run 'vault operator doctor'",
			"name", a.name)
		return nil
	}

	defer a.catalog.Close()
	ctx, cancel := context.WithTimeout(ctx, time.Minute)
	defer cancel()

	expired := a.expired(ctx, how)
	for _, s := range expired[:min(len(expired), maxDeletes)] {
		i := slices.IndexFunc(a.listing.Snapshots, func(o offsite.Snapshot) bool { return o.URL == s.URL })
		err = a.catalog.Delete(ctx, a.listing.Snapshots[i])
		if err != nil {
			break // in a locked bucket, the later ones are locked too
		}
		a.listing.Snapshots = slices.Delete(a.listing.Snapshots, i, i+1)
		a.history.Extra = slices.DeleteFunc(a.history.Extra, func(ms int64) bool { return ms == s.Created.UnixMilli() })
	}

	cleanErr := a.catalog.Clean(ctx, a.writer, a.listing)
	return errors.Join(err, cleanErr)
}
