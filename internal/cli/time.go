package cli

import (
	"errors"
	"fmt"
	"regexp"
	"strconv"
	"strings"
	"time"
)

// ParseAt parses the value of -at. A time without a zone gets the zone of now, and sets zoneAssumed.
func ParseAt(text string, now time.Time) (at time.Time, zoneAssumed bool, err error) {
	text = strings.ToUpper(strings.Join(strings.Fields(text), " "))
	if age, ok := parseAgo(text); ok {
		return now.Add(-age), false, nil
	}

	pattern := regexp.MustCompile(`^(\d{4}-\d\d-\d\d|TODAY|YESTERDAY)?[T ]?` + // the day
		`(\d\d?:\d\d(?::\d\d(?:[.,]\d+)?)?)? ?` + // the time of day
		`(?:(Z|UTC|GMT)|([+-]\d\d(?::?\d\d)?)(?: [A-Z]+)?)?$`) // UTC, or an offset, after which Go prints the zone's name
	var day, clock, utc, offset string
	if parts := pattern.FindStringSubmatch(text); parts != nil {
		day, clock = parts[1], parts[2]
		utc, offset = parts[3], parts[4]
	}
	validWithoutClock := day != "" && offset == ""
	if clock == "" && !validWithoutClock {
		return at, false, errors.New(`write a time such as 2026-03-01T14:30:00Z, "2026-03-01 14:30 +01:00", "yesterday 14:30" or "2h ago"`)
	}

	zone := now.Location()
	if utc != "" {
		zone = time.UTC
	} else if offset != "" {
		padded := strings.ReplaceAll(offset, ":", "") + "00" // the minutes are optional
		parsed, err := time.Parse("-0700", padded[:5])
		if err != nil {
			return at, false, fmt.Errorf("%s is not a time zone offset", offset)
		}
		_, seconds := parsed.Zone()
		zone = time.FixedZone("", seconds)
	}

	switch day {
	case "", "TODAY":
		day = now.In(zone).Format(time.DateOnly)
	case "YESTERDAY":
		day = now.In(zone).AddDate(0, 0, -1).Format(time.DateOnly)
	}
	switch strings.Count(clock, ":") {
	case 0:
		clock = "00:00:00"
	case 1:
		clock += ":00"
	}

	at, err = time.ParseInLocation(time.DateTime, day+" "+clock, zone)
	if err != nil {
		return at, false, errors.New("the date or time is out of range")
	}
	return at, utc == "" && offset == "", nil
}

// parseAgo parses ages such as "2H", "-1H30M" and "90 MINUTES AGO".
func parseAgo(text string) (age time.Duration, ok bool) {
	units := map[string]time.Duration{
		"S": time.Second, "SEC": time.Second, "SECOND": time.Second,
		"M": time.Minute, "MIN": time.Minute, "MINUTE": time.Minute,
		"H": time.Hour, "HR": time.Hour, "HOUR": time.Hour,
		"D": 24 * time.Hour, "DAY": 24 * time.Hour,
		"W": 7 * 24 * time.Hour, "WEEK": 7 * 24 * time.Hour,
	}
	const longest = 100 * 365 * 24 * time.Hour
	term := regexp.MustCompile(`^(\d+(?:\.\d+)?) ?([A-Z]+) ?`)

	rest := strings.TrimSuffix(strings.TrimPrefix(text, "-"), " AGO")
	if rest == "" {
		return 0, false
	}

	for rest != "" {
		match := term.FindStringSubmatch(rest)
		if match == nil {
			return 0, false
		}

		name := match[2]
		if len(name) > 2 { // "MS" is not minutes
			name = strings.TrimSuffix(name, "S")
		}
		n, _ := strconv.ParseFloat(match[1], 64)
		length := n * float64(units[name])
		if units[name] == 0 || length > float64(longest-age) {
			return 0, false
		}

		age += time.Duration(length)
		rest = rest[len(match[0]):]
	}
	return age, true
}

// FormatTime includes milliseconds, as object names do, so that passing a printed time to -at selects the same snapshot.
func FormatTime(t time.Time) string { return t.UTC().Format("2006-01-02T15:04:05.000Z") }

// FormatAge keeps the two largest units: "45s", "3h12m", "9d4h".
func FormatAge(age time.Duration) string {
	const day = 24 * time.Hour
	switch {
	case age >= day:
		return fmt.Sprintf("%dd%dh", age/day, age%day/time.Hour)
	case age >= time.Hour:
		return humanDuration(age.Truncate(time.Minute))
	}
	return humanDuration(max(0, age).Truncate(time.Second))
}
