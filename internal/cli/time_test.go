package cli

import (
	"testing"
	"time"
)

func TestParseAt(t *testing.T) {
	now := time.Date(2026, 3, 10, 0, 30, 0, 0, time.FixedZone("CET", 3600))
	for text, want := range map[string]string{
		"2026-03-01T14:30:00Z":          "2026-03-01T14:30:00Z",
		"2026-03-01t14:30:00.25z":       "2026-03-01T14:30:00.25Z",
		"2026-03-01T14:30:00-05:00":     "2026-03-01T19:30:00Z",
		"2026-03-01 14:30 +0530":        "2026-03-01T09:00:00Z",
		"2026-03-01 14:30:00+02":        "2026-03-01T12:30:00Z",
		"2026-03-01 14:30:00 +0100 CET": "2026-03-01T13:30:00Z",
		" 2026-03-01  14:30 utc":        "2026-03-01T14:30:00Z",
		"22:15 UTC":                     "2026-03-09T22:15:00Z",
		"2026-03-01 14:30":              "2026-03-01T13:30:00Z assumed",
		"2026-03-01T9:05:07":            "2026-03-01T08:05:07Z assumed",
		"2026-03-01":                    "2026-02-28T23:00:00Z assumed",
		"0:15":                          "2026-03-09T23:15:00Z assumed",
		"today 00:15":                   "2026-03-09T23:15:00Z assumed",
		"Yesterday 14:30":               "2026-03-09T13:30:00Z assumed",
		"2h":                            "2026-03-09T21:30:00Z",
		"-1h30m":                        "2026-03-09T22:00:00Z",
		"1.5h ago":                      "2026-03-09T22:00:00Z",
		"90 minutes ago":                "2026-03-09T22:00:00Z",
		"1 day 2 hours ago":             "2026-03-08T21:30:00Z",
		"1w":                            "2026-03-02T23:30:00Z",
	} {
		at, assumed, err := ParseAt(text, now)
		got := at.UTC().Format(time.RFC3339Nano)
		if assumed {
			got += " assumed"
		}
		if err != nil || got != want {
			t.Errorf("%q is %s, want %s: %v", text, got, want, err)
		}
	}
	for _, text := range []string{"", "-", "ago", "5", "UTC", "01/02/2026", "2026-02-30", "24:30", "2026-03-01 14:30 EST", "2026-03-01 2:30 PM", "2026-03-01-05",
		"14:30 +99", "5ms", "1 month ago", "in 2h", "999999999999d"} {
		if at, _, err := ParseAt(text, now); err == nil {
			t.Errorf("%q is taken for %s", text, at)
		}
	}
}

func FuzzParseAt(f *testing.F) {
	f.Add("2026-03-01 14:30:00.5 +01:00")
	f.Add("1 day 2.5h ago")
	f.Fuzz(func(t *testing.T, text string) {
		_, _, _ = ParseAt(text, time.Unix(1_700_000_000, 0))
		if age, ok := parseAgo(text); ok && age < 0 {
			t.Errorf("%q is %s ago", text, age)
		}
	})
}

func TestFormatAge(t *testing.T) {
	for age, want := range map[time.Duration]string{-time.Minute: "0s", 95500 * time.Millisecond: "1m35s", 3*time.Hour + 721*time.Second: "3h12m", 220 * time.Hour: "9d4h"} {
		if got := FormatAge(age); got != want {
			t.Errorf("%s is %s, want %s", age, got, want)
		}
	}
}
