package doctor

import (
	"time"

	"github.com/strongroom/strongroom/internal/base/timing"
	"github.com/strongroom/strongroom/internal/observe/health"
)

// MaxSkew is the difference between two nodes' clocks that causes a warning.
const MaxSkew = 2 * time.Second

const setClock = health.ClockCommand + "  # on every machine whose date is wrong\n" +
	"# Without a time server: sudo date --utc --set='<YYYY-MM-DD HH:MM>'"

// checkClocks reports only the most certain evidence, because the rest follows from it.
func (f Facts) checkClocks(c *Check) {
	var wrong, skewed []Member
	var largest time.Duration
	for _, m := range f.Members {
		if m.ClockFault != nil {
			wrong = append(wrong, m)
		}
		if m.Skew >= MaxSkew {
			skewed = append(skewed, m)
			largest = max(largest, m.Skew)
		}
	}

	if wrong != nil {
		message := wrong[0].ClockFault.Message
		if len(wrong) > 1 {
			message += " The clock is also wrong on " + nameNodes(wrong[1:])
		}
		c.add(Critical, "clock_wrong", setClock, "%s", message)
		return
	}

	if jump := health.DescribeClockJump(f.ClockOffset, f.Now); jump != "" {
		c.add(Warning, "clock_wrong", setClock, "%s If that time is right, this warning ends within a day", jump)
	}
	if skewed != nil { // one finding, because every standby differs if the active node's clock is wrong
		c.add(Warning, "clock_skew", health.ClockCommand+"  # on every machine",
			"The clocks of the active node %s and of %s differ by up to %s", f.active().ID, nameNodes(skewed), timing.Describe(largest))
	}
}
