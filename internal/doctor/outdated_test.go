package doctor

import (
	"strings"
	"testing"
	"time"
)

func TestRestoredSnapshotsAge(t *testing.T) {
	const day = 24 * time.Hour
	for _, c := range []struct {
		ago, age       time.Duration
		codes, summary string
	}{
		{time.Hour, 10 * time.Second, "", "10 seconds old"},
		{time.Hour, 40 * day, "warning restored_old_snapshot", "40 days old"},
		{2 * day, 40 * day, "", "40 days old"},
		{time.Hour, -day, "", "unknown"},
		{8 * day, 40 * day, "", ""},
		{-400 * day, 400 * day, "", ""},
	} {
		f := healthy(3)
		f.LastRestore = Restore{Taken: f.Now.Add(-c.ago - c.age), Restored: f.Now.Add(-c.ago)}

		r := Evaluate(f)
		line := r.Restore
		if codes(r) != c.codes || !strings.Contains(line, c.summary) || (line == "") != (c.summary == "") {
			t.Errorf("%+v: got %q, %q", c, codes(r), line)
		}
	}
}
