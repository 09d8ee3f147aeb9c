package compare

import (
	"context"
	"slices"

	"github.com/strongroom/strongroom/internal/cluster/member"
	"github.com/strongroom/strongroom/internal/storage/raftstore"
)

// NeedsOldBackups reports whether the members hold different data, or one has saved data that the owner has not dealt with.
// An old snapshot may then be the last correct one. It asks the members, so it can take a second.
func NeedsOldBackups(ctx context.Context, m *member.Member) bool {
	v := m.Store.Verdict()
	isForked := m.Store.IsHistoryDisputed() || m.Store.HasForkedFollower()
	if v.Mismatch() || isForked || m.Store.HasSavedData() {
		return true
	}
	return len(findSavers(v.Savers, m.OtherMembers(), fetchReports(ctx, m))) > 0
}

// findSavers returns the sorted IDs of the members with saved data. One without a report is listed only if it is in previous.
func findSavers(previous []string, servers []raftstore.Server, reports map[string]*member.DataState) (ids []string) {
	for _, s := range servers {
		hasSaved := slices.Contains(previous, s.ID)
		if report := reports[s.ID]; report != nil {
			hasSaved = report.Saved
		}
		if hasSaved {
			ids = append(ids, s.ID)
		}
	}

	slices.Sort(ids)
	return ids
}
