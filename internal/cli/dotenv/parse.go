// Package dotenv reads and writes .env files exactly as the web UI does, in ui/src/pages/secrets/dotenv.ts. Reading expands and runs
// nothing. There is no standard, so a caller either names a Dialect, or gets a warning for each line on which the dialects disagree.
package dotenv

import (
	"fmt"
	"strings"

	"github.com/strongroom/strongroom/usertext"
)

// Entry is one NAME=value assignment.
type Entry struct {
	Name, Value string
	Line        int  // where the assignment starts, from 1
	Quoted      bool // the value starts with a single or double quote
	Exported    bool // the line starts with "export"
}

// Parse returns a file's assignments in order. A repeated name is returned each time, and the caller must use its last value.
// With a dialect, there are no warnings. Errors contain no values.
func Parse(content []byte, dialect Dialect) (entries []Entry, warnings []Warning, err error) {
	text, err := usertext.Decode(content)
	if err != nil {
		return nil, nil, err
	}

	p := parser{dialect: dialect, rest: text, line: 1, seen: map[string]bool{}}
	if dialect == "" {
		p.rest = normalizeLineEnds(text)
		p.hadCRLF = strings.Contains(text, "\r\n")
	}

	for p.rest != "" {
		if err := p.readLine(); err != nil {
			return nil, nil, err
		}
	}
	return p.entries, p.warnings, nil
}

// normalizeLineEnds converts line ends to LF. In a file with LF, a lone CR stays, because between quotes it is part of the value.
func normalizeLineEnds(text string) string {
	if strings.Contains(text, "\n") {
		return strings.ReplaceAll(text, "\r\n", "\n")
	}
	return strings.ReplaceAll(text, "\r", "\n")
}

type parser struct {
	dialect Dialect
	hadCRLF bool
	rest    string
	line    int

	entries  []Entry
	warnings []Warning
	seen     map[string]bool
}

func (p *parser) advanceTo(rest string) {
	p.line += strings.Count(p.rest[:len(p.rest)-len(rest)], "\n")
	p.rest = rest
}

func (p *parser) readLine() error {
	if lineEnd, isBlank := skipComment(p.rest); isBlank {
		rest, err := p.dialect.skipLineEnd(lineEnd)
		if err != nil {
			return fmt.Errorf("line %d: for %s, %w", p.line, p.dialect.Reader(), err)
		}
		p.advanceTo(rest)
		return nil
	}

	a, found := cutAssignment(p.rest)
	if !found {
		return fmt.Errorf("line %d is not in the form NAME=value", p.line)
	}
	if p.dialect == "" {
		return p.readWithWarnings(a)
	}

	value, rest, err := p.dialect.read(a)
	if err != nil {
		return fmt.Errorf("line %d, %s: for %s, %w", p.line, a.name, p.dialect.Reader(), err)
	}
	p.add(a, value, rest)
	return nil
}

func (p *parser) add(a assignment, value, rest string) {
	p.entries = append(p.entries, Entry{Name: a.name, Value: value, Line: p.line, Quoted: a.isQuoted(), Exported: a.exported})
	p.advanceTo(rest)
}

func (p *parser) readWithWarnings(a assignment) error {
	value, rest, problem, ok := readDefault(a)
	if !ok {
		return fmt.Errorf("line %d: the quotes around the value of %s do not match. "+
			"End the value with a matching quote. Only a comment can follow that quote", p.line, a.name)
	}

	// Without the later lines, an open quote cannot make each comparison scan the whole file.
	a.text = a.text[:len(a.text)-len(rest)]
	if warning := compareDialects(a, value, problem, p.hadCRLF); warning.Problem != "" {
		warning.Line = p.line
		p.warnings = append(p.warnings, warning)
	}

	if p.seen[a.name] {
		p.warnings = append(p.warnings, Warning{Line: p.line, Name: a.name, Problem: repeatedKey})
	}
	p.seen[a.name] = true

	p.add(a, value, rest)
	return nil
}
