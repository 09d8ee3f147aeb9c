package syncer

import (
	"context"
	"crypto/sha256"
	"encoding/hex"
	"maps"
	"slices"
	"strings"
	"time"

	corev1 "k8s.io/api/core/v1"

	"github.com/strongroom/strongroom/operator/restart"
)

// restartWorkloads restarts the workloads if the watched keys changed. It updates RestartedMAC last, so that a failed restart is retried.
func (r *syncRun) restartWorkloads(ctx context.Context, content *Content) error {
	status := r.resource.SyncStatus()
	if len(r.spec.Restarts) == 0 || r.spec.NoMAC {
		status.RestartedMAC, status.RestartedVersion, status.RestartingMAC = "", "", ""
		return nil
	}

	data := content.Data
	if data == nil {
		live, err := r.writableTarget(ctx)
		if err != nil || live == nil {
			return err
		}
		data = live.Data
	}
	mark := restart.Mark{MAC: r.watchedKeysDigest(data), Version: content.Version}

	// Watching different keys does not count as a change of data.
	former, _, _ := strings.Cut(status.RestartedMAC, ":")
	if chosen, _, _ := strings.Cut(mark.MAC, ":"); former != chosen || !restart.Due(status, mark, !r.known.drawn) {
		status.RestartedMAC, status.RestartedVersion, status.RestartingMAC = mark.MAC, mark.Version, ""
		return nil
	}

	now := time.Now()
	wait, err := restart.Wait(status, r.spec.Restart, now)
	if err != nil {
		return err
	}
	if !restart.Resumes(status, mark) {
		if wait = r.limits.admitRestart(wait); wait > 0 {
			r.outcome.next, r.outcome.exact = min(r.outcome.next, wait), true
			status.NextSyncTime = nil // a restarted operator must not wait for the source's next change
			return nil
		}
	}

	workloads := r.Workloads
	at, again := restart.Begin(status, mark, now)
	workloads.Again = again
	n, err := workloads.Restart(ctx, r.resource.GetNamespace(), r.spec.Restarts, at)
	if err != nil {
		return err
	}

	status.RestartedMAC, status.RestartedVersion, status.RestartingMAC = mark.MAC, mark.Version, ""
	r.Reporter.Events.Eventf(r.resource, nil, corev1.EventTypeNormal, "RolloutRestartTriggered", "Restart",
		"%s changed: %s", r.spec.Want.Called(), restart.Describe(n))
	return nil
}

// watchedKeysDigest returns "SELECTION:MAC": a hash of restartPolicy.keys, and the MAC of the keys whose change triggers a restart.
func (r *syncRun) watchedKeysDigest(data map[string][]byte) string {
	var keys []string
	if r.spec.Restart != nil {
		keys = r.spec.Restart.Keys
	}
	chosen := strings.Join(slices.Sorted(slices.Values(keys)), "\n")

	if len(keys) == 0 && len(r.spec.Transient) > 0 {
		for _, key := range slices.Sorted(maps.Keys(data)) {
			if !slices.Contains(r.spec.Transient, key) {
				keys = append(keys, key)
			}
		}
	}

	sum := sha256.Sum256([]byte(chosen))
	return hex.EncodeToString(sum[:4]) + ":" + r.known.key.MAC(data, keys...)
}
