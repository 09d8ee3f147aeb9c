package syncer

import (
	"slices"
	"time"

	"k8s.io/apimachinery/pkg/types"

	"github.com/strongroom/strongroom/api/v1beta1"
	"github.com/strongroom/strongroom/internal/client/throttle"
	"github.com/strongroom/strongroom/internal/operator/condition"
)

// Every issuance and workload restart passes through this file. The limits are kept in memory, so they apply even if the API server drops
// or refuses a status.

// revision is the throttling key. It includes the generation, so that a corrected spec applies at once.
type revision struct {
	uid        types.UID
	generation int64
}

// syncLimits throttles one sync of one resource.
type syncLimits struct {
	issues, restarts *throttle.Group[revision]
	revision         revision
	issueDelay       time.Duration // remaining delay of a throttled issuance, or 0
}

func newSyncLimits(m *memory, resource Object) syncLimits {
	return syncLimits{issues: m.issues, restarts: m.restarts, revision: revision{resource.GetUID(), resource.GetGeneration()}}
}

// issue implements Held.Issue. A failed request is not counted, because package pace delays its retry.
func (l *syncLimits) issue(request func() error) error {
	l.issueDelay = l.issues.Delay(l.revision)
	if l.issueDelay > 0 {
		return condition.Problemf(v1beta1.ReasonThrottled,
			"the request for new credentials is postponed, because the previous ones needed replacing seconds after they were issued. "+
				"Check the credentials' TTL, compare the operator's clock with the server's, "+
				"and check whether something else edits the Secret")
	}

	if err := request(); err != nil {
		return err
	}
	l.issues.Record(l.revision)
	return nil
}

// hidesCause reports whether this run was throttled because earlier runs could not use their credentials. The stored status has that
// cause, which is more useful than Throttled.
func (l *syncLimits) hidesCause(stored Object) bool {
	status := stored.SyncStatus()
	causes := []string{v1beta1.ReasonTemplateError, v1beta1.ReasonTargetRefused, v1beta1.ReasonInvalidSpec, v1beta1.ReasonNotFound}
	throttled := l.issueDelay > 0
	syncRequested := status.LastSyncRequest != stored.GetAnnotations()[v1beta1.SyncNowAnnotation]
	return throttled && slices.Contains(causes, status.Status.Status) && !syncRequested
}

// admitRestart returns how long a restart must wait, at least policy. If it returns 0, it counts the restart.
func (l *syncLimits) admitRestart(policy time.Duration) time.Duration {
	wait := max(policy, l.restarts.Delay(l.revision))
	if wait == 0 {
		l.restarts.Record(l.revision)
	}
	return wait
}
