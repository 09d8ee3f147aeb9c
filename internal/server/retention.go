package server

import (
	"slices"
	"time"

	"github.com/strongroom/strongroom/internal/observe/audit"
	"github.com/strongroom/strongroom/internal/settings"
)

const recommendedMinRetention = 7 * 24 * time.Hour

func (c *Config) setMinRetention(f settings.Field) error {
	if f.Value == "" { // an unset template variable must not turn the protection off
		return f.Errorf("must be a duration such as 7d, or 0 for no minimum")
	}

	c.SnapshotMinRetention = new(time.Duration)
	if err := settings.Duration(c.SnapshotMinRetention)(f); err != nil {
		return err
	}

	if d := *c.SnapshotMinRetention; d != 0 && d < time.Hour { // a bare 7 is seconds, and would protect nothing
		return f.Errorf("must be at least 1h, or 0 for no minimum, but is %v: add a unit, as in \"7d\"", d)
	}
	return nil
}

// minRetention returns snapshot_min_retention, or its default.
//
// The chart's recommended=true does not write the setting, and is recognized by its blocks.
func (c *Config) minRetention() time.Duration {
	if c.SnapshotMinRetention != nil {
		return *c.SnapshotMinRetention
	}

	hasChartsDevice := slices.ContainsFunc(c.Audit.Devices, func(d audit.Spec) bool { return d.Path == "recommended" })
	if hasChartsDevice && c.Restore != nil {
		return recommendedMinRetention
	}
	return 0
}
