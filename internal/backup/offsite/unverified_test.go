package offsite

import (
	"errors"
	"strings"
	"testing"
	"time"
)

func TestCheckUnverified(t *testing.T) {
	at := func(hour int) time.Time { return time.Date(2026, 3, 1, hour, 0, 0, 0, time.UTC) }
	upload := func(writer string, hour int, index uint64) Snapshot {
		return Snapshot{ClusterID: "c", WriterID: writer, Created: at(hour), Index: index}
	}
	file := func(key string, hour int, index uint64) Snapshot {
		return Snapshot{Key: key, ClusterID: "c", Created: at(hour), Index: index}
	}
	stored := func(s Snapshot, hour int) Snapshot {
		s.storedAt = at(hour)
		return s
	}
	const legacy = "p-20260301T000000.000Z.snap"

	chosen := stored(upload("own-1", 5, 50), 5)
	chosen.Receipt = &Receipt{Obsolete: byIndex("parent", 70)}

	for _, test := range []struct {
		name  string
		other Snapshot
		query Query
		want  string
	}{
		{"interrupted upload", upload("own-1", 6, 60), Query{}, "named"},
		{"upload with a late clock", upload("own-2", 4, 60), Query{}, "named"},
		{"upload from a reverted volume", upload("own-1", 6, 40), Query{}, "named"},
		{"interrupted deletion", upload("own-1", 4, 40), Query{}, "ignored"},
		{"upload after -at", upload("own-1", 6, 60), Query{At: at(5)}, "ignored"},
		{"removed upload", Snapshot{Created: at(6), version: "1"}, Query{}, "ignored"},

		{"superseded installation", upload("parent", 4, 70), Query{}, "ignored"},
		{"unknown installation", upload("other", 4, 1), Query{}, "named"},
		{"installation that stored earlier", stored(upload("other", 4, 90), 4), Query{}, "ignored"},
		{"installation that stored later", stored(upload("other", 4, 1), 6), Query{}, "named"},

		{"later cluster", Snapshot{ClusterID: "d", Created: at(6)}, Query{}, "named"},
		{"earlier cluster", Snapshot{ClusterID: "d", Created: at(4), Index: 90}, Query{}, "ignored"},
		{"excluded cluster", Snapshot{ClusterID: "d", Created: at(6)}, Query{ClusterID: "c"}, "ignored"},

		{"file from before the upgrade", file(legacy, 4, 40), Query{}, "ignored"},
		{"file from after a rollback", file(legacy, 6, 60), Query{}, "refused"},
		{"file after -at", file(legacy, 6, 60), Query{At: at(5)}, "ignored"},
		{"file with only a higher index", file(legacy, 4, 60), Query{}, "named"},
		{"file with only a later time", file(legacy, 6, 40), Query{}, "named"},
		{"unreadable file", Snapshot{Key: legacy, Created: at(6)}, Query{ClusterID: "c"}, "named"},
		{"file from snapshot save", file("backup.snap", 6, 60), Query{}, "named"},
	} {
		test.other.URL = "the-other-url"
		url, err := checkUnverified(chosen, []Snapshot{test.other}, test.query)

		got := "ignored"
		switch {
		case errors.Is(err, ErrAmbiguous) && strings.Contains(err.Error(), test.other.URL):
			got = "refused"
		case err != nil:
			got = err.Error()
		case url == test.other.URL:
			got = "named"
		}
		if got != test.want {
			t.Errorf("%s: %s, want %s", test.name, got, test.want)
		}
	}
}
