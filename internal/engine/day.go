package engine

import "time"

const secondsPerDay = 24 * 60 * 60

// Day is a date in UTC, as days since 1970-01-01. Zero means none.
type Day int32

// DayOf returns the day of t.
func DayOf(t time.Time) Day { return Day(t.Unix() / secondsPerDay) }

// String formats the day as 2006-01-02.
func (d Day) String() string { return time.Unix(int64(d)*secondsPerDay, 0).UTC().Format(time.DateOnly) }

// MarshalText implements encoding.TextMarshaler.
func (d Day) MarshalText() ([]byte, error) { return []byte(d.String()), nil }

// UnmarshalText implements encoding.TextUnmarshaler.
func (d *Day) UnmarshalText(text []byte) error {
	t, err := time.Parse(time.DateOnly, string(text))
	if err != nil {
		return err
	}
	*d = DayOf(t)
	return nil
}
