package offsite

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/strongroom/strongroom/internal/storage/bucket"
)

// Query narrows a selection. The zero value selects the newest snapshot.
type Query struct {
	At        time.Time // the last snapshot created at or before this time
	ClusterID string
}

func (q Query) matchesCluster(s Snapshot) bool {
	return q.ClusterID == "" || strings.EqualFold(s.ClusterID, q.ClusterID)
}

func (q Query) matches(s Snapshot) bool {
	isTooLate := !q.At.IsZero() && s.Created.After(q.At)
	return q.matchesCluster(s) && !isTooLate
}

// Select returns the snapshot to restore, with its receipt. It never guesses, and never skips a damaged snapshot:
// see [ErrEmpty], [ErrNoMatch], [ErrMoved], [ErrAmbiguous] and [ErrDamaged].
// If the catalog's prefix names one snapshot, Select returns that one, with or without a receipt.
func (c *Catalog) Select(ctx context.Context, q Query) (Snapshot, error) {
	if c.exact {
		return c.selectExact(ctx, c.prefix, q)
	}

	l, err := c.ListFor(ctx, q)
	if err != nil {
		return Snapshot{}, err
	}
	s, err := l.chooseUnlessMoved(ctx, c, q)
	isForbiddenVersion := s.Deleted() && errors.Is(err, bucket.ErrPermission)
	if !isForbiddenVersion {
		return s, err
	}

	// The credentials may list versions, but not read them.
	l.Snapshots = filter(l.Snapshots, isLive)
	if !slices.ContainsFunc(l.Snapshots, q.matches) {
		return Snapshot{}, refusalError(ErrNoMatch, "the snapshot %s is behind a delete marker, and the access key may not read it; "+
			"grant s3:GetObjectVersion, or remove the delete markers", s.URL)
	}

	live, err := l.chooseUnlessMoved(ctx, c, q)
	live.Skipped = s.URL
	return live, err
}

// choose selects from l, a listing of c. If the receipt is unreadable, it returns the snapshot with the error.
func (l Listing) choose(ctx context.Context, c *Catalog, q Query) (Snapshot, error) {
	all := l.withReceipts()
	if len(all) == 0 {
		return Snapshot{}, c.explainNone(ctx, l)
	}

	foreign := c.describeForeign(ctx, l.Foreign)
	candidates, err := ofOneCluster(c.URL(), all, filter(foreign, isLegacy), q)
	if err != nil {
		return Snapshot{}, err
	}
	if !q.At.IsZero() {
		candidates = withoutBackdated(candidates)
	}
	s, err := c.newestOfCluster(ctx, candidates, all)
	if err != nil {
		return Snapshot{}, err
	}

	s.Previous = fallbackURL(s, filter(l.Snapshots, q.matches))
	s.Skipped = skippedURL(s, filter(all, q.matches))
	if slices.ContainsFunc(l.Lost, func(lost Snapshot) bool { return lost.Key == s.Key }) {
		return Snapshot{}, damagedError(s, "its upload receipt (a .json file) exists, but the snapshot itself is missing")
	}

	if s.Receipt == nil {
		s.Receipt, err = c.Receipt(ctx, s)
	}
	if errors.Is(err, bucket.ErrNotFound) {
		return s, damagedError(s, "its upload receipt (a .json file) has just been deleted")
	}
	if err != nil {
		return s, err
	}

	s.Newer, err = checkUnverified(s, slices.Concat(l.Unverified, foreign), q)
	if err != nil {
		return Snapshot{}, err
	}
	return s, nil
}

// withoutBackdated drops the snapshots from a clock that was behind, because they may be from after the requested time.
func withoutBackdated(candidates []Snapshot) []Snapshot {
	return filter(candidates, func(s Snapshot) bool {
		return !slices.ContainsFunc(candidates, func(other Snapshot) bool {
			precedes := other.Installation() == s.Installation() && other.Index < s.Index
			return precedes && other.Created.Sub(s.Created) > maxClockSkew
		})
	})
}

// ofOneCluster returns the snapshots that match q. It fails if they and the legacy files span several clusters.
// It ignores a cluster whose snapshots are all deleted, unless no other matches.
func ofOneCluster(url string, all, legacy []Snapshot, q Query) ([]Snapshot, error) {
	known := slices.Concat(all, filter(legacy, func(s Snapshot) bool { return s.ClusterID != "" }))
	hasLive := map[string]bool{}
	for _, s := range filter(known, isLive) {
		hasLive[s.ClusterID] = true
	}

	matching := prefer(filter(known, q.matches), func(s Snapshot) bool { return hasLive[s.ClusterID] })
	switch {
	case len(matching) == 0:
		return nil, refusalError(ErrNoMatch, "no snapshot in %s matches the requested time or cluster ID; "+
			"that location has snapshots of these clusters: %s", url, describeClusters(known))
	case slices.ContainsFunc(matching, func(s Snapshot) bool { return s.ClusterID != matching[0].ClusterID }):
		return nil, refusalError(ErrAmbiguous, "%s has snapshots of several clusters: %s; "+
			"choose one with -cluster-id (cluster_id in a restore block), or name a snapshot",
			url, describeClusters(matching))
	case matching[0].hasForeignName(): // legacy files come last
		return nil, refusalError(ErrNoMatch, "only files of an earlier release match, and they have no upload receipt; "+
			"specify one by name, such as %q", matching[0].URL)
	}
	return filter(matching, func(s Snapshot) bool { return !s.hasForeignName() }), nil
}

// skippedURL returns the URL of the newest deleted snapshot that is from another cluster, or is later and from another installation.
func skippedURL(chosen Snapshot, matching []Snapshot) string {
	for _, s := range matching {
		if !s.Deleted() {
			continue
		}

		isLaterCopy := s.Installation() != chosen.Installation() && s.Created.After(chosen.Created)
		if s.ClusterID != chosen.ClusterID || isLaterCopy {
			return s.URL
		}
	}
	return ""
}

// newestOfCluster returns the newest of one cluster's candidates, unless several installations contend.
// all includes the snapshots after the query's time, which show which installation continued. Both are sorted newest first.
func (c *Catalog) newestOfCluster(ctx context.Context, candidates, all []Snapshot) (Snapshot, error) {
	matching := groupByInstallation(candidates)
	ofMatchingInstallations := filter(all, func(s Snapshot) bool {
		return s.ClusterID == candidates[0].ClusterID && matching[s.Installation()] != nil
	})
	contenders, err := c.contenders(ctx, ofMatchingInstallations)
	if err != nil {
		return Snapshot{}, err
	}

	var choices []Snapshot
	for _, s := range contenders {
		// The query's time or a delete marker may select another snapshot of that installation.
		newest := matching[s.Installation()][0]
		isCandidate := slices.ContainsFunc(candidates, func(other Snapshot) bool { return other.Key == s.Key })
		isSurpassed := newest.Deleted() && newest.Index > s.Index
		if !isCandidate || isSurpassed {
			s = newest
		}
		choices = append(choices, s)
	}

	if len(choices) > 1 {
		return Snapshot{}, newCopiesError(c.URL(), choices)
	}
	return choices[0], nil
}

func (c *Catalog) selectExact(ctx context.Context, key string, q Query) (Snapshot, error) {
	s, err := c.find(ctx, key)
	if err != nil {
		return s, err
	}

	cannotCheckTime := !q.At.IsZero() && s.Created.IsZero()
	if !q.matches(s) || cannotCheckTime {
		return Snapshot{}, refusalError(ErrNoMatch, "the name of the snapshot %s does not match the requested time or cluster ID; "+
			"omit the time and cluster ID when you name a snapshot", s.URL)
	}
	return s, nil
}

// fallbackURL returns the URL of a fallback for s, preferably from the same installation.
func fallbackURL(s Snapshot, valid []Snapshot) string {
	others := filter(valid, func(other Snapshot) bool { return other.Key != s.Key })
	if len(others) == 0 {
		return ""
	}

	for _, other := range others {
		if other.Installation() == s.Installation() {
			return other.URL
		}
	}
	return others[0].URL
}

// explainNone returns the error for a listing without receipts.
func (c *Catalog) explainNone(ctx context.Context, l Listing) error {
	// The newest file may have a foreign name.
	unverified := slices.Concat(l.Unverified[:min(1, len(l.Unverified))], c.describeForeign(ctx, l.Foreign))
	slices.SortFunc(unverified, func(a, b Snapshot) int { return cmp.Or(b.Created.Compare(a.Created), cmp.Compare(b.Key, a.Key)) })
	if len(unverified) > 0 {
		return refusalError(ErrNoMatch, "no snapshot in %s has an upload receipt, so the snapshots there may be incomplete; "+
			"to use one anyway, specify it by name, such as %q", c.URL(), unverified[0].URL)
	}

	if l.hasSubdirectories {
		below, err := c.deeperPrefixes(ctx)
		if err != nil {
			return err
		}
		if len(below) > 0 {
			return refusalError(ErrNoMatch, "%s does not directly contain snapshots; use a prefix that does: %s",
				c.URL(), strings.Trim(fmt.Sprintf("%q", below), "[]"))
		}
	}
	return refusalError(ErrEmpty, "%s has no snapshots; check the bucket and the prefix", c.URL())
}

// describeClusters summarizes the first five clusters of snapshots, which are sorted newest first.
func describeClusters(snapshots []Snapshot) string {
	var parts []string
	for len(snapshots) > 0 && len(parts) < 5 {
		id := snapshots[0].ClusterID
		own := filter(snapshots, func(s Snapshot) bool { return s.ClusterID == id })
		parts = append(parts, fmt.Sprintf("%s (%d taken between %s and %s)",
			id, len(own), own[len(own)-1].Created.Format(time.RFC3339), own[0].Created.Format(time.RFC3339)))
		snapshots = filter(snapshots, func(s Snapshot) bool { return s.ClusterID != id })
	}

	if len(snapshots) > 0 {
		parts = append(parts, "and more")
	}
	return strings.Join(parts, ", ")
}
