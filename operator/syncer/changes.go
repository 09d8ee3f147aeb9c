package syncer

import (
	"cmp"
	"context"
	"maps"
	"slices"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/strongroom/strongroom/api/v1beta1"
	"github.com/strongroom/strongroom/operator/consumers"
	"github.com/strongroom/strongroom/operator/target"
)

const (
	maxDataChanges  = 5
	changeMACLength = 16
)

// recordDataChange updates status.dataChanges. It runs before recordContent, because it compares content with the former status.
func (r *syncRun) recordDataChange(ctx context.Context, content *Content, step target.Step) {
	status := r.resource.SyncStatus()
	if r.Consumers == nil {
		status.DataChanges = nil // changes would go unrecorded until reports are turned on again
		return
	}

	changes := slices.Clone(status.DataChanges)
	change := v1beta1.DataChange{MAC: r.dataMAC(content)}
	if len(content.Versions) <= 1 {
		change.Version = content.Version
	}
	if status.SourcePath != content.Path {
		for i := range changes {
			changes[i].Version = "" // of another secret
		}
	}

	if last := len(changes) - 1; last >= 0 && !r.hasNewData(content, step, changes[last].MAC, change.MAC) {
		changes[last].Version = change.Version
		changes[last].MAC = cmp.Or(change.MAC, changes[last].MAC) // its key may be new
		status.DataChanges = changes
		return
	}

	change.Time = metav1.NewTime(r.dataWrittenAt(ctx))
	changes = append(changes, change)
	status.DataChanges = changes[max(0, len(changes)-maxDataChanges):]
}

// dataMAC returns "" if the sync has no data to compare. Transient keys are left out, because they restart nothing.
func (r *syncRun) dataMAC(content *Content) string {
	if r.spec.NoMAC || content.Data == nil {
		return ""
	}

	data := maps.Clone(content.Data)
	maps.DeleteFunc(data, func(key string, _ []byte) bool { return slices.Contains(r.spec.Transient, key) })
	return r.known.key.MAC(data)[:changeMACLength]
}

// hasNewData does not rely on step alone, because an operator may have written the target and exited before the status.
func (r *syncRun) hasNewData(content *Content, step target.Step, formerMAC, mac string) bool {
	if content.Data == nil {
		return false
	}
	if formerMAC != "" && mac != "" && !r.known.keyIsNew {
		return mac != formerMAC
	}
	return step != target.Keep || content.Version != r.resource.SyncStatus().SecretVersion
}

// dataWrittenAt returns a time at which the target already had its data. It is by the API server's clock, as a pod's creation is.
// If that is unknown it uses the operator's, because a failed sync would have new credentials issued.
func (r *syncRun) dataWrittenAt(ctx context.Context) time.Time {
	if !r.outcome.created.IsZero() {
		return r.outcome.created
	}

	// The API server updates a manager's time whenever that manager changes a field.
	var times []time.Time
	if live, _ := r.Targets.Get(ctx, r.spec.Want); live != nil {
		for _, manager := range live.ManagedFields {
			if manager.Time != nil {
				times = append(times, manager.Time.Time)
			}
		}
	}

	if len(times) == 0 {
		return time.Now().Truncate(time.Second)
	}
	return slices.MaxFunc(times, time.Time.Compare)
}

// reportToServer passes the result of the sync to the consumer reporter.
func (r *syncRun) reportToServer() {
	status := r.resource.SyncStatus()
	state := consumers.StateOf(status)
	if status.TargetResourceVersion != "" {
		state.Target = &consumers.Target{
			Ref:       r.spec.Want.Ref(),
			Changes:   status.DataChanges,
			Versions:  r.outcome.versions,
			HasCopies: len(copiedTo(r.resource)) > 0,
		}
	}

	resource := consumers.Resource{Kind: r.Name, Namespace: r.request.Namespace, Name: r.request.Name}
	r.Consumers.Tell(resource, r.outcome.use, state)
}
