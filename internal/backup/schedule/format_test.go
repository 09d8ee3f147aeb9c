package schedule

import (
	"testing"
	"time"

	"github.com/strongroom/strongroom/internal/backup/changes"
	"github.com/strongroom/strongroom/internal/backup/offsite"
	"github.com/strongroom/strongroom/internal/storage/storagetest"
)

// TestStored holds the stored forms of schedules to docs/format/vectors/snapshot.txt.
func TestStored(t *testing.T) {
	at := time.Date(2026, 3, 1, 12, 0, 0, 0, time.UTC)
	storagetest.Vectors(t, "../../../docs/format/vectors/snapshot.txt",
		&Plan{Interval: time.Hour, Retain: 7, PathPrefix: "/snapshots", FilePrefix: "daily", LocalMaxSpace: 1 << 30},
		&Status{Start: at, LastStart: at.Add(-time.Hour), LastEnd: at.Add(time.Second - time.Hour), LastURL: "file:///snapshots/daily-1772362800000000000.snap", LastError: "no space left", ConsecutiveErrors: 1},
		&Plan{Interval: time.Hour, Retain: 1, PathPrefix: "vault/", FilePrefix: "vault-snapshot", OnChange: 10 * time.Second, Thinning: DefaultThinning(),
			S3: &S3{Bucket: "backups", Region: "auto", Endpoint: "https://s3.example.com", AccessKeyID: "ID", SecretAccessKey: "KEY"}},
		&Status{Start: at, LastError: "paused", ConsecutiveErrors: 1, Since: at, Due: true, RetryAt: at, Changed: at, PaidUntil: at, LastSize: 4096,
			Bucket: history{Writer: "607c1b40-1b0cb7b8", Paused: true}},
		&writer{ID: "607c1b40-1b0cb7b8", ForkedFrom: "3492dffd-d2ceb523", Uploads: map[string]uint64{"r2": 42}, Obsolete: offsite.Obsolete{Supersedes: map[string]uint64{"3492dffd": 7}}},
		&changes.Set{{Branch: "5d41402abc4b2a76", Index: 7, Time: at}})

	storagetest.Vectors(t, "../../../docs/format/bucket.md",
		&writer{ID: "9f86d081-884c7d65", Uploads: map[string]uint64{"offsite": 42},
			Ledgers: map[string]ledger{"offsite": {{Term: 3, Indexes: [2]uint64{42, 42}, Times: [2]int64{at.UnixMilli(), at.UnixMilli()}}}}})
}
