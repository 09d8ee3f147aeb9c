package syncer

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/reconcile"

	"github.com/strongroom/strongroom/api/v1beta1"
	"github.com/strongroom/strongroom/operator/condition"
	"github.com/strongroom/strongroom/operator/consumers"
	"github.com/strongroom/strongroom/operator/target"
)

// syncRun is one sync of one resource.
type syncRun struct {
	*Engine
	request  reconcile.Request
	resource Object
	before   Object // as it is stored
	started  time.Time
	woken    bool // by an event, or because a server or a login is back
	spec     Spec
	edited   bool // the spec changed since the last good sync
	known    knownTarget
	former   formerTargets
	limits   limits
	outcome  outcome
}

// knownTarget is what a run knows of the target before it writes it.
type knownTarget struct {
	held   *metav1.PartialObjectMetadata // as the cache has it
	live   *target.Live                  // as the API server has it, once asked
	asked  bool
	key    target.Key // of the target's MAC
	drawn  bool       // and it is a new one
	salted bool       // the data has salts derived from key
}

// outcome is what a run has to report, beside its error.
type outcome struct {
	use     *consumers.Use
	says    string        // where nothing is wrong
	written bool          // the target holds what it should, though there is a problem
	lacking error         // why not all copies hold it too
	next    time.Duration // when to look again
	exact   bool          // next is to be kept to the second
}

// rest tells whether there is nothing to do, and for how long.
func (r *syncRun) rest(ctx context.Context) (wait time.Duration, resting bool, err error) {
	r.edited = edited(r.resource)
	r.outcome.next = r.spec.interval(false)
	if r.known.held, err = r.Targets.Metadata(ctx, r.spec.Want); err != nil || r.dry() {
		return 0, false, err
	}
	wait, resting = r.memory.rest(r.resource, r.spec, r.known.held)
	return wait, resting, nil
}

// edited tells whether the spec changed since the last sync that went well: one that failed did not do what was changed.
func edited(resource Object) bool {
	status := resource.SyncStatus()
	synced := status.SyncedGeneration
	if synced == 0 { // by an operator that did not note it
		synced = status.ObservedGeneration
	}
	return synced != resource.GetGeneration()
}

// liveTarget reads the target from the API server, once.
func (r *syncRun) liveTarget(ctx context.Context) (*target.Live, error) {
	if r.known.asked {
		return r.known.live, nil
	}
	live, err := r.Targets.Get(ctx, r.spec.Want)
	if err != nil {
		return nil, err
	}
	r.known.live, r.known.asked = live, true
	return live, nil
}

// sync makes the target equal to the source, and notes in the resource's status what it holds. Errors are Problems, or of the
// API server.
func (r *syncRun) sync(ctx context.Context) error {
	if err := r.prepare(ctx); err != nil {
		return err
	}
	intact, err := r.intact(ctx)
	if err != nil {
		return err
	}
	if r.dry() && r.spec.Costly {
		return condition.Problemf(v1beta1.ReasonDryRun, "dry run: no credential is requested, because that would generate a new one; Secret %s is not changed", r.spec.Want.Name)
	}
	content, err := r.Kind.Read(ctx, r.resource, Held{
		Intact: intact, Live: r.ours, Existing: r.liveTarget, Store: r.store, Issue: r.limits.issue, SaltKey: r.known.saltKey(r.spec.Want.Owner),
	})
	r.outcome.use = content.use()
	if err != nil {
		return err
	}
	r.follow(content)
	if content.Next > 0 {
		r.outcome.next, r.outcome.exact = content.Next, true
	}
	if content.Rotation > 0 && content.Rotation < r.outcome.next {
		r.outcome.next, r.outcome.exact = content.Rotation, true
	}
	version, step, err := r.write(ctx, content)
	if err != nil {
		return err
	}
	r.outcome.written = true
	if content.Commit != nil {
		content.Commit()
	}
	// Where copies go others have a say: what they refuse keeps nothing here from being done.
	lacking := r.copies(ctx)
	if _, known := condition.As(lacking); lacking != nil && !known {
		return lacking
	}
	r.outcome.lacking = lacking
	if err := r.dropFormer(ctx); err != nil {
		return err
	}
	r.tellRepair(step)
	r.note(content, version, step)
	r.outcome.says = r.spec.Want.Called() + " holds " + content.Says
	if err := r.restart(ctx, content); err != nil {
		return err
	}
	if lacking == nil && content.Partly != nil {
		return content.Partly
	}
	return lacking
}

// follow has changes at the source told, where they can be.
func (r *syncRun) follow(content *Content) {
	status := r.resource.SyncStatus()
	if content.Login.Address == "" {
		status.Updates = ""
		return
	}
	live := r.Watcher.FollowRead(r.request, content.Login, content.Namespace, r.started, content.Paths...) && !content.Untold &&
		(content.Rotation == 0 || r.Watcher.ReportsRotations(r.request))
	if live && !r.woken && !r.edited && status.Updates == v1beta1.UpdatesEvents && status.SourcePath == content.Path &&
		status.SecretVersion != "" && status.SecretVersion != content.Version {
		r.Watcher.Missed(r.request, r.started)
	}
	if len(content.Paths) == 0 {
		return // only the end of the login is
	}
	r.outcome.next, status.Updates = r.spec.interval(live), v1beta1.UpdatesPolling
	if live {
		status.Updates = v1beta1.UpdatesEvents
	}
}

func (r *syncRun) dry() bool { return r.resource.GetAnnotations()[v1beta1.DryRunAnnotation] == "true" }

// prepare finds what would make the sync fail in the end, before the server is asked for anything: a credential that
// cannot be stored must not be made.
func (r *syncRun) prepare(ctx context.Context) error {
	if err := r.spec.Want.Check(); err != nil {
		return err
	}
	if err := r.alone(ctx); err != nil {
		return err
	}
	if r.known.held != nil {
		if err := target.Conflict(r.known.held, r.spec.Want); err != nil {
			r.known.live, r.known.asked = nil, true // it is not ours to tell about
			return err
		}
		r.known.key = target.KeyOf(r.known.held)
	} else {
		live, err := r.liveTarget(ctx)
		if err != nil {
			return err
		}
		if live == nil && r.spec.Want.DataOnly {
			_, err := target.Next(nil, r.spec.Want, false)
			return err
		}
		if live != nil {
			if err := target.Conflict(live, r.spec.Want); err != nil {
				return err
			}
			r.known.key = target.KeyOf(live)
		}
	}
	if len(r.known.key) == 0 {
		r.known.key = r.memory.key(client.ObjectKeyFromObject(r.resource))
	}
	if len(r.known.key) == 0 {
		r.known.key, r.known.drawn = target.NewKey(), true
	}
	if r.spec.Finalize && !r.dry() {
		return r.addFinalizer(ctx)
	}
	return nil
}

// intact tells whether the target holds what the last sync left there.
func (r *syncRun) intact(ctx context.Context) (bool, error) {
	status := r.resource.SyncStatus()
	if r.edited || status.TargetResourceVersion == "" {
		return false, nil
	}
	if r.known.held != nil && r.known.held.ResourceVersion == status.TargetResourceVersion {
		return true, nil
	}
	live, err := r.liveTarget(ctx)
	if err != nil || live == nil || status.SecretMAC == "" {
		return false, err
	}
	return r.known.key.MAC(live.Data) == status.SecretMAC, nil
}

// store writes the status before its time. The resource stays as it was read: the answer may hold a spec that was edited
// meanwhile, which this sync is not of.
func (r *syncRun) store(ctx context.Context) error {
	sent, ok := r.resource.DeepCopyObject().(Object)
	before, ok2 := r.resource.DeepCopyObject().(Object)
	if !ok || !ok2 {
		return fmt.Errorf("the deep copy of %s has a different type", r.Name)
	}
	if err := r.Targets.Client.Status().Patch(ctx, sent, client.MergeFrom(r.before)); err != nil {
		return fmt.Errorf("store status: %w", err)
	}
	r.before = before
	return nil
}

// saltKey implements Held.SaltKey. The resource's name is part of it, because a Secret that is copied by hand keeps its key.
func (k *knownTarget) saltKey(owner target.Owner) func() []byte {
	return func() []byte {
		k.salted = true
		return k.key.Derive("salt " + owner.String())
	}
}

// ours is the target if it is ours.
func (r *syncRun) ours(ctx context.Context) (*target.Live, error) {
	live, err := r.liveTarget(ctx)
	if err != nil || live == nil || !r.spec.Want.DataOnly && !target.Owned(live, r.resource.GetUID()) {
		return nil, err
	}
	return live, nil
}

// write brings the target to what the content says, and returns its resourceVersion and what was done.
func (r *syncRun) write(ctx context.Context, content *Content) (string, target.Step, error) {
	status := r.resource.SyncStatus()
	same := r.known.held != nil && !r.edited && status.TargetResourceVersion != "" && r.known.held.ResourceVersion == status.TargetResourceVersion
	if same && (content.Data == nil || status.SecretMAC != "" && r.known.key.MAC(content.Data) == status.SecretMAC) {
		return r.known.held.ResourceVersion, target.Keep, nil
	}
	live, err := r.liveTarget(ctx)
	if err != nil {
		return "", "", err
	}
	want := r.spec.Want
	if want.Data = content.Data; want.Data == nil {
		if live == nil {
			return "", "", fmt.Errorf("%s %s was deleted during the sync", want.Kind, want.Name)
		}
		want.Data = live.Data
	}
	r.spec.Want.Data = want.Data
	step, err := target.Next(live, want, r.edited)
	if err != nil {
		return "", "", err
	}
	if r.dry() {
		return "", "", condition.Problemf(v1beta1.ReasonDryRun, "dry run: would %s %s with the keys %s, from %s; nothing is written",
			step, want.Called(), strings.Join(slices.Sorted(maps.Keys(want.Data)), ", "), content.Says)
	}
	if err := r.intend(ctx); err != nil {
		return "", "", err
	}
	key := r.known.key
	switch {
	case !r.known.salted && (r.spec.NoMAC || want.DataOnly):
		key = nil
	case r.known.salted && step == target.Keep && target.KeyOf(live) == nil:
		step = target.Apply // or the next operator would generate another key, and so other hashes
	}
	version, err := r.Targets.Do(ctx, step, live, want, key)
	return version, step, err
}
