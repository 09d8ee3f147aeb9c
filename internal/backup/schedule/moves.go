package schedule

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/strongroom/strongroom/internal/backup/changes"
	"github.com/strongroom/strongroom/internal/backup/offsite"
	"github.com/strongroom/strongroom/internal/base/timing"
	"github.com/strongroom/strongroom/internal/storage"
	"github.com/strongroom/strongroom/internal/storage/bucket"
)

const (
	// markFor is how long the cluster tries to mark a location that it has left. Then it forgets the location and its credentials.
	markFor = 7 * 24 * time.Hour
	// longestMarkRetry bounds the backoff. Providers count failed requests too.
	longestMarkRetry = time.Hour
)

// move is a location that no plan uses any more, and the one that has replaced it.
type move struct{ from, to storedLocation }

func loadPlans(ctx context.Context, tx *storage.Tx) (map[string]Plan, error) {
	names, err := Names(ctx, tx)
	if err != nil {
		return nil, err
	}

	plans := map[string]Plan{}
	for _, name := range names {
		plans[name], _, err = LoadPlan(ctx, tx, name)
		if err != nil {
			return nil, err
		}
	}
	return plans, nil
}

// inUse returns the locations that a plan still names, and where it has stored its latest snapshot.
func (all locations) inUse(plans map[string]Plan) (used locations) {
	for i, l := range all {
		p, exists := plans[l.Schedule]
		isLatest := exists && i == all.lastOf(l.Schedule)
		if isLatest && l.isSamePlace(locationOf(l.Schedule, p)) {
			used = append(used, l)
		}
	}
	return used
}

// moves omits a location until its replacement has a snapshot, because it has the newest backup until then.
func (all locations) moves(plans map[string]Plan) (moves []move) {
	used := all.inUse(plans)
	for _, from := range all {
		if slices.ContainsFunc(used, from.isSamePlace) {
			continue
		}

		i := used.lastOf(from.Schedule)
		if _, exists := plans[from.Schedule]; !exists { // another plan replaces a deleted one, but a directory replaces no bucket
			i = slices.IndexFunc(used, func(l storedLocation) bool { return l.S3 != nil })
			if i < 0 && from.S3 == nil {
				i = len(used) - 1
			}
		}
		if i >= 0 {
			moves = append(moves, move{from, used[i]})
		}
	}
	return moves
}

// MarkMoves leaves a marker in each location that the cluster has left, until ctx is done.
// It runs beside the workers, so that an old bucket that hangs delays no snapshot.
func (s *Scheduler) MarkMoves(ctx context.Context) {
	type inputs struct {
		locationsVersion uint64
		workers          *map[string]*worker // replaced whenever a plan changes
	}
	var last inputs
	var retryAt time.Time
	var backoff time.Duration

	for {
		select {
		case <-ctx.Done():
			return
		case <-timing.NextTick(time.Second):
		}

		version, _ := s.config.Store.Version(ctx, LocationsKey) // markOnce fails too
		now := inputs{version, s.workers.Load()}
		if now == last && time.Now().Before(retryAt) {
			continue
		}
		last = now

		done, err := s.markOnce(ctx)
		if err != nil && ctx.Err() == nil {
			s.config.Logger.Error("cannot update the list of backup locations; trying again", "error", err)
		}

		if done {
			backoff = 0
			retryAt = time.Now().Add(longestMarkRetry) // for the expiry
		} else {
			backoff = timing.NextBackoff(backoff, firstRetry, longestMarkRetry)
			retryAt = time.Now().Add(backoff)
		}
	}
}

// markOnce reports whether every move has its marker. It returns only storage errors.
func (s *Scheduler) markOnce(ctx context.Context) (done bool, err error) {
	var moves []move
	err = updateLocations(ctx, s.config.Store, func(tx *storage.Tx, all locations) (locations, error) {
		plans, err := loadPlans(ctx, tx)
		if err != nil {
			return nil, err
		}
		all, err = all.withUnrecorded(ctx, tx, plans)
		if err != nil {
			return nil, err
		}

		all = all.tidy(plans, time.Now().UTC())
		moves = all.moves(plans)
		return all, nil
	})
	if err != nil {
		return false, err
	}

	done = true
	for _, m := range moves {
		failure := s.mark(ctx, m)
		if ctx.Err() != nil {
			return false, ctx.Err()
		}
		if err := s.recordMark(ctx, m.from, failure); err != nil {
			return false, err
		}
		done = done && failure == nil
	}
	return done, nil
}

// withUnrecorded adds the plans whose snapshots are all from before locations were recorded.
func (all locations) withUnrecorded(ctx context.Context, tx *storage.Tx, plans map[string]Plan) (locations, error) {
	for name, p := range plans {
		if all.lastOf(name) >= 0 {
			continue
		}

		st, err := p.loadStatus(ctx, tx, name)
		if err != nil {
			return nil, err
		}
		if st.LastURL != "" {
			all = all.with(name, p, st.LastURL)
		}
	}
	return all, nil
}

// tidy notes when each location was left. It drops those that have expired, and those that another plan still uses.
func (all locations) tidy(plans map[string]Plan, now time.Time) (kept locations) {
	used := all.inUse(plans)
	for i, l := range all {
		if slices.ContainsFunc(used, l.isSameEntry) {
			kept = append(kept, l)
			continue
		}

		_, exists := plans[l.Schedule]
		hasLeft := !exists || i != all.lastOf(l.Schedule)
		if !hasLeft {
			kept = append(kept, l)
			continue
		}

		if l.Left.IsZero() || l.Left.After(now) {
			l.Left = now
		}
		if now.Sub(l.Left) < markFor && !slices.ContainsFunc(used, l.isSamePlace) {
			kept = append(kept, l)
		}
	}
	return kept
}

// mark tries the old credentials, and then the new ones if they are for the same endpoint.
func (s *Scheduler) mark(ctx context.Context, m move) error {
	err := s.markWith(ctx, m)
	isRefused := errors.Is(err, bucket.ErrCredentials) || errors.Is(err, bucket.ErrPermission)
	isSameService := m.from.S3 != nil && m.from.address() == m.to.address()
	if !isRefused || !isSameService {
		return err
	}

	m.from.S3 = new(*m.from.S3)
	m.from.S3.AccessKeyID = m.to.S3.AccessKeyID
	m.from.S3.SecretAccessKey = m.to.S3.SecretAccessKey
	m.from.S3.SessionToken = m.to.S3.SessionToken
	return s.markWith(ctx, m)
}

func (s *Scheduler) markWith(ctx context.Context, m move) error {
	catalog, err := m.from.openCatalog()
	if err != nil {
		return err
	}
	defer catalog.Close()

	newChange := func() (changes.Set, error) { return s.storeMoveChange(ctx, m) }
	marked, err := catalog.Mark(ctx, m.to.First, offsite.Move{Time: m.from.Left, URL: m.to.url(), Endpoint: m.to.address()}, newChange)
	if errors.Is(err, bucket.ErrNoBucket) {
		return nil // a restore from there fails anyway
	}
	if marked {
		s.config.Logger.Info("left a marker in the former backup location", "from", m.from.url(), "to", m.to.url())
	}
	return err
}

// storeMoveChange adds the move's change once, and waits until the new location has it. So a marker never points to older data.
func (s *Scheduler) storeMoveChange(ctx context.Context, m move) (changes.Set, error) {
	store := s.config.Store
	from, err := updateLocation(ctx, store, m.from, func(*storedLocation) {})
	if err != nil {
		return nil, err
	}
	if from.Stored { // another snapshot for each retry would displace older ones
		return from.Changes, nil
	}

	if len(from.Changes) == 0 {
		if err := changes.Add(ctx, s.config.Raw(), nil); err != nil {
			return nil, err
		}
		own, err := changes.Load(ctx, s.config.Raw())
		if err != nil {
			return nil, err
		}

		from.Changes = own.Newest(offsite.MaxReceiptChanges)
		if _, err := updateLocation(ctx, store, from, func(l *storedLocation) { l.Changes = from.Changes }); err != nil {
			return nil, err
		}
		s.recordChange(0)
	}

	if err := s.flushPlan(ctx, m.to.Schedule); err != nil {
		return nil, fmt.Errorf("store a snapshot in the new location first: %w", err)
	}

	// If the plan has moved back meanwhile, the entry is a new one without changes. The marker is then obsolete from the start.
	_, err = updateLocation(ctx, store, from, func(l *storedLocation) { l.Stored = len(l.Changes) > 0 })
	return from.Changes, err
}

// recordMark forgets the location, or stores the first failure to mark it.
func (s *Scheduler) recordMark(ctx context.Context, from storedLocation, failure error) error {
	if failure != nil && from.Error != "" {
		return nil
	}
	if failure != nil {
		s.config.Logger.Warn("cannot leave a marker in the former backup location, so an old recovery kit would restore outdated data",
			"from", from.url(), "error", failure)
	}

	return updateLocations(ctx, s.config.Store, func(_ *storage.Tx, all locations) (locations, error) {
		i := slices.IndexFunc(all, from.isSameEntry)
		if i < 0 || all[i].Left.IsZero() { // the plan has moved back meanwhile
			return all, nil
		}

		if failure == nil {
			return slices.Delete(all, i, i+1), nil
		}
		all[i].Error = failure.Error()
		return all, nil
	})
}

// UnmarkedLocation is a location that the cluster has left, and from which a restore would still take outdated data.
type UnmarkedLocation struct {
	URL, Endpoint string
	Error         string // "" until the first attempt has failed
}

// UnmarkedLocations returns the locations that lack their marker. It sends no request.
func (s *Scheduler) UnmarkedLocations(ctx context.Context) (unmarked []UnmarkedLocation, err error) {
	err = storage.Transact(ctx, s.config.Store, func(tx *storage.Tx) error {
		all, err := loadLocations(ctx, tx)
		if err != nil {
			return err
		}
		plans, err := loadPlans(ctx, tx)
		if err != nil {
			return err
		}

		unmarked = nil
		for _, m := range all.moves(plans) {
			unmarked = append(unmarked, UnmarkedLocation{URL: m.from.url(), Endpoint: m.from.address(), Error: m.from.Error})
		}
		return nil
	})
	return unmarked, err
}

// unmark deletes the markers that stored has made obsolete. One that stays does no harm.
func (a *attempt) unmark(ctx context.Context, stored offsite.Snapshot) {
	if err := a.catalog.Unmark(ctx, a.listing, stored); err != nil {
		a.Logger.Warn("cannot delete the marker of an earlier move", "name", a.name, "error", err)
	}
}
