// Package doctor decides whether a cluster is safe. The active node collects Facts, and Evaluate turns them into the one Report
// that the API, the CLI, the web UI and the metrics show.
//
// A question is OK only if it has no finding, so every fact that is missing must yield an Unknown finding.
package doctor

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"
)

// Status is the severity of a finding, or the highest severity in a check or report.
type Status string

const (
	OK       Status = "ok"
	Warning  Status = "warning"
	Unknown  Status = "unknown" // ranks above Warning, because it may hide anything
	Critical Status = "critical"
	// Development is the status of a development server's report, which has no checks.
	Development Status = "development"
	// Trial is the status of a report in trial mode, which has no checks either.
	Trial Status = "trial"
)

// Rank orders the severities from 0 to 3. It is the value of the metric doctor.status.
func (s Status) Rank() int { return slices.Index([]Status{OK, Warning, Unknown, Critical}, s) }

// Report is the response of sys/doctor.
type Report struct {
	Status    Status    `json:"status" help:"The worst status of all checks. It is development on a development server, and trial in trial mode."`
	Summary   string    `json:"summary"`
	CheckedAt time.Time `json:"checked_at"`
	Checks    []Check   `json:"checks"`
}

// Check answers one question.
type Check struct {
	ID       string    `json:"id" help:"nodes, power, backup, access, audit or resources."`
	Question string    `json:"question"`
	Status   Status    `json:"status" help:"From best to worst: ok, warning, unknown or critical."`
	Summary  string    `json:"summary,omitempty" help:"What was confirmed. Set only if the status is ok."`
	Findings []Finding `json:"findings"`
}

// Finding is a problem, or something that could not be checked.
type Finding struct {
	Code     string `json:"code" help:"Stable name of the kind of finding, such as node_sealed."`
	Severity Status `json:"severity" help:"warning, unknown or critical."`
	Message  string `json:"message"`
	Fix      string `json:"fix" help:"Shell commands, one per line. Replace each <PLACEHOLDER>."`
}

// The IDs of the checks.
const (
	Nodes     = "nodes"
	Power     = "power"
	Backup    = "backup"
	Access    = "access"
	Audit     = "audit"
	Resources = "resources"
)

func newReport(now time.Time) Report {
	return Report{CheckedAt: now.UTC(), Checks: []Check{
		{ID: Nodes, Question: "Can I lose a node?"},
		{ID: Power, Question: "Will it come back after a power cut?"},
		{ID: Backup, Question: "Can I lose every disk?"},
		{ID: Access, Question: "Can I get back in?"},
		{ID: Audit, Question: "Is access recorded?"},
		{ID: Resources, Question: "Is anything stuck or running out?"},
	}}
}

// Check returns the check with that ID, or nil.
func (r Report) Check(id string) *Check {
	if i := slices.IndexFunc(r.Checks, func(c Check) bool { return c.ID == id }); i >= 0 {
		return &r.Checks[i]
	}
	return nil
}

// add records a finding. The message may quote an error, so it is reduced to one line with one final period.
func (c *Check) add(severity Status, code, fix, format string, args ...any) {
	message := strings.Join(strings.Fields(fmt.Sprintf(format, args...)), " ")
	c.Findings = append(c.Findings, Finding{code, severity, strings.TrimRight(message, ".") + ".", fix})
}

// summarize derives every status and the verdict from the findings.
func (r Report) summarize() Report {
	counts := map[Status]int{}
	for i := range r.Checks {
		c := &r.Checks[i]
		if len(c.Findings) == 0 {
			c.Status, c.Findings = OK, []Finding{}
			continue
		}
		slices.SortStableFunc(c.Findings, func(a, b Finding) int { return b.Severity.Rank() - a.Severity.Rank() })
		c.Status, c.Summary = c.Findings[0].Severity, ""
		for _, f := range c.Findings {
			counts[f.Severity]++
		}
	}
	nouns := map[Status]string{Critical: "critical problem", Unknown: "incomplete check", Warning: "warning"}
	var parts []string
	for _, s := range []Status{Critical, Unknown, Warning} {
		if counts[s] > 0 {
			r.Status, parts = cmp.Or(r.Status, s), append(parts, plural(counts[s], nouns[s]))
		}
	}
	if r.Summary = "The cluster needs attention: " + strings.Join(parts, ", ") + "."; parts == nil {
		r.Status, r.Summary = OK, "No problems found."
	}
	return r
}

func plural(n int, noun string) string {
	if n == 1 {
		return "1 " + noun
	}
	return fmt.Sprintf("%d %ss", n, noun)
}
