package consumers

import (
	"maps"
	"slices"

	"github.com/strongroom/strongroom/api/v1beta1"
	"github.com/strongroom/strongroom/internal/operator/workload"
)

// The server's limits for one resource.
const (
	maxWorkloads = 200
	maxVersions  = 256
)

// Target describes the Secret or ConfigMap that a resource has written.
type Target struct {
	Ref       string // KIND/NAME
	Changes   []v1beta1.DataChange
	Versions  map[string]string // by path, if there are several sources
	HasCopies bool              // in other namespaces, whose workloads this resource's login must not learn of
}

// isSame also compares Changes, although they are not sent: clients expect a report after each change. Either target may be nil.
func (t *Target) isSame(other *Target) bool {
	if t == nil || other == nil {
		return t == other
	}

	hasSameChanges := slices.EqualFunc(t.Changes, other.Changes, func(a, b v1beta1.DataChange) bool { return a.Time.Equal(&b.Time) })
	return hasSameChanges && t.Ref == other.Ref && t.HasCopies == other.HasCopies && maps.Equal(t.Versions, other.Versions)
}

// keepVersions keeps the versions of the last sync that wrote the target, because the status does not have them.
func (e *entry) keepVersions(was *entry) {
	target, former := e.state.Target, was.state.Target
	if target == nil || former == nil {
		return
	}
	if target.Versions == nil && e.state.Reason != v1beta1.ReasonValid {
		target.Versions = former.Versions
	}
}

// ReportWorkloads adds the workloads in index to the reports. Call it before the first Tell, and before index starts.
func (r *Reporter) ReportWorkloads(index *workload.Index) {
	r.workloads = index
	index.OnChange = r.refreshUsage
}

func (r *Reporter) findUsage(resource Resource, target *Target) workload.Usage {
	if r.workloads == nil || target == nil {
		return workload.Usage{}
	}
	return r.workloads.Find(workload.Target{Namespace: resource.Namespace, Ref: target.Ref}, target.Changes)
}

// refreshUsage updates the entries of these targets, or of all if there are none.
func (r *Reporter) refreshUsage(targets []workload.Target) {
	r.mu.Lock()
	defer r.mu.Unlock()

	for _, b := range r.books {
		for resource, was := range b.entries {
			target := was.state.Target
			if target == nil {
				continue
			}
			if len(targets) > 0 && !slices.Contains(targets, workload.Target{Namespace: resource.Namespace, Ref: target.Ref}) {
				continue
			}

			now := *was
			now.usage = r.findUsage(resource, target)
			b.set(resource, was, &now)
		}
	}
}

// addTarget adds the fields about the target to a resource's part of a report.
func (e *entry) addTarget(fields map[string]any) {
	target := e.state.Target
	if target == nil {
		return
	}

	fields["target"] = target.Ref
	if n := len(target.Versions); n > 0 && n <= maxVersions {
		fields["versions"] = target.Versions
	}
	if n := len(e.usage.Workloads); n > 0 {
		fields["workloads"] = e.usage.Workloads[:min(n, maxWorkloads)]
	}

	switch {
	case !e.usage.IsKnown:
		fields["incomplete"] = "unavailable"
	case len(e.usage.Workloads) > maxWorkloads:
		fields["incomplete"] = "truncated"
	case target.HasCopies:
		fields["incomplete"] = "copies"
	}
}
