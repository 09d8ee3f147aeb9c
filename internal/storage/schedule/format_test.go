package schedule

import (
	"testing"
	"time"

	"github.com/strongroom/strongroom/internal/storage/storagetest"
)

// TestStored holds the stored forms of schedules to docs/format/snapshot.md.
func TestStored(t *testing.T) {
	at := time.Date(2026, 3, 1, 12, 0, 0, 0, time.UTC)
	storagetest.Vectors(t, "../../../docs/format/snapshot.md",
		&Plan{Interval: time.Hour, Retain: 7, PathPrefix: "/snapshots", FilePrefix: "daily", LocalMaxSpace: 1 << 30},
		&Status{Start: at, LastStart: at.Add(-time.Hour), LastEnd: at.Add(time.Second - time.Hour), LastURL: "file:///snapshots/daily-1772362800000000000.snap", LastError: "no space left", ConsecutiveErrors: 1})
}
