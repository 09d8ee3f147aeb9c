package admin

import (
	"fmt"
	"slices"
	"strings"

	"github.com/strongroom/strongroom/internal/accessreport"
	"github.com/strongroom/strongroom/internal/cli"
)

// reportLines is a report on access.
type reportLines struct{ cli.Lines }

// addHolder appends a blank line, the holder's name, and its subjects.
func (l *reportLines) addHolder(h accessreport.Holder, style reportStyle) {
	l.Add("")
	l.Add("%s", style.title(h))
	l.addField("for", strings.Join(h.Subjects, ", "))
	l.addField("via", strings.Join(h.Via, ", "))
	l.addField("entity", style.format(h.Entity))
}

func (l *reportLines) addField(name, value string) {
	if value != "" {
		l.Add("  %-6s  %s", name, value)
	}
}

func (l *reportLines) addRules(rules []accessreport.Rule) {
	for _, r := range rules {
		l.addField("rule", r.String())
	}
}

// withOmissions returns the text, followed by the limits of the report.
func (l reportLines) withOmissions(omissions []string) string {
	if len(omissions) > 0 {
		l.Lines = append(l.Lines, "", "Limits of this report:")
	}
	for _, text := range omissions {
		l.Add("  - %s", text)
	}
	return l.String()
}

// withinLimits returns the ending for a "nothing found" sentence.
func withinLimits(omissions []string) string {
	if len(omissions) > 0 {
		return ", within the limits below."
	}
	return "."
}

func whoText(report accessreport.Who, style reportStyle) string {
	var l reportLines
	switch {
	case report.Open:
		l.Add("%s needs no policy. Even so, policy rules grant %s to the following:", style.format(report.Path), report.Capability)
	case report.Total == 0:
		l.Add("Nobody can %s %s%s", report.Capability, style.format(report.Path), withinLimits(report.Omissions))
	default:
		l.Add("Who can %s %s:", report.Capability, style.format(report.Path))
	}

	for _, g := range report.Grants {
		l.addHolder(g.Holder, style)
		l.addRules(g.Rules)
		l.addField("only", strings.Join(g.Phrases(), " and "))
	}
	return l.withOmissions(report.Omissions)
}

func explanationText(report accessreport.Explanation, style reportStyle) string {
	verdict := "Denied"
	if report.Allowed {
		verdict = "Allowed"
	}
	var l reportLines
	l.Add("%s: %s %s", verdict, report.Capability, style.format(report.Path))

	summary := accessreport.Hint{Message: report.Summary, Rules: report.Rules}
	for _, h := range append([]accessreport.Hint{summary}, report.Hints...) {
		l.Add("")
		l.Add("%s", h.Message)
		l.addRules(h.Rules)
	}

	if report.Suggestion != "" {
		l.Lines = append(l.Lines, "", "This rule would allow the request:", "", report.Suggestion)
	}
	return l.withOmissions(report.Omissions)
}

func reviewText(report accessreport.Review, style reportStyle) string {
	var l reportLines
	if len(report.Findings) == 0 {
		l.Add("Nothing needs attention%s", withinLimits(report.Omissions))
	}
	for _, f := range report.Findings {
		l.addHolder(f.Holder, style)
		l.Add("  %s: %s", strings.ReplaceAll(f.Code, "_", " "), f.Message)
	}
	return l.withOmissions(report.Omissions)
}

func dryRunText(report accessreport.DryRun, style reportStyle) string {
	outcome := "created"
	if report.Exists {
		outcome = "replaced"
	}
	var l reportLines
	l.Add("Dry run: the policy %s would be %s. Nothing was written.", style.format(report.Policy), outcome)
	l.Add("")

	for _, r := range report.Rules {
		switch before, after := strings.Join(r.Before, ", "), strings.Join(r.After, ", "); {
		case before == "":
			l.Add("+ %q [%s]", r.Path, after)
		case after == "":
			l.Add("- %q [%s]", r.Path, before)
		case before == after:
			l.Add("~ %q [%s], with different constraints", r.Path, after)
		default:
			l.Add("~ %q [%s] -> [%s]", r.Path, before, after)
		}
	}
	if len(report.Rules) == 0 {
		l.Add("No rules would change.")
	} else if report.Total == 0 && !report.Incomplete {
		l.Lines = append(l.Lines, "", "Nobody gains or loses access to an existing KV secret"+withinLimits(report.Omissions))
	}

	for _, effect := range report.Effects {
		l.addHolder(effect.Holder, style)
		l.addField("only", strings.Join(accessreport.Conditions{If: effect.If}.Phrases(), " and "))
		for _, change := range mergeActions(effect.Changes) {
			var names []string
			for _, name := range change.Secrets {
				names = append(names, style.format(name))
			}
			if more := change.Total - len(names); more > 0 {
				names = append(names, fmt.Sprintf("%d more", more))
			}

			label := change.Change
			switch change.Change {
			case "restricted":
				label = "gets constraints on"
			case "constraints":
				label = "gets different constraints on"
			}
			l.addField(label, change.Action+": "+strings.Join(names, ", "))
		}
	}
	return l.withOmissions(report.Omissions)
}

// mergeActions joins the changes that differ only in their action.
func mergeActions(changes []accessreport.Change) (merged []accessreport.Change) {
	for _, c := range changes {
		i := slices.IndexFunc(merged, func(m accessreport.Change) bool {
			return m.Change == c.Change && m.Total == c.Total && slices.Equal(m.Secrets, c.Secrets)
		})
		if i < 0 {
			merged = append(merged, c)
		} else {
			merged[i].Action += ", " + c.Action
		}
	}
	return merged
}
