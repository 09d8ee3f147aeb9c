package kv

import (
	"fmt"
	"strings"

	"github.com/strongroom/strongroom/internal/cli"
	"github.com/strongroom/strongroom/internal/cli/commands/kv/source"
)

type leakReport struct {
	Findings   []leakFinding `json:"findings"`
	IsComplete bool          `json:"complete"`
	Errors     []string      `json:"errors"` // why it is not complete
	Counts     leakCounts    `json:"counts"`
}

type leakCounts struct {
	valueCounts
	Files        int            `json:"files"`
	Messages     int            `json:"messages"`
	SkippedFiles map[string]int `json:"skipped_files"` // by kind
}

type leakFinding struct {
	In        source.Kind `json:"in"`
	Revision  string      `json:"revision,omitempty"`
	File      string      `json:"file,omitempty"`
	Line      int         `json:"line,omitempty"`
	Path      string      `json:"path"`
	Key       string      `json:"key"`
	Version   int64       `json:"version,omitempty"`
	IsCurrent bool        `json:"current"`
	UsedBy    []string    `json:"used_by,omitempty"`

	secret cli.KVPath // for requests only: unlike Path, it is not masked
}

func newLeakFinding(at source.Location, line int, origin valueOrigin) leakFinding {
	return leakFinding{
		In:        at.Kind,
		Revision:  at.Revision,
		File:      at.File,
		Line:      line,
		Path:      origin.secret.Name(),
		Key:       origin.key,
		Version:   origin.version,
		IsCurrent: origin.isCurrent,
		secret:    *origin.secret,
	}
}

// place is the first column. For a history, "git show" accepts what precedes the line number.
func (f leakFinding) place(format cli.NameFormat) string {
	const shortID = 12
	var parts []string
	if isCommit := len(f.Revision) >= 40 && !strings.Contains(f.Revision, "/"); isCommit {
		parts = append(parts, f.Revision[:shortID])
	} else if f.Revision != "" {
		parts = append(parts, format(f.Revision))
	}
	if f.File != "" {
		parts = append(parts, format(f.File))
	}

	place := strings.Join(parts, ":")
	switch f.In {
	case inFileName:
		return place + " (name)"
	case source.Message:
		place += " (message)"
	}
	return fmt.Sprintf("%s:%d", place, f.Line)
}

// details is the last column.
func (f leakFinding) details() string {
	if f.IsCurrent {
		return "current" + f.describeUsers()
	}
	return fmt.Sprintf("old version %d%s", f.Version, f.describeUsers())
}

// print writes the findings to stdout and the rest to stderr, and returns the command's error.
func (r leakReport) print(c *cli.Call) error {
	err := c.Print(r, func() string {
		lines := make([]string, len(r.Findings))
		for i, f := range r.Findings {
			lines[i] = fmt.Sprintf("%s  %s#%s  %s", f.place(c.ReportName), c.ReportName(f.Path), c.ReportName(f.Key), f.details())
		}
		return strings.Join(lines, "\n")
	})
	if err != nil {
		return err
	}

	if c.IsTable() {
		for _, text := range r.Errors {
			c.Complain("Error: " + text)
		}
		c.Note(r.summary())
	}

	switch {
	case len(r.Findings) > 0:
		return cli.Silent(cli.ExitDifferent)
	case !r.IsComplete:
		return cli.Silent(cli.ExitAPI)
	}
	return nil
}

func (r leakReport) summary() string {
	var outcome []string
	if len(r.Findings) > 0 {
		outcome = append(outcome, "Found "+cli.CountOf(len(r.Findings), "leak")+".")
	}
	if !r.IsComplete {
		outcome = append(outcome, "The search is incomplete.")
	}
	if len(outcome) == 0 && len(r.Counts.SkippedFiles) > 0 {
		outcome = append(outcome, "The searched files have no leak, but others were skipped.")
	}
	if len(outcome) == 0 {
		outcome = append(outcome, "No leaks found.")
	}

	n := r.Counts
	texts := cli.CountOf(n.Files, "file")
	if n.Messages > 0 {
		texts += " and " + cli.CountOf(n.Messages, "message")
	}
	summary := fmt.Sprintf("%s Searched %s for %s of %s.",
		strings.Join(outcome, " "), texts, cli.CountOf(n.Values, "value"), cli.CountOf(n.Secrets, "secret"))

	if skipped := n.skipped(); len(skipped) > 0 {
		summary += "\nSkipped: " + strings.Join(skipped, ", ") + "."
	}
	return summary
}

func (n leakCounts) skipped() (phrases []string) {
	add := func(count int, noun, remark string) {
		if count > 0 {
			phrases = append(phrases, cli.CountOf(count, noun)+remark)
		}
	}

	add(n.ShortValues, "short value", " (see -min-length)")
	add(n.PublicValues, "public value", " (see -include-public)")
	add(n.IgnoredValues, "ignored value", "")
	add(n.DeletedVersions, "deleted version", "")
	add(n.DeniedFolders, "folder", " that you may not list")
	add(n.DeniedSecrets, "secret", " that you may not read")
	add(n.DeniedHistories, "secret", " whose old versions you may not read")
	for _, kind := range cli.SortedKeys(n.SkippedFiles) {
		add(n.SkippedFiles[kind], kind, "")
	}
	return phrases
}
