package importexport

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/strongroom/strongroom/internal/cli"
	"github.com/strongroom/strongroom/internal/engine/mountimport"
)

// countLabels maps keys of Report.Counts to display labels. The keys cannot be renamed, because they are part of the JSON output.
var countLabels = map[string]string{"tokens that had ended": "expired or revoked tokens, skipped"}

// describeImport formats an import report as text. Security warnings come first.
func describeImport(r *mountimport.Report) string {
	var parts []string
	dangerous := r.Dangerous()
	if len(dangerous) > 0 {
		parts = append(parts, "Read this first. These losses affect security:\n"+mountimport.FormatLossList(dangerous, len(dangerous), 0))
	}

	rows := []string{cli.Row("Path", "Type", "Records")}
	for _, m := range r.Mounts {
		rows = append(rows, cli.Row(m.Path, m.Type, m.Records))
	}
	parts = append(parts, cli.Table(rows))

	var counts []string
	for _, name := range slices.Sorted(maps.Keys(r.Counts)) {
		counts = append(counts, fmt.Sprintf("%s: %d", cmp.Or(countLabels[name], name), r.Counts[name]))
	}
	if len(counts) > 0 {
		parts = append(parts, strings.Join(counts, "\n"))
	}

	ordinary := r.Lost[len(dangerous):] // r.Lost starts with the dangerous losses
	switch {
	case r.Complete():
		parts = append(parts, "Nothing is lost.")
	case len(ordinary)+r.More > 0:
		parts = append(parts, "Lost:\n"+mountimport.FormatLossList(ordinary, len(ordinary), r.More))
	}

	if len(r.Notes) > 0 {
		notes := make([]mountimport.Loss, len(r.Notes))
		for i, n := range r.Notes {
			notes[i] = mountimport.Loss{Path: n.Path, Reason: n.Text}
		}
		parts = append(parts, "Notes and next steps:\n"+mountimport.FormatLossList(notes, len(notes), 0))
	}

	if len(dangerous) > 0 {
		parts = append(parts, fmt.Sprintf("Losses that affect security: %d. They are at the top of this report.", len(dangerous)))
	}
	if r.DryRun {
		parts = append(parts, "This was a dry run: nothing was changed.")
	}
	return strings.Join(parts, "\n\n")
}
