package kv

import (
	"fmt"
	"strings"

	"github.com/strongroom/strongroom/internal/cli"
)

// deletionOutcome is what a recursive deletion did with one secret.
type deletionOutcome string

const (
	deletionDone    deletionOutcome = "deleted"
	deletionSkipped deletionOutcome = "skipped" // the current version was already deleted
	deletionChanged deletionOutcome = "kept"    // it was written or restored since the plan
	deletionFailed  deletionOutcome = "failed"
	deletionUnknown deletionOutcome = "unknown" // the request may have taken effect
	deletionPending deletionOutcome = "pending" // the run stopped before this secret
)

type deletionResult struct {
	Path    string          `json:"path"`
	Outcome deletionOutcome `json:"outcome"`
	Version int64           `json:"version,omitempty"` // for kv undelete
	DryRun  bool            `json:"dry_run,omitempty"`
	Error   string          `json:"error,omitempty"`

	remark string
}

type deletionReport struct {
	run     *folderDeletion
	results []deletionResult

	hasUnlisted bool
}

// add prints a result at once, so that even a killed process leaves a record.
func (r *deletionReport) add(result deletionResult) {
	r.results = append(r.results, result)

	c := r.run.call
	if !c.IsTable() || result.Outcome == deletionPending {
		return
	}

	line := fmt.Sprintf("%-7s  %s%s", r.word(result.Outcome), c.ReportName(result.Path), result.remark)
	if result.Version > 0 && result.Outcome != deletionSkipped {
		line += fmt.Sprintf(" (version %d)", result.Version)
	}
	c.Println(line)
	if result.Error != "" {
		c.Complain("Error: " + result.Error)
	}
}

func (r *deletionReport) word(outcome deletionOutcome) string {
	if outcome == deletionDone && r.run.dryRun {
		return "would delete"
	}
	return string(outcome)
}

func (r *deletionReport) count(outcome deletionOutcome) (n int) {
	for _, result := range r.results {
		if result.Outcome == outcome {
			n++
		}
	}
	return n
}

func (r *deletionReport) summary() string {
	done := "deleted"
	if r.run.isPermanent() {
		done = "permanently deleted"
	}
	if r.run.dryRun {
		done = "would be " + done
	}

	parts := []string{cli.CountOf(r.count(deletionDone), "secret") + " " + done}
	add := func(outcome deletionOutcome, label string) {
		if n := r.count(outcome); n > 0 {
			parts = append(parts, fmt.Sprintf("%d %s", n, label))
		}
	}
	add(deletionSkipped, "skipped (already deleted or moved)")
	add(deletionChanged, "kept")
	add(deletionFailed, "failed")
	add(deletionUnknown, "with an unknown outcome")
	add(deletionPending, "pending")
	text := strings.Join(parts, ", ")

	if r.run.dryRun {
		return "Dry run, nothing was changed: " + text
	}
	return text
}

func (r *deletionReport) printNextSteps() {
	c := r.run.call
	leftVersions := !r.run.isPermanent() && !r.run.dryRun && r.count(deletionDone) > 0
	if !leftVersions || !c.IsTable() {
		return
	}

	c.Note(`The secrets are still listed, and their earlier versions are still readable. "` + c.Words[0] + ` kv undelete" restores one.`)
	if !r.hasUnlisted && r.count(deletionDone)+r.count(deletionSkipped) == len(r.results) {
		adviseErasing(c, r.run.folder)
	}
}

func adviseErasing(c *cli.Call, folder cli.KVPath) {
	c.NoteNextCommand("To erase them, after a confirmation, run:", "kv metadata delete", cli.MountPath(folder.Name()), "-recursive")
}

func (r *deletionReport) err() error {
	if n := r.count(deletionChanged); n > 0 {
		return cli.Responsef("Kept %s that someone changed meanwhile. Check the new data before you repeat the command",
			cli.CountOf(n, "secret"))
	}
	if n := r.count(deletionFailed); n > 0 {
		return cli.Responsef("%d of %s failed. Fix the cause, and run the command again", n, cli.CountOf(len(r.results), "secret"))
	}
	return nil
}
