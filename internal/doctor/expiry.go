package doctor

import (
	"fmt"
	"time"

	"github.com/strongroom/strongroom/internal/base/timing"
	"github.com/strongroom/strongroom/internal/observe/health"
)

// SecretExpiry counts the root namespace's KV secrets by their expires_at.
// It has no names, because all readers share one report, and may not be allowed to list the secrets.
type SecretExpiry struct {
	Expired  int
	Expiring int // within Notice
	Invalid  int // not a date
	Notice   time.Duration
	Age      time.Duration // of the scan
}

const moveExpiryDate = `vault kv stale -unread-days=0  # lists them
# Replace each value, and then set its next date. A new version does not move the date
vault kv metadata patch -expires-at=<DATE> <PATH>
# To clear a date, pass -expires-at= -remove-custom-metadata=expires_at`

// checkSecretExpiry has two codes, so that an owner who accepts old dates still hears of new ones.
func (f Facts) checkSecretExpiry(c *Check) {
	e := f.SecretExpiry
	if e == nil {
		c.add(Unknown, "not_checked", rerun+"  # if that does not help, the log has the cause:\n"+f.commands().logs(f.active()),
			"The scan for expiring secrets has failed, or is still running")
		return
	}

	if e.Expired > 0 {
		c.addEffect(f.clockCause(), Warning, "secret_expired", moveExpiryDate,
			"The expires_at of %s in the root namespace has passed", plural(e.Expired, "KV secret"))
	}
	if e.Invalid > 0 {
		c.add(Warning, "secret_expired", moveExpiryDate,
			"The expires_at of %s in the root namespace is not a valid date, and may have passed", plural(e.Invalid, "KV secret"))
	}
	if e.Expiring > 0 {
		c.addEffect(f.clockCause(), Warning, "secret_expiring", moveExpiryDate,
			"The expires_at of %s in the root namespace is within %s", plural(e.Expiring, "KV secret"), timing.Describe(e.Notice))
	}

	c.Summary += fmt.Sprintf(" As of %s ago, no KV secret in the root namespace has an expires_at within %s.",
		timing.Describe(e.Age), timing.Describe(e.Notice))
}

// clockCause returns "clock_wrong" if the active node's date is in doubt, and otherwise "". Its verdicts on dates are then in doubt too.
func (f Facts) clockCause() string {
	hasJumped := health.DescribeClockJump(f.ClockOffset, f.Now) != ""
	if hasJumped || f.active().ClockFault != nil {
		return "clock_wrong"
	}
	return ""
}
