package syncer

import "context"

// hasInitialSpec reports whether the resource still has its first spec, and so has no former target.
func hasInitialSpec(resource Object) bool { return resource.GetGeneration() == 1 }

// canAssumeNoTarget reports whether the resource is new, so its target is probably absent, and a wrong guess would cost only a read.
func canAssumeNoTarget(r *syncRun) bool {
	isNew := hasInitialSpec(r.resource) && r.resource.CommonStatus().Status == "" && r.known.cached == nil
	hasSideEffects := r.spec.Costly || r.spec.Writes || r.spec.Finalize
	expectsTarget := r.spec.Want.DataOnly || r.spec.Want.Overwrite
	return isNew && !hasSideEffects && !expectsTarget && !r.isDryRun()
}

// syncOrCreate is sync, but skips the existence check for a new resource's target. If the sync fails and the target exists, it starts
// over.
func (r *syncRun) syncOrCreate(ctx context.Context) error {
	if !canAssumeNoTarget(r) {
		return r.sync(ctx)
	}

	initial := *r
	r.known.fetched = true // assume that the target is absent
	failure := r.sync(ctx)
	if failure == nil || r.outcome.written {
		return failure
	}

	live, err := initial.liveTarget(ctx)
	if err != nil {
		return err
	}
	if live == nil {
		return failure
	}

	// The target exists after all: discard the first attempt's state and status.
	*r = initial
	r.before.SyncStatus().DeepCopyInto(r.resource.SyncStatus())
	return r.sync(ctx)
}
