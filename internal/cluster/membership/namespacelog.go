package membership

import "time"

// maxReportAge allows for one missed poll by autopilot, which polls every two seconds.
const maxReportAge = 5 * time.Second

// AllowsNamespaceLog reports whether this active node may store the namespace tree as a log, which earlier releases cannot read.
// A member that is stopping or unreachable prevents it too, because it may restart with an earlier release.
func (m *Membership) AllowsNamespaceLog() bool {
	suspended := m.logSuspendedAt.Load()
	for _, s := range m.Roster.node.Member().OtherMembers() {
		report, _ := m.Roster.reports.get(s.ID)
		if !report.NamespaceLog || report.Leaving {
			return false
		}

		predatesSuspension := suspended != nil && report.receivedAt.Before(*suspended)
		if time.Since(report.receivedAt) > maxReportAge || predatesSuspension {
			return false
		}
	}
	return !m.Departure.leaving.Load()
}

// SuspendNamespaceLog disallows the log until all members have reported again. A stopping member can exit before the next poll.
func (m *Membership) SuspendNamespaceLog() { m.logSuspendedAt.Store(new(time.Now())) }
