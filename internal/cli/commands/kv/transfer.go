package kv

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"time"

	"github.com/strongroom/strongroom/internal/cli"
)

// transferGracePeriod is how long a transfer may continue after an interrupt, so that its outcome is known.
const transferGracePeriod = 5 * time.Second

// kvTransfer copies or moves one secret.
type kvTransfer struct {
	client              *kvClient
	source, target      cli.KVPath
	move, force, dryRun bool

	original    kvSecret   // the source, as first read
	copied      kvSecret   // the target, as last read
	written     bool       // the server confirmed a write to the target
	deleted     bool       // the server confirmed the deletion of the source
	newMetadata bool       // the target gets other custom metadata
	newSettings kvSettings // what a move has yet to write to the target
	result      copyResult

	needsSettings bool // without newSettings, the copy would expire later or never
}

// transfer handles the secret at a relative name. The result is valid even with an error.
func (k *kvCopy) transfer(ctx context.Context, name string, dryRun bool) (copyResult, error) {
	t := kvTransfer{
		client: k.client,
		source: k.source.Child(name),
		target: k.target.Child(name),
		move:   k.move,
		force:  k.force,
		dryRun: dryRun,
		result: k.pendingResult(name),
	}

	var err error
	if t.original, err = k.readArgument(ctx, t.source); err != nil {
		return t.fail(err)
	}

	ctx, cancel := withGracePeriod(ctx, transferGracePeriod)
	defer cancel()
	if t.result.Outcome, err = t.run(ctx); err != nil {
		return t.fail(err)
	}
	return t.result, nil
}

// withGracePeriod returns a context that is canceled some time after its parent.
func withGracePeriod(parent context.Context, period time.Duration) (context.Context, context.CancelFunc) {
	ctx, cancel := context.WithCancel(context.WithoutCancel(parent))
	stop := context.AfterFunc(parent, func() { time.AfterFunc(period, cancel) })
	return ctx, func() {
		stop()
		cancel()
	}
}

// fail records err, and how far the transfer got.
func (t *kvTransfer) fail(err error) (copyResult, error) {
	_, isUnknown := errors.AsType[unknownOutcomeError](err)
	t.result.Outcome = copyFailed
	if isUnknown {
		t.result.Outcome = copyUnknown
	}

	switch {
	case t.deleted:
		err = fmt.Errorf("after moving: %w", err)
	case t.written:
		err = fmt.Errorf("after copying: %w", err)
	case !isUnknown && affectsAllPaths(err):
		t.result.Outcome = copyPending
		return t.result, err
	}
	t.result.Error = errorLine(err)
	return t.result, err
}

func (t *kvTransfer) warnf(format string, args ...any) {
	t.result.Warnings = append(t.result.Warnings, fmt.Sprintf(format, args...))
}

func (t *kvTransfer) run(ctx context.Context) (copyOutcome, error) {
	if !t.original.exists() {
		return copySkipped, nil
	}
	if len(t.original.data) == 0 && !t.target.V2 {
		return "", cli.Responsef("%s has no keys, so KV version 1 cannot store it: choose a version 2 target", t.source)
	}

	// After waiting for a rate limit, a step starts over. Its write then never relies on an old check.
	var outcome copyOutcome
	err := t.client.retryRateLimited(ctx, func(ctx context.Context) (err error) {
		outcome, err = t.copyData(ctx)
		return err
	})
	if err != nil || outcome == copyConflict {
		return outcome, err
	}
	if err := t.client.retryRateLimited(ctx, t.writeSettings); err != nil {
		return "", err
	}
	if err := t.copyCustomMetadata(ctx); err != nil {
		return "", err
	}
	if t.newMetadata {
		outcome = copyCopied
	}

	if t.copied.exists() { // a dry run may have no copy
		if err := t.checkExpiry(); err != nil {
			return "", err
		}
	}

	switch {
	case !t.move:
		return outcome, nil
	case t.dryRun:
		return copyMoved, nil
	}
	return copyMoved, t.finishMove(ctx)
}

// copyData writes the target if it differs, and reads it back.
func (t *kvTransfer) copyData(ctx context.Context) (copyOutcome, error) {
	existing, err := t.client.read(ctx, t.target)
	if err != nil {
		return "", err
	}

	isEqual := existing.hasDataOf(t.original)
	if existing.exists() && !isEqual && !t.force {
		return copyConflict, nil
	}

	// delete_version_after applies only to later writes, so an equal but permanent target needs a new version.
	isUnplanned := t.move && !t.written // after a rate limit, the existing version may be this transfer's own
	mustExpire := isUnplanned && t.original.isExpiring()
	lacksExpiry := mustExpire && !existing.isExpiring()
	needsWrite := !isEqual || lacksExpiry
	overwrites := existing.exists() && needsWrite

	if isUnplanned {
		if err := t.planMove(ctx, existing, mustExpire && needsWrite); err != nil {
			return "", err
		}
	}

	switch {
	case !needsWrite:
		t.copied = existing
		return copyUnchanged, nil
	case overwrites && !t.force: // a new version can push out the oldest
		return "", cli.Responsef("%s was kept: it expires, but %s has the same data and never expires. "+
			"To write an expiring version there, add -force", t.source, t.target)
	case t.dryRun:
		t.result.Overwritten = overwrites
		return copyCopied, nil
	}

	if t.needsSettings && len(t.newSettings) > 0 {
		if err := t.writeSettingsFirst(ctx); err != nil {
			return "", err
		}
	}
	if err := t.writeTarget(ctx, existing.version); err != nil {
		return "", err
	}
	t.result.Overwritten = overwrites

	if t.copied, err = t.client.read(ctx, t.target); err != nil {
		return "", err
	}
	if !t.copied.hasDataOf(t.original) {
		return "", cli.Responsef("%s differs from its source, which was kept. "+
			`Someone changed it, or the server rounded a large number: compare them with "vault kv diff"`, t.target)
	}
	return copyCopied, nil
}

func (t *kvTransfer) writeTarget(ctx context.Context, currentVersion int64) error {
	body := t.original.data
	if t.target.V2 {
		body = map[string]any{"data": body, "options": map[string]any{"cas": currentVersion}}
	}

	if err := t.client.put(ctx, t.target.APIPath("data"), body); err != nil {
		return fmt.Errorf("cannot write %s: %w", t.target, err)
	}
	t.written = true
	return nil
}

// copyCustomMetadata adds the source's custom metadata to the target's.
// A rejection is only a warning: few policies allow this write, and even a moved source keeps its metadata.
func (t *kvTransfer) copyCustomMetadata(ctx context.Context) error {
	wanted, existing := t.original.customMetadata, t.copied.customMetadata
	if len(wanted) == 0 {
		return nil
	}
	if !t.target.V2 {
		t.warnf("The custom metadata of %s is not copied: KV version 1 has none.", t.source)
		return nil
	}

	merged := map[string]any{}
	maps.Copy(merged, existing)
	for _, key := range cli.SortedKeys(wanted) {
		value, isSet := existing[key]
		if isSet && !t.force && !equalValues(value, wanted[key]) {
			t.warnf("%s keeps its own custom metadata %q. Only -force overwrites it.", t.target, key)
			continue
		}
		merged[key] = wanted[key]
	}
	t.newMetadata = !equalValues(merged, existing)
	if t.dryRun || !t.newMetadata {
		return nil
	}

	err := t.client.retryRateLimited(ctx, func(ctx context.Context) error {
		return t.client.put(ctx, t.target.APIPath("metadata"), map[string]any{"custom_metadata": merged})
	})
	switch {
	case affectsAllPaths(err):
		return fmt.Errorf("cannot write the custom metadata of %s: %w", t.target, err)
	case err != nil:
		t.warnf("The custom metadata of %s is not copied: %s.", t.source, errorLine(err))
		t.newMetadata = false
	}
	return nil
}

// finishMove deletes the source, and then checks for what others did at the same time.
func (t *kvTransfer) finishMove(ctx context.Context) error {
	if err := t.client.retryRateLimited(ctx, t.deleteUnchangedSource); err != nil {
		return err
	}
	t.deleted = true

	if err := t.client.retryRateLimited(ctx, t.restoreDeletedTarget); err != nil {
		return err
	}
	if !t.source.V2 {
		return nil
	}

	after, err := t.client.read(ctx, t.source)
	if err != nil {
		return err
	}
	if after.version > t.original.version {
		return cli.Responsef("%s changed while version %d was being deleted. Its new version was kept: to move that too, add -force",
			t.source, t.original.version)
	}
	return nil
}

// deleteUnchangedSource names the version on KV version 2. Deleting the latest one could hit a write that follows the check.
func (t *kvTransfer) deleteUnchangedSource(ctx context.Context) error {
	current, err := t.client.read(ctx, t.source)
	switch {
	case err != nil:
		return err
	case !current.exists():
		return cli.Responsef("%s was deleted or moved meanwhile. Check whether you still want its copy, %s", t.source, t.target)
	case current.version != t.original.version, !current.hasDataOf(t.original):
		return cli.Responsef("%s changed meanwhile, so it was kept. To move its new data, add -force", t.source)
	}

	path := t.source.APIPath("delete")
	if t.source.V2 {
		err = t.client.put(ctx, path, map[string]any{"versions": []int64{t.original.version}})
	} else {
		err = t.client.delete(ctx, path)
	}

	switch {
	case t.source.V2 && isPathDenied(err):
		return cli.Responsef(`cannot delete %s: the token needs the update capability on %s. Add that, or use "vault kv delete". `+
			"The copy is at %s", t.source, cli.VisibleName(path), t.target)
	case err != nil:
		return fmt.Errorf("cannot delete %s: %w", t.source, err)
	}
	return nil
}

// restoreDeletedTarget keeps two opposite moves from deleting both secrets, each relying on the other's source as its copy.
// The move that deletes last finds its target missing.
func (t *kvTransfer) restoreDeletedTarget(ctx context.Context) error {
	current, err := t.client.read(ctx, t.target)
	if err != nil || current.exists() {
		return err
	}

	if err := t.writeTarget(ctx, current.version); err != nil {
		return err
	}
	t.warnf("%s was deleted during the move, so it was written again.", t.target)
	return nil
}
