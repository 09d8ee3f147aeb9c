package doctor

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/strongroom/strongroom/internal/base/timing"
)

// Retention describes the history that a schedule keeps.
type Retention struct {
	Snapshots int           // of this cluster, at the schedule's last attempt; 0 if that is unknown
	Oldest    time.Time     // of those
	Minimum   time.Duration // from the active node's configuration
}

// Shortfall is how a schedule is weaker than the one that "operator setup" creates.
type Shortfall struct {
	Slow     bool     // a change or a token waits longer for its backup
	Short    bool     // it keeps less history
	Settings []string // the API parameters that correct this, as NAME=VALUE
}

// describe returns sentences with a leading space, or "".
func (r Retention) describe(now time.Time) (text string) {
	if r.Snapshots > 0 {
		text = fmt.Sprintf(" The history reaches back %s, with %s.", timing.Describe(now.Sub(r.Oldest)), plural(r.Snapshots, "snapshot"))
	}
	if r.Minimum > 0 {
		text += fmt.Sprintf(" No token can lower the retention below %s.", timing.Describe(r.Minimum))
	}
	return text
}

// isRecommended reports whether s is the schedule of "operator setup", or has taken its place.
func (f Facts) isRecommended(s Schedule) bool {
	hasName := func(s Schedule) bool { return s.Name == "recommended" }
	if slices.ContainsFunc(f.Schedules, hasName) {
		return hasName(s)
	}

	// Among several replacements, one that is strong enough will do.
	isStrong := func(s Schedule) bool {
		return s.Bucket != "" && s.RestoreBlock == nil && len(s.Shortfall.Settings) == 0
	}
	return f.Recommended != "" && s.RestoreBlock == nil && !slices.ContainsFunc(f.Schedules, isStrong)
}

func (f Facts) checkWeakened(c *Check, s Schedule) {
	isWeakened := s.Bucket != "" && len(s.Shortfall.Settings) > 0
	if !isWeakened || !f.isRecommended(s) {
		return
	}

	var effects []string
	if s.Shortfall.Slow {
		effects = append(effects, "backs up later")
	}
	if s.Shortfall.Short {
		effects = append(effects, "keeps less history")
	}
	c.add(Warning, "backup_weakened", "vault write "+s.path("config")+" "+strings.Join(s.Shortfall.Settings, " "),
		"The schedule %q %s than recommended. If you did not change it, find out in the audit log who did",
		s.Name, strings.Join(effects, " and "))
}
