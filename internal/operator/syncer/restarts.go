package syncer

import (
	"cmp"
	"context"
	"crypto/sha256"
	"encoding/hex"
	"maps"
	"slices"
	"strings"
	"time"

	corev1 "k8s.io/api/core/v1"

	"github.com/strongroom/strongroom/api/v1beta1"
	"github.com/strongroom/strongroom/internal/operator/restart"
)

// restartWorkloads restarts the workloads if the watched keys changed. It updates RestartedMAC last, so that a failed restart is retried.
func (r *syncRun) restartWorkloads(ctx context.Context, content *Content) error {
	status := r.resource.SyncStatus()
	hasWorkloads := len(r.spec.Restarts) > 0 || r.spec.restartsAutomatically()
	if !hasWorkloads || r.spec.NoMAC {
		recordRestarted(status, restart.Mark{})
		return nil
	}

	data := content.Data
	if data == nil {
		live, err := r.writableTarget(ctx)
		if err != nil {
			return err
		}
		if live == nil {
			return nil
		}
		data = live.Data
	}
	mark := restart.Mark{MAC: r.watchedKeysDigest(data), Version: content.Version}
	sameMACKey := !r.known.keyIsNew

	// A new resource's first data needs no restart, unless pods run on other data that it replaced.
	isFirstData := r.outcome.tookOver || status.RestartedMAC == ""
	if r.spec.restartsAutomatically() && isFirstData && r.outcome.replaced != nil {
		recordRestarted(status, restart.Mark{MAC: r.watchedKeysDigest(r.outcome.replaced.Data)})
		sameMACKey = true
	}

	// Watching different keys does not count as a change of data.
	formerSelection, _, _ := strings.Cut(status.RestartedMAC, ":")
	selection, _, _ := strings.Cut(mark.MAC, ":")
	if formerSelection != selection || !restart.Due(status, mark, sameMACKey) {
		recordRestarted(status, mark)
		return nil
	}

	now := time.Now()
	wait, err := restart.Wait(status, r.spec.Restart, now)
	if err != nil {
		return err
	}
	if !restart.Resumes(status, mark) {
		wait = r.limits.admitRestart(wait)
		if wait > 0 {
			r.outcome.setDeadline(min(r.outcome.next, wait))
			status.NextSyncTime = nil // a restarted operator must not wait for the source's next change
			return nil
		}
	}

	workloads := r.Workloads
	at, again := restart.Begin(status, mark, now)
	workloads.Done = &status.RestartedWorkloads
	var notAfter time.Time
	if again {
		notAfter = at // workloads that were created since have the new data
	}

	// A workload that cannot be restarted must not hold up the others.
	var found []v1beta1.RolloutRestartTarget
	var findErr error
	if r.spec.restartsAutomatically() {
		found, findErr = workloads.Find(ctx, r.resource.GetNamespace(), r.spec.Want.Ref(), r.spec.Restarts, notAfter)
	}
	n, restartErr := workloads.Restart(ctx, r.resource.GetNamespace(), slices.Concat(r.spec.Restarts, found), at)
	if err := cmp.Or(restartErr, findErr); err != nil {
		return err
	}

	recordRestarted(status, mark)
	r.Reporter.Events.Eventf(r.resource, nil, corev1.EventTypeNormal, "RolloutRestartTriggered", "Restart",
		"%s changed: %s", r.spec.Want.Called(), restart.Describe(n))
	return nil
}

// recordRestarted records that the workloads need no further restart for the data that mark identifies.
func recordRestarted(status *v1beta1.SyncStatus, mark restart.Mark) {
	status.RestartedMAC = mark.MAC
	status.RestartedVersion = mark.Version
	status.RestartingMAC = ""
	status.RestartedWorkloads = nil
}

// watchedKeysDigest returns "SELECTION:MAC": a hash of restartPolicy.keys, and the MAC of the keys whose change triggers a restart.
func (r *syncRun) watchedKeysDigest(data map[string][]byte) string {
	var keys []string
	if r.spec.Restart != nil {
		keys = r.spec.Restart.Keys
	}
	selection := strings.Join(slices.Sorted(slices.Values(keys)), "\n")

	if len(keys) == 0 {
		keys = r.lastingKeys(data)
	}

	sum := sha256.Sum256([]byte(selection))
	return hex.EncodeToString(sum[:4]) + ":" + r.known.key.MAC(data, keys...)
}

// lastingKeys returns the keys whose change is a change of the data. If there are none, a MAC covers all keys.
func (r *syncRun) lastingKeys(data map[string][]byte) []string {
	if len(r.spec.Transient) == 0 {
		return nil
	}
	return slices.DeleteFunc(slices.Collect(maps.Keys(data)), func(key string) bool { return slices.Contains(r.spec.Transient, key) })
}
