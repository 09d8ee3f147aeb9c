package node

import (
	"context"
	"fmt"
	"slices"
	"sync/atomic"
	"time"

	"github.com/strongroom/strongroom/internal/base/timing"
	"github.com/strongroom/strongroom/internal/cluster/member"
	"github.com/strongroom/strongroom/internal/cluster/wait"
	"github.com/strongroom/strongroom/internal/core/clock"
	"github.com/strongroom/strongroom/internal/observe/health"
)

const (
	// maxSkew is how far two clocks that agree may differ. Two leaders may each be that far from a third node.
	maxSkew = clock.Tolerance / 2
	// clockCheckInterval applies while this node's clock runs steadily, and agrees with the others.
	clockCheckInterval = time.Minute
	// clockCheckLimit is how long a request waits for a comparison.
	clockCheckLimit = 3 * time.Second
)

// clockMonitor compares this node's clock with those of the other voters (ADR 48).
type clockMonitor struct {
	node *Node
	wake chan struct{}
	last atomic.Pointer[clockCheck] // nil until a quorum has responded

	agreedAt time.Time // of the last check in which a majority agreed; only run uses it
}

// clockCheck is the result of one comparison.
type clockCheck struct {
	at     time.Time
	agrees bool          // with a majority
	ahead  time.Duration // of a majority that agrees on another time; 0 if there is none

	// isOutvoted means that the node must not be active. It would expire valid tokens, or report that it has revoked one that
	// only looks expired. A clock that has not jumped since a majority agreed may be the right one, so that node only hands over.
	isOutvoted bool
}

// current returns nil if the clock has not been compared since its last jump.
func (c *clockMonitor) current() *clockCheck {
	last := c.last.Load()
	if last == nil || clock.Jump(last.at, time.Now()) != 0 {
		return nil
	}
	return last
}

func (c *clockMonitor) checkSoon() {
	select {
	case c.wake <- struct{}{}:
	default:
	}
}

func (c *clockMonitor) run(ctx context.Context) {
	for timing.SleepOrWake(ctx, timing.UntilTick(faultCheckInterval), c.wake) {
		last := c.current()
		isSettled := last != nil && last.agrees && time.Since(last.at) < clockCheckInterval
		if m := c.node.Member(); m != nil && !isSettled {
			c.check(ctx, m)
		}
	}
}

func (c *clockMonitor) check(ctx context.Context, m *member.Member) {
	began := time.Now()
	offsets, voters := m.FetchClockOffsets(ctx, maxSkew)
	if 2*len(offsets) <= voters {
		return
	}

	isImpossible := func(offset time.Duration) bool { return began.Add(offset).Before(c.node.config.Session.EarliestTime) }
	offsets = slices.DeleteFunc(offsets, isImpossible)

	if hasMajority(0, offsets, voters) {
		c.agreedAt = began
		c.last.Store(&clockCheck{at: began, agrees: true})
		return
	}

	hasAgreed := !c.agreedAt.IsZero()
	jump := clock.Jump(c.agreedAt, began)
	hasJumped := hasAgreed && jump.Abs() > clock.Tolerance
	if hasJumped && voters > 1 { // its earlier time decides between this clock and one other
		offsets = append(offsets, -jump)
	}

	ahead := aheadOfMajority(offsets, voters)
	mayBeRight := hasAgreed && !hasJumped
	c.last.Store(&clockCheck{at: began, ahead: ahead, isOutvoted: ahead != 0 && !mayBeRight})
	if ahead != 0 {
		c.node.Changed()
	}
}

// hasMajority reports whether most voters' clocks are near offset. All offsets are distances from this node's clock.
func hasMajority(offset time.Duration, offsets []time.Duration, voters int) bool {
	agreeing := 0
	for _, other := range offsets {
		if (other - offset).Abs() <= maxSkew {
			agreeing++
		}
	}
	return 2*agreeing > voters
}

// aheadOfMajority returns how far this node's clock is ahead of a majority that agrees on another time, or 0 if there is none.
func aheadOfMajority(offsets []time.Duration, voters int) time.Duration {
	for _, offset := range offsets {
		if offset.Abs() > maxSkew && hasMajority(offset, offsets, voters) {
			return -offset
		}
	}
	return 0
}

// IsClockOutvoted reports whether this node's clock keeps it from being active.
func (n *Node) IsClockOutvoted() bool {
	last := n.clock.last.Load()
	return last != nil && last.isOutvoted
}

// ClockFault returns nil unless this node's clock shows a date before its release, or differs from most voters' clocks.
func (n *Node) ClockFault() *health.Fault {
	now := time.Now()
	last := n.clock.current()

	var reason string
	switch {
	case now.Before(n.config.Session.EarliestTime):
		reason = "before this release was built"
	case last == nil || last.ahead == 0:
		return nil
	case last.ahead > 0:
		reason = health.DescribeSpan(last.ahead) + " ahead of the other nodes"
	default:
		reason = health.DescribeSpan(last.ahead) + " behind the other nodes"
	}

	message := fmt.Sprintf("On node %s, the clock shows %s, which is %s. %s",
		n.config.NodeID, now.UTC().Format(health.ClockLayout), reason, health.ClockCure)
	return &health.Fault{Kind: health.ClockWrong, NodeID: n.config.NodeID, Message: message}
}

// isClockChecked reports whether a quorum has seen this node's clock since its last jump, and has not outvoted it.
func (n *Node) isClockChecked() bool {
	if last := n.clock.current(); last != nil {
		return !last.isOutvoted
	}

	n.clock.checkSoon()
	m := n.Member()
	return m != nil && len(m.OtherMembers()) == 0
}

// AwaitClockCheck holds a request on the active node just after a jump of its clock, until the voters have compared it.
func (n *Node) AwaitClockCheck(ctx context.Context) {
	isDecided := func() (bool, error) { return n.Session() == nil || n.isClockChecked(), nil }
	if decided, _ := isDecided(); !decided {
		_ = wait.Until(ctx, clockCheckLimit, isDecided) // without a quorum, the request fails anyway
	}
}

// HasMajorityTime reports whether this node's clock agrees with most voters' clocks.
func (n *Node) HasMajorityTime() bool {
	last := n.clock.current()
	if last == nil {
		n.clock.checkSoon()
	}
	return last != nil && last.agrees
}
