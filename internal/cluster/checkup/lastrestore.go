package checkup

import (
	"context"
	"time"

	"github.com/strongroom/strongroom/internal/backup/schedule"
	"github.com/strongroom/strongroom/internal/cluster/member"
	"github.com/strongroom/strongroom/internal/doctor"
)

func loadLastRestore(ctx context.Context, m *member.Member) (doctor.Restore, error) {
	last, err := schedule.LoadLastRestore(ctx, m.Store)
	return doctor.Restore(last), err
}

// trialReport checks nothing, but shows the snapshot's age: a trial is how owners test a recovery kit.
func (c *Collector) trialReport(ctx context.Context) doctor.Report {
	report := doctor.ForTrial(time.Now())
	m := c.Node.Member()
	if m == nil {
		return report
	}

	last, _ := loadLastRestore(ctx, m) // zero after an error
	return report.WithRestore(last)
}
