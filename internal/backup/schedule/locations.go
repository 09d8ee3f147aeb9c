package schedule

import (
	"context"
	"path"
	"reflect"
	"slices"
	"strings"
	"time"

	"github.com/strongroom/strongroom/internal/backup/changes"
	"github.com/strongroom/strongroom/internal/backup/offsite"
	"github.com/strongroom/strongroom/internal/storage"
	"github.com/strongroom/strongroom/internal/storage/bucket"
)

// LocationsKey lists where this cluster has stored snapshots, oldest first. It outlives a move or deletion of a plan.
// A rollback keeps it, because the snapshot may take a plan back to an earlier location.
const LocationsKey = keyPrefix + "locations"

// storedLocation is a prefix or directory in which a plan has stored snapshots.
type storedLocation struct {
	Schedule   string `json:"schedule"`
	PathPrefix string `json:"path_prefix"`
	// S3 includes the endpoint, region and CA from the environment, which may change. It never has the environment's credentials.
	S3    *S3    `json:"s3,omitempty"`
	First string `json:"first"` // the URL of a snapshot that precedes the installation's later ones there

	Left    time.Time   `json:"left,omitzero"`     // when the plan was deleted, or had a snapshot elsewhere
	Error   string      `json:"error,omitempty"`   // why it has no marker yet
	Changes changes.Set `json:"changes,omitempty"` // for its marker; see offsite.Move
	// Stored means that the new location has Changes.
	Stored bool `json:"stored,omitempty"`
}

// locationOf returns where p stores its snapshots now.
func locationOf(name string, p Plan) storedLocation {
	l := storedLocation{Schedule: name, PathPrefix: p.PathPrefix}
	if p.S3 == nil {
		return l
	}

	c, _ := p.bucketConfig() // the error is about the CA file
	l.S3 = new(*p.S3)
	l.S3.Endpoint = c.Endpoint
	l.S3.Region = c.Region
	l.S3.CACertificate = c.CACert
	return l
}

// bucketConfig ignores the endpoint in today's environment.
func (l storedLocation) bucketConfig() bucket.Config {
	c, _ := Plan{PathPrefix: l.PathPrefix, S3: l.S3}.bucketConfig()
	c.Endpoint = l.S3.Endpoint
	c.Region = l.S3.Region
	return c
}

func (l storedLocation) openCatalog() (*offsite.Catalog, error) {
	if l.S3 == nil {
		return offsite.OpenDirectory(l.PathPrefix), nil
	}
	return offsite.Open(l.bucketConfig())
}

func (l storedLocation) url() string {
	if l.S3 == nil {
		return offsite.FileScheme + l.PathPrefix
	}
	return "s3://" + path.Join(l.S3.Bucket, l.PathPrefix)
}

// address is "" for a directory.
func (l storedLocation) address() string {
	if l.S3 == nil {
		return ""
	}
	return l.bucketConfig().Address()
}

func (l storedLocation) isSamePlace(other storedLocation) bool {
	return l.url() == other.url() && strings.EqualFold(l.address(), other.address())
}

func (l storedLocation) isSameEntry(other storedLocation) bool {
	return l.Schedule == other.Schedule && l.isSamePlace(other)
}

type locations []storedLocation

func loadLocations(ctx context.Context, tx *storage.Tx) (all locations, err error) {
	_, err = storage.GetJSON(ctx, tx, LocationsKey, &all)
	return all, err
}

// updateLocations writes the list only if change alters it, or it came from a restore.
func updateLocations(ctx context.Context, store storage.Store, change func(*storage.Tx, locations) (locations, error)) error {
	return storage.Transact(ctx, store, func(tx *storage.Tx) error {
		stored, err := loadLocations(ctx, tx)
		if err != nil {
			return err
		}
		restored, err := isRestored(ctx, tx, LocationsKey)
		if err != nil {
			return err
		}
		if restored {
			plans, err := loadPlans(ctx, tx)
			if err != nil {
				return err
			}
			stored = stored.withoutReplicated(plans)
		}

		all, err := change(tx, slices.Clone(stored))
		if err != nil {
			return err
		}
		if !restored && reflect.DeepEqual(all, stored) {
			return nil
		}

		tx.MarkRoutine()
		return storage.PutJSON(tx, LocationsKey, all)
	})
}

// withoutReplicated drops the locations for which a restored cluster's environment has another endpoint. It has not moved:
// it was restored from a replica, and the original may still run.
func (all locations) withoutReplicated(plans map[string]Plan) (kept locations) {
	for i, l := range all {
		p, exists := plans[l.Schedule]
		now := locationOf(l.Schedule, p)
		usesEnvironment := exists && p.S3 != nil && p.S3.Endpoint == ""
		isReplicated := usesEnvironment && i == all.lastOf(l.Schedule) && l.url() == now.url() && !l.isSamePlace(now)
		if !isReplicated {
			kept = append(kept, l)
		}
	}
	return kept
}

// lastOf returns the index of the named plan's latest location, or -1.
func (all locations) lastOf(name string) int {
	for i, l := range slices.Backward(all) {
		if l.Schedule == name {
			return i
		}
	}
	return -1
}

// with returns the list after the named plan has stored the snapshot at url.
func (all locations) with(name string, p Plan, url string) locations {
	l := locationOf(name, p)
	l.First = url

	if i := all.lastOf(name); i >= 0 && all[i].isSamePlace(l) {
		if offsite.Continues(url, all[i].First) {
			l.First = all[i].First
		}
		all[i] = l
		return all
	}
	return append(slices.DeleteFunc(all, l.isSameEntry), l)
}

// recordLocation records that the plan has stored the snapshot at url.
func (w *worker) recordLocation(ctx context.Context, url string) error {
	return updateLocations(ctx, w.Store, func(_ *storage.Tx, all locations) (locations, error) {
		i := all.lastOf(w.name)
		hasMoved := i >= 0 && !all[i].isSamePlace(locationOf(w.name, w.plan))
		if hasMoved && w.plan.OnChange > 0 {
			w.backlog.add() // this snapshot does not know of the move yet
		}
		return all.with(w.name, w.plan, url), nil
	})
}

// updateLocation changes the entry of l, if it still exists, and returns it.
func updateLocation(ctx context.Context, store storage.Store, l storedLocation, change func(*storedLocation)) (storedLocation, error) {
	err := updateLocations(ctx, store, func(_ *storage.Tx, all locations) (locations, error) {
		if i := slices.IndexFunc(all, l.isSameEntry); i >= 0 {
			change(&all[i])
			l = all[i]
		}
		return all, nil
	})
	return l, err
}
