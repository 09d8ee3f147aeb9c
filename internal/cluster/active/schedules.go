package active

import (
	"context"
	"slices"
	"time"

	"github.com/strongroom/strongroom/internal/backup/schedule"
	"github.com/strongroom/strongroom/internal/observe/metrics"
	"github.com/strongroom/strongroom/internal/storage"
)

func newScheduler(c Config) *schedule.Scheduler {
	return schedule.New(schedule.Config{
		Host:          c.Host,
		Store:         c.Store,
		Source:        c.Node,
		Logger:        c.Logger.Named("snapshot"),
		MinRetention:  c.MinRetention,
		DoubtfulSince: c.doubtfulSince,
		Observe: func(name, storageType string, took time.Duration, failed bool) {
			labels := scheduleLabels(name, storageType)
			if failed {
				c.Metrics.Counter("autosnapshots.save.errors", labels...).Add(1)
			} else {
				c.Metrics.Summary("autosnapshots.save.duration", labels...).Observe(took)
			}
		},
	})
}

// FlushBackups takes a snapshot for every schedule that has pending changes; see schedule.Scheduler.Flush.
func (s *Session) FlushBackups(ctx context.Context) error {
	if s.trial {
		return nil
	}
	return s.schedules.Flush(ctx)
}

// PendingBackups returns the schedules that have pending changes.
func (s *Session) PendingBackups(ctx context.Context) ([]string, error) {
	if s.trial {
		return nil, nil
	}

	names, err := schedule.Names(ctx, storage.Begin(s.store))
	return slices.DeleteFunc(names, func(name string) bool { return !s.schedules.HasPending(name) }), err
}

func scheduleLabels(name, storageType string) []metrics.Label {
	return []metrics.Label{{Name: "name", Value: name}, {Name: "storage_type", Value: storageType}}
}

// emitSchedules emits the gauges of scheduled snapshots. If the schedules cannot be read it emits none, and the scheduler logs why.
func (s *Session) emitSchedules(ctx context.Context, emit metrics.Emit) {
	if s.trial {
		return
	}

	reports, _ := s.schedules.Reports(ctx)
	for _, r := range reports {
		labels := scheduleLabels(r.Name, r.Plan.StorageType())
		emit("autosnapshots.last_success_age_seconds", r.Age.Truncate(time.Second).Seconds(), labels...)
		emit("autosnapshots.interval_seconds", r.Plan.Interval.Seconds(), labels...)
		emit("autosnapshots.behind_seconds", r.Behind.Seconds(), labels...)
		emit("autosnapshots.consecutive_errors", float64(r.ConsecutiveErrors), labels...)
		if !r.LastEnd.IsZero() { // Vault Enterprise's names
			emit("autosnapshots.last.success.time", float64(r.LastEnd.Unix()), labels...)
			emit("autosnapshots.snapshot.size", float64(r.LastSize), labels...)
		}
	}
}
