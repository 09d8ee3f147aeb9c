// Package doctor decides whether a cluster is safe. The active node collects Facts, and Evaluate turns them into the one Report
// that the API, the CLI, the web UI and the metrics show.
//
// A question is OK only if it has no finding, so every fact that is missing must yield an Unknown finding.
package doctor

import (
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
	// Accepted is the status of a check that has only accepted warnings.
	Accepted Status = "accepted"
	// Development is the status of a development server's report, which has no checks.
	Development Status = "development"
	// Trial is the status of a report in trial mode, which has no checks either.
	Trial Status = "trial"
)

// Rank orders the severities from 0 to 3. It is the value of the metric doctor.status.
func (s Status) Rank() int {
	if s == Accepted {
		return OK.Rank()
	}
	return slices.Index([]Status{OK, Warning, Unknown, Critical}, s)
}

func worse(a, b Status) Status {
	if b.Rank() > a.Rank() {
		return b
	}
	return a
}

// Report is the response of sys/doctor.
type Report struct {
	Status    Status    `json:"status" help:"The worst status of all checks, where accepted counts as ok. It is development on a development server, and trial in trial mode."`
	Summary   string    `json:"summary"`
	Restore   string    `json:"restore,omitempty" help:"For a week after a restore or rollback, a sentence with the age of its snapshot."`
	CheckedAt time.Time `json:"checked_at"`
	Checks    []Check   `json:"checks"`
}

// Check answers one question.
type Check struct {
	ID       string    `json:"id" help:"nodes, power, backup, access, audit or resources."`
	Question string    `json:"question"`
	Status   Status    `json:"status" help:"From best to worst: ok, accepted, warning, unknown or critical."`
	Summary  string    `json:"summary,omitempty" help:"What was confirmed. Set only if the status is ok."`
	Findings []Finding `json:"findings"`
	Accepted []Finding `json:"accepted,omitempty" help:"Warnings that the configuration accepts."`
	Causes   []string  `json:"causes,omitempty" help:"Codes of other checks' findings that affect this status."`
}

// Finding is a problem, or something that could not be checked.
type Finding struct {
	Code     string `json:"code" help:"Stable name of the kind of finding, such as node_sealed."`
	Severity Status `json:"severity" help:"warning, unknown or critical."`
	Message  string `json:"message"`
	Fix      string `json:"fix" help:"Shell commands, one per line. Replace each <PLACEHOLDER>."`

	cause string // the code of the finding that explains this one, or ""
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
	c.Findings = append(c.Findings, Finding{Code: code, Severity: severity, Message: strings.TrimRight(message, ".") + ".", Fix: defuseComments(fix)})
}

// addEffect records a finding that another check explains with the code cause.
// While the report has that cause, the finding only affects the status of c.
func (c *Check) addEffect(cause string, severity Status, code, fix, format string, args ...any) {
	c.add(severity, code, fix, format, args...)
	c.Findings[len(c.Findings)-1].cause = cause
}

// summarize derives every status and the verdict from the findings.
func (r Report) summarize() Report {
	reported := map[string]bool{}
	for _, c := range r.Checks {
		for _, f := range c.Findings {
			if f.cause == "" {
				reported[f.Code] = true
			}
		}
	}

	r.Status = OK
	for i := range r.Checks {
		r.Checks[i].summarize(reported)
		r.Status = worse(r.Status, r.Checks[i].Status)
	}

	r.Summary = r.verdict()
	return r
}

// summarize sets the status, and drops the findings whose cause is reported.
func (c *Check) summarize(reported map[string]bool) {
	c.Status = OK
	if len(c.Accepted) > 0 {
		c.Status = Accepted
	}

	own := []Finding{}
	for _, f := range c.Findings {
		c.Status = worse(c.Status, f.Severity)
		if !reported[f.cause] {
			own = append(own, f)
		} else if !slices.Contains(c.Causes, f.cause) {
			c.Causes = append(c.Causes, f.cause)
		}
	}
	slices.SortStableFunc(own, func(a, b Finding) int { return b.Severity.Rank() - a.Severity.Rank() })
	c.Findings = own

	if c.Status != OK {
		c.Summary = ""
	}
}

func (r Report) verdict() string {
	if r.Status == OK {
		return "No problems found."
	}

	findingCounts := map[Status]int{}
	checkCounts := map[Status]int{}
	for _, c := range r.Checks {
		checkCounts[c.Status]++
		for _, f := range c.Findings {
			findingCounts[f.Severity]++
		}
	}
	if findingCounts[r.Status] == 0 { // a warning has left other checks unknown
		findingCounts[r.Status] = checkCounts[r.Status]
	}

	nouns := map[Status]string{Critical: "critical problem", Unknown: "incomplete check", Warning: "warning"}
	var parts []string
	for _, s := range []Status{Critical, Unknown, Warning} {
		if findingCounts[s] > 0 {
			parts = append(parts, plural(findingCounts[s], nouns[s]))
		}
	}
	return "The cluster needs attention: " + strings.Join(parts, ", ") + "."
}

func plural(n int, noun string) string {
	if n == 1 {
		return "1 " + noun
	}
	return fmt.Sprintf("%d %ss", n, noun)
}
