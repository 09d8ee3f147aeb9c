package sys

import (
	"testing"
	"time"

	"github.com/strongroom/strongroom/internal/backup/schedule"
)

func TestScheduleStatusOverdue(t *testing.T) {
	taken := schedule.Status{LastStart: time.Unix(1, 0), LastEnd: time.Unix(2, 0)}
	for name, c := range map[string]struct {
		age, onChange time.Duration
		want          bool
	}{
		"the next snapshot is due":        {age: 61 * time.Minute},
		"an interval was missed":          {age: 121 * time.Minute, want: true},
		"a change waits for a cost limit": {age: 5 * time.Minute, onChange: time.Second},
		"a change waits too long":         {age: 30 * time.Minute, onChange: time.Second, want: true},
	} {
		r := schedule.Report{Plan: schedule.Plan{Interval: time.Hour, OnChange: c.onChange}, Status: taken, Age: c.age, Behind: c.age}
		if got := newPlanStatus(r).Overdue; got != c.want || (r.Problem() != "") != c.want {
			t.Errorf("%s: overdue is %t, and the summary's problem is %q", name, got, r.Problem())
		}
	}
}
