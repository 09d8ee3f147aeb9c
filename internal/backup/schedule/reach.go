package schedule

import (
	"context"
	"slices"
	"time"
)

// Reach describes this cluster's snapshots in a plan's bucket or directory, including those from before a restore.
type Reach struct {
	Snapshots int       `json:"snapshots"`
	Oldest    time.Time `json:"oldest"`
}

// reach derives the Reach from the attempt's listing. It omits what is about to be pruned, so that the status needs
// no second commit. It is zero if the listing has failed.
func (a *attempt) reach(ctx context.Context) Reach {
	if len(a.listing.Snapshots) == 0 {
		return Reach{}
	}

	gone := map[string]bool{}
	for _, s := range a.expired(ctx, routine) {
		gone[s.URL] = true
	}
	for _, s := range a.listing.Snapshots {
		if s.Deleted() {
			gone[s.URL] = true
		}
	}

	remaining := slices.DeleteFunc(a.describe(), func(s Snapshot) bool { return gone[s.URL] || s.ClusterID != a.writer.ClusterID })
	inOrder, _ := splitByDate(remaining) // a wrong date must not lengthen the history
	if len(inOrder) == 0 {
		return Reach{}
	}
	return Reach{Snapshots: len(remaining), Oldest: inOrder[len(inOrder)-1].Created}
}
