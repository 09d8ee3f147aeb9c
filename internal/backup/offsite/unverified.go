package offsite

import "slices"

// checkUnverified compares the chosen snapshot with those that have no receipt. It returns the URL of one that may be newer, or "".
//
// It fails only if a legacy file is newer by both time and index.
// Anything else may be an interrupted upload or a stray object, which must not block an automatic restore.
func checkUnverified(chosen Snapshot, unverified []Snapshot, q Query) (string, error) {
	newer := filter(unverified, func(s Snapshot) bool { return isLive(s) && q.mayMatch(s) && mayBeNewer(s, chosen) })
	if len(newer) == 0 {
		return "", nil
	}

	// Files with foreign names can be from several installations, so their indexes do not order them.
	slices.SortStableFunc(newer, func(a, b Snapshot) int { return b.Created.Compare(a.Created) })
	i := slices.IndexFunc(newer, func(s Snapshot) bool {
		return isLegacy(s) && s.ClusterID == chosen.ClusterID && s.Index > chosen.Index && s.Created.After(chosen.Created)
	})
	if i >= 0 {
		return "", refusalError(ErrAmbiguous, "an earlier release wrote a newer snapshot, which has no upload receipt; "+
			"specify the snapshot to use: %s (newer) or %s", newer[i].URL, chosen.URL)
	}
	return newer[0].URL, nil
}

// mayMatch is like matches, but an unknown cluster ID matches any.
func (q Query) mayMatch(s Snapshot) bool {
	if s.ClusterID == "" {
		q.ClusterID = ""
	}
	return q.matches(s)
}

// mayBeNewer reports whether s may have data that chosen lacks. Clocks can be wrong, and indexes repeat after a restore or a revert.
// So either sign is enough.
func mayBeNewer(s, chosen Snapshot) bool {
	switch {
	case s.Created.After(chosen.Created):
		return true
	case s.Installation() == chosen.Installation():
		return s.Index > chosen.Index
	case !s.storedAt.IsZero(): // a bucket's clock orders different installations
		return s.storedAt.After(chosen.storedAt)
	case s.ClusterID != chosen.ClusterID:
		return false
	case s.hasForeignName():
		return s.Index > chosen.Index
	default: // another installation in a directory, which has no clock of its own
		return s.Index > chosen.Receipt.Supersedes[s.Installation()]
	}
}
