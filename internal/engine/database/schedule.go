package database

import (
	"strings"
	"time"
	_ "time/tzdata" // the container image has no time zone files

	"github.com/robfig/cron/v3"

	"github.com/strongroom/strongroom/internal/engine"
	"github.com/strongroom/strongroom/internal/engine/rotation"
)

const minWindow = time.Hour

// schedule is when a password is changed: every Period, or by Cron (minute, hour, day
// of the month, month, day of the week; UTC unless it names a zone), then no later than Window after the
// time (0: whenever it succeeds). Durations are in seconds.
type schedule struct {
	Period int64  `json:"period,omitempty"`
	Cron   string `json:"cron,omitempty"`
	Window int64  `json:"window,omitempty"`
}

// parseCron reads a rotation_schedule: five fields, after an optional CRON_TZ=ZONE or TZ=ZONE.
func parseCron(text string) (cron.Schedule, error) {
	zone, fields := "UTC", text
	if rest, ok := strings.CutPrefix(strings.TrimPrefix(text, "CRON_"), "TZ="); ok {
		zone, fields, _ = strings.Cut(rest, " ")
	}
	if _, err := time.LoadLocation(zone); err != nil || zone == "Local" { // Local may differ between nodes
		return nil, engine.Invalidf("rotation_schedule: unknown time zone %q: use a name such as Europe/Berlin", zone)
	}
	if strings.ContainsAny(fields, "=@") {
		return nil, engine.Invalidf("rotation_schedule: expected five fields, such as 0 3 * * SAT")
	}
	s, err := cron.NewParser(cron.Minute | cron.Hour | cron.Dom | cron.Month | cron.Dow).Parse("TZ=" + zone + " " + fields)
	if err != nil {
		return nil, engine.Invalidf("rotation_schedule: expected five fields, such as 0 3 * * SAT: %v", err)
	}
	if s.Next(time.Unix(0, 0)).IsZero() {
		return nil, engine.Invalidf("rotation_schedule: the schedule never matches a date")
	}
	return s, nil
}

// take takes over what d gives, and says what is wrong with it.
func (s *schedule) take(d engine.Data) error {
	period, cron := d.Duration("rotation_period"), d.String("rotation_schedule") // 0 and "" stand for not given
	switch {
	case period != 0 && cron != "":
		return engine.Invalidf("set rotation_period or rotation_schedule, not both")
	case period != 0:
		s.Period, s.Cron, s.Window = int64(period.Seconds()), "", 0
	case cron != "":
		s.Cron, s.Period = cron, 0
	}
	if d.Has("rotation_window") {
		s.Window = int64(d.Duration("rotation_window").Seconds())
	}
	switch {
	case s.Cron != "":
		if _, err := parseCron(s.Cron); err != nil {
			return err
		}
		if s.Window != 0 && s.Window < int64(minWindow.Seconds()) {
			return engine.Invalidf("rotation_window must be at least an hour")
		}
	case s.Window != 0:
		return engine.Invalidf("rotation_window needs a rotation_schedule: set a schedule, or omit the window")
	case s.Period == 0:
		return engine.Invalidf("set either rotation_period (such as 24h) or rotation_schedule")
	case s.Period < int64(rotation.MinPeriod.Seconds()):
		return engine.Invalidf("rotation_period must be 5 seconds or more")
	}
	return nil
}

// next is the first time after t, Unix.
func (s schedule) next(t time.Time) int64 {
	if s.Cron == "" {
		return t.Unix() + s.Period
	}
	c, err := parseCron(s.Cron)
	if err != nil { // it was checked when it was stored
		return t.Add(rotation.MaxBackoff).Unix()
	}
	return c.Next(t.UTC()).Unix()
}
