package takeover

import (
	"fmt"
	"slices"
	"sort"
	"strings"
)

// Report lists what an import has imported, or would import, and what it has left out.
//
// Each loss has an API path and a reason. The reason explains what stops working and what to do about it. Losses with the same
// reason are printed as one line, so do not put names or dates in a reason that many losses may share.
type Report struct {
	DryRun bool           `json:"dry_run"`
	Mounts []Mount        `json:"mounts"`
	Counts map[string]int `json:"counts" help:"Number of imported objects of each kind. Objects inside mounts are not included."`
	Lost   []Loss         `json:"lost" help:"What was not imported, listed by path. Dangerous losses come first."`
	More   int            `json:"more_lost" help:"Number of further losses that did not fit in the list."`
	Notes  []Note         `json:"notes,omitempty" help:"Remarks and next steps. Notes do not describe lost data."`
}

// NewReport returns an empty report.
func NewReport(dryRun bool) *Report {
	return &Report{DryRun: dryRun, Mounts: []Mount{}, Counts: map[string]int{}, Lost: []Loss{}}
}

// Mount is an imported mount.
type Mount struct {
	Path    string `json:"path" help:"Mount path, including its namespace."`
	Type    string `json:"type"`
	Records int    `json:"records" help:"How many records the old server stored for the mount."`
}

// Loss describes an object or setting that was not imported.
type Loss struct {
	Path      string `json:"path" help:"API path, including its namespace."`
	Reason    string `json:"reason"`
	Dangerous bool   `json:"dangerous,omitempty" help:"True if the loss is a security risk. Also true if the object was skipped because one of its restrictions cannot be imported."`
}

// Note is a remark or a next step.
type Note struct {
	Path string `json:"path" help:"API path, including its namespace."`
	Text string `json:"text"`
}

// maxEntries limits the number of losses, and the number of notes, in a report. Losses beyond the limit are counted but not listed.
const maxEntries = 50_000

// AddLoss reports an ordinary loss.
func (r *Report) AddLoss(path, reason string) {
	if len(r.Lost) >= maxEntries {
		r.More++
		return
	}
	r.Lost = append(r.Lost, Loss{Path: path, Reason: reason})
}

// Alert reports a dangerous loss. Use it if an object was skipped because one of its restrictions cannot be imported. Also use it
// if a safeguard, such as lease revocation, stops working. If the report is full, the new entry replaces an ordinary loss.
func (r *Report) Alert(path, reason string) {
	r.Lost = slices.Insert(r.Lost, len(r.Dangerous()), Loss{Path: path, Reason: reason, Dangerous: true})
	if len(r.Lost) > maxEntries {
		r.Lost = r.Lost[:maxEntries]
		r.More++
	}
}

// Note adds a remark or a next step. A note is not counted as a loss.
func (r *Report) Note(path, text string) {
	if len(r.Notes) < maxEntries {
		r.Notes = append(r.Notes, Note{Path: path, Text: text})
	}
}

// Dangerous returns the losses that Alert has added. They are at the start of Lost.
func (r *Report) Dangerous() []Loss {
	return r.Lost[:sort.Search(len(r.Lost), func(i int) bool { return !r.Lost[i].Dangerous })]
}

// Complete reports whether everything was imported.
func (r *Report) Complete() bool { return len(r.Lost) == 0 }

// FormatLosses formats the losses in at most limit lines. One more line gives the number of losses that did not fit.
func (r *Report) FormatLosses(limit int) string { return FormatLossList(r.Lost, limit, r.More) }

// foldedPaths is the number of paths to show when many losses share one line.
const foldedPaths = 3

// FormatLossList formats losses in at most limit lines. If many losses have the same reason, they share one line. A final line
// gives the number of losses that did not fit. The last argument is the number of losses that are not in the slice; the final
// line counts those too.
func FormatLossList(losses []Loss, limit, more int) string {
	paths := map[string][]string{}
	for _, l := range losses {
		paths[l.Reason] = append(paths[l.Reason], l.Path)
	}
	var lines []string
	more += len(losses)
	for _, l := range losses {
		switch group := paths[l.Reason]; {
		case len(lines) >= limit || group == nil:
		case len(group) > foldedPaths+1:
			lines = append(lines, fmt.Sprintf("  %s and %d more: %s", strings.Join(group[:foldedPaths], ", "), len(group)-foldedPaths, l.Reason))
			more -= len(group)
			delete(paths, l.Reason)
		default:
			lines = append(lines, fmt.Sprintf("  %s: %s", l.Path, l.Reason))
			more--
		}
	}
	if more > 0 {
		lines = append(lines, fmt.Sprintf("  and %d more", more))
	}
	return strings.Join(lines, "\n")
}
