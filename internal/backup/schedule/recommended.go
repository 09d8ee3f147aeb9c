package schedule

import (
	"fmt"
	"time"
)

// Shortfall is how a plan is weaker than the one that "operator setup" creates.
type Shortfall struct {
	Slow     bool     // a change or a token waits longer for its backup
	Short    bool     // it keeps less history
	Settings []string // the API parameters that correct this, as NAME=VALUE
}

// Shortfall compares p with the recommended plan. Its Settings leave alone what is stronger.
func (p Plan) Shortfall() (s Shortfall) {
	if p.Interval > time.Hour {
		s.Slow = true
		s.Settings = append(s.Settings, "interval=1h")
	}
	if p.OnChange == 0 || p.OnChange > 10*time.Second {
		s.Slow = true
		s.Settings = append(s.Settings, "on_change=10s")
	}

	has, want := p.Thinning, DefaultThinning()
	for _, rule := range []struct {
		isLower bool
		setting string
	}{
		{has.Recent < want.Recent, fmt.Sprintf("retain_recent=%.0fh", want.Recent.Hours())},
		{has.Hourly < want.Hourly, fmt.Sprint("retain_hourly=", want.Hourly)},
		{has.Daily < want.Daily, fmt.Sprint("retain_daily=", want.Daily)},
		{has.Weekly < want.Weekly, fmt.Sprint("retain_weekly=", want.Weekly)},
	} {
		if rule.isLower {
			s.Short = true
			s.Settings = append(s.Settings, rule.setting)
		}
	}
	return s
}
