package kv

import (
	"cmp"
	"context"
	"fmt"
	"io"
	"slices"
	"sort"
	"strings"

	"github.com/strongroom/strongroom/internal/cli"
	"github.com/strongroom/strongroom/internal/cli/commands/kv/scan"
	"github.com/strongroom/strongroom/internal/cli/commands/kv/source"
)

const (
	// maxFindings bounds the memory, in case a value is on every line of a large log.
	maxFindings = 10000
	maskedText  = "<masked>"
	// inFileName is the kind of a finding in a file's name.
	inFileName source.Kind = "name"
)

// leakSearch is the source.Visitor that collects findings.
type leakSearch struct {
	values  *knownValues
	scanner *scan.Scanner
	status  *cli.StatusLine

	findings    []leakFinding
	isTruncated bool
	firstSeen   map[valueInFile]string // the revision
	files       int
	messages    int
	skipped     map[string]int
	gaps        []error
}

type valueInFile struct {
	kind  source.Kind
	file  string
	value int
}

// keyOnLine identifies a finding in one text. A connection string and its password are one finding.
type keyOnLine struct {
	line   int
	secret *cli.KVPath
	key    string
}

func newLeakSearch(values *knownValues, status *cli.StatusLine) *leakSearch {
	return &leakSearch{
		values:    values,
		scanner:   scan.NewScanner(scan.NewIndex(values.texts)),
		status:    status,
		firstSeen: map[valueInFile]string{},
		skipped:   map[string]int{},
		gaps:      values.gaps,
	}
}

func (s *leakSearch) Skip(kind string) { s.skipped[kind]++ }

func (s *leakSearch) Fail(err error) { s.gaps = append(s.gaps, err) }

func (s *leakSearch) Visit(ctx context.Context, at source.Location, text io.Reader) error {
	err := source.Unpack(at, text, func(at source.Location, text io.Reader, isCompressed bool) error {
		return s.visitUnpacked(ctx, at, text, isCompressed)
	})
	if err != nil { // one damaged archive must not stop the search of a history
		s.Fail(fmt.Errorf("cannot read %s: %w", cmp.Or(at.File, at.Revision), err))
	}
	return ctx.Err()
}

func (s *leakSearch) visitUnpacked(ctx context.Context, at source.Location, text io.Reader, isCompressed bool) error {
	switch {
	case isCompressed:
		s.Skip("compressed file")
	case at.Kind == source.Message:
		s.messages++
	default:
		s.files++
	}
	s.status.Set("Searching: " + cli.CountOf(s.files, "file"))

	name := at
	name.Kind = inFileName
	_ = s.search(ctx, name, strings.NewReader(at.File)) // only an interrupt can fail it, and the text that was read still counts
	return s.search(ctx, at, text)
}

func (s *leakSearch) search(ctx context.Context, at source.Location, text io.Reader) error {
	found := map[keyOnLine]valueOrigin{}
	err := s.scanner.Scan(ctx, text, func(line, value int) {
		if len(s.findings)+len(found) >= maxFindings {
			s.isTruncated = true
			return
		}
		if isFirst := s.markSeen(at, value); !isFirst {
			return
		}
		if at.Kind == inFileName {
			line = 0
		}

		for _, origin := range s.values.origins[value] {
			id := keyOnLine{line, origin.secret, origin.key}
			if other, exists := found[id]; !exists || origin.version > other.version {
				found[id] = origin
			}
		}
	})

	start := len(s.findings)
	for id, origin := range found {
		s.findings = append(s.findings, newLeakFinding(at, id.line, origin))
	}
	slices.SortFunc(s.findings[start:], func(a, b leakFinding) int {
		return cmp.Or(a.Line-b.Line, strings.Compare(a.Path, b.Path), strings.Compare(a.Key, b.Key))
	})
	return err
}

// markSeen reports whether no earlier commit had the value in this file. Otherwise each later change of the file would repeat the finding.
func (s *leakSearch) markSeen(at source.Location, value int) (isFirst bool) {
	if at.Revision == "" || at.File == "" {
		return true
	}

	id := valueInFile{at.Kind, at.File, value}
	if _, wasSeen := s.firstSeen[id]; !wasSeen {
		s.firstSeen[id] = at.Revision
	}
	return s.firstSeen[id] == at.Revision
}

// mask hides the values in a name or message. It replaces only the pieces between separators that a value touches.
func (s *leakSearch) mask(text, separator string) string {
	if !s.scanner.Contains(text) {
		return text
	}

	hasValue := func(pieces []string) bool { return s.scanner.Contains(strings.Join(pieces, separator)) }
	var kept []string
	rest := strings.Split(text, separator)
	for hasValue(rest) {
		end := sort.Search(len(rest), func(i int) bool { return hasValue(rest[:i]) })
		start := sort.Search(end, func(i int) bool { return !hasValue(rest[i+1 : end]) })
		kept = append(append(kept, rest[:start]...), maskedText)
		rest = rest[end:]
	}

	kept = append(kept, rest...)
	if hasValue(kept) {
		return maskedText
	}
	return strings.Join(kept, separator)
}

// maskError returns err, unless its message has a value.
func (s *leakSearch) maskError(err error) error {
	if !s.scanner.Contains(err.Error()) {
		return err
	}
	return cli.Responsef("%s", s.mask(errorLine(err), " "))
}

// report returns the result. Everything that came from a source or the server is masked here.
func (s *leakSearch) report() leakReport {
	r := leakReport{
		Findings: make([]leakFinding, 0, len(s.findings)),
		Errors:   []string{},
		Counts:   leakCounts{s.values.counts, s.files, s.messages, s.skipped},
	}

	for _, f := range s.findings {
		for _, name := range []*string{&f.Revision, &f.File, &f.Path, &f.Key} {
			*name = s.mask(*name, "/")
		}
		r.Findings = append(r.Findings, f)
	}

	for _, err := range s.gaps {
		r.Errors = append(r.Errors, s.mask(errorLine(err), " "))
	}
	if s.isTruncated {
		r.Errors = append(r.Errors, fmt.Sprintf("only the first %d findings are listed: search less text, or pass -path", len(s.findings)))
	}
	r.IsComplete = len(r.Errors) == 0
	return r
}
