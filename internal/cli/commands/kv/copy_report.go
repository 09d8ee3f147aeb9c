package kv

import (
	"fmt"
	"slices"
	"strings"

	"github.com/strongroom/strongroom/internal/cli"
)

// copyOutcome is what kv cp or kv mv did with one secret.
type copyOutcome string

const (
	copyCopied    copyOutcome = "copied"
	copyMoved     copyOutcome = "moved"
	copyUnchanged copyOutcome = "unchanged" // the target was already equal
	copySkipped   copyOutcome = "skipped"   // the source has no current version
	copyConflict  copyOutcome = "conflict"  // the target needs -force
	copyFailed    copyOutcome = "failed"
	copyUnknown   copyOutcome = "unknown" // a write or delete may have taken effect
	copyPending   copyOutcome = "pending" // the run stopped before changing this secret
)

type copyResult struct {
	Source      string      `json:"source"`
	Target      string      `json:"target"`
	Outcome     copyOutcome `json:"outcome"`
	Overwritten bool        `json:"overwritten,omitempty"`
	DryRun      bool        `json:"dry_run,omitempty"`
	Error       string      `json:"error,omitempty"`
	Warnings    []string    `json:"warnings,omitempty"`

	restartsPeriod bool // an expiring secret was moved, or its expiring copy was written
}

func (k *kvCopy) pendingResult(name string) copyResult {
	return copyResult{Source: k.source.Child(name).Name(), Target: k.target.Child(name).Name(), Outcome: copyPending, DryRun: k.dryRun}
}

func (r copyResult) line(format cli.NameFormat) string {
	line := fmt.Sprintf("%-8s  %s -> %s", r.Outcome, format(r.Source), format(r.Target))
	if r.Overwritten {
		line += " (overwritten)"
	}
	return line
}

type copyReport struct {
	run     *kvCopy
	results []copyResult
	counts  map[copyOutcome]int

	hasUnlisted bool // some sources are not among the results
}

func newCopyReport(run *kvCopy) *copyReport {
	return &copyReport{run: run, results: []copyResult{}, counts: map[copyOutcome]int{}}
}

// add prints a result at once, so that even a killed process leaves a record.
func (r *copyReport) add(result copyResult) {
	r.results = append(r.results, result)
	r.counts[result.Outcome]++

	c := r.run.call
	if !c.IsTable() {
		return
	}
	if result.Outcome != copyUnchanged && result.Outcome != copyPending {
		c.Println(result.line(c.ReportName))
	}
	for _, warning := range result.Warnings {
		c.Warn("WARNING! " + warning)
	}
	if result.Error != "" && r.run.recursive { // a single secret's error is the command's error
		c.Complain("Error: " + result.Error)
	}
}

func (r *copyReport) summary() string {
	labels := []struct {
		outcome copyOutcome
		text    string
	}{
		{copyCopied, "copied"},
		{copyMoved, "moved"},
		{copyUnchanged, "unchanged"},
		{copySkipped, "skipped (deleted or already moved)"},
		{copyConflict, "in conflict"},
		{copyFailed, "failed"},
		{copyUnknown, "with an unknown outcome"},
		{copyPending, "pending"},
	}
	var parts []string
	for _, label := range labels {
		if n := r.counts[label.outcome]; n > 0 {
			parts = append(parts, fmt.Sprintf("%d %s", n, label.text))
		}
	}

	text := strings.Join(parts, ", ")
	if slices.ContainsFunc(r.results, func(result copyResult) bool { return result.restartsPeriod }) {
		text += "\nThe period of delete_version_after starts again when a copy is written."
	}

	switch {
	case r.run.dryRun:
		return "Dry run, nothing was changed: " + text
	case r.run.source.V2 && r.counts[copyMoved] > 0:
		return text + "\nEach moved source is still listed, with its metadata and old versions." + r.cleanUpAdvice()
	case r.run.source.V2 && r.counts[copyCopied] > 0:
		return text + "\nOld versions were not copied."
	}
	return text
}

// movedAll is false while a source may be the only copy of its data.
func (r *copyReport) movedAll() bool {
	isComplete := !r.hasUnlisted && r.counts[copyMoved]+r.counts[copySkipped] == len(r.results)
	return isComplete && r.counts[copyMoved] > 0
}

// cleanUpAdvice has no path. For a single secret, the command asks nothing, and a paste could reach another server.
func (r *copyReport) cleanUpAdvice() string {
	c := r.run.call
	switch {
	case !r.movedAll():
		return ""
	case !r.run.recursive:
		return ` To destroy it, run "` + c.Words[0] + ` kv metadata delete".`
	case c.ErrIsTerminal: // see printCleanUp
		return ""
	}
	return ` To destroy it, run "` + c.Words[0] + ` kv metadata delete -recursive".`
}

// printCleanUp gives a person the whole command for a folder. Its question names the server.
func (r *copyReport) printCleanUp() {
	c := r.run.call
	leftFolder := r.run.recursive && r.run.source.V2 && r.movedAll() && !r.run.dryRun
	if leftFolder && c.ErrIsTerminal && c.IsTable() {
		adviseErasing(c, r.run.source)
	}
}

func (r *copyReport) err() error {
	if n := r.counts[copyConflict]; n > 0 {
		return cli.Responsef(`Found %s with different data. Compare with "%s kv diff", or add -force to overwrite`,
			cli.CountOf(n, "target"), r.run.call.Words[0])
	}
	if n := r.counts[copyFailed]; n > 0 {
		return cli.Responsef("%d of %s failed. Fix the cause, and run the command again", n, cli.CountOf(len(r.results), "secret"))
	}
	return nil
}
