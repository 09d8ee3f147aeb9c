package policy

import (
	"maps"
	"strings"
	"unicode/utf8"

	"github.com/strongroom/strongroom/internal/engine"
)

// The bounds of Solve. Only several templates in one long segment reach them.
const (
	maxSolveSteps = 20_000
	maxSolutions  = 256
)

// Bindings maps template names, such as "identity.entity.name", to values.
type Bindings map[string]string

func templateName(parts []string) string { return "identity." + strings.Join(parts, ".") }

// Value implements Values.
func (b Bindings) Value(parts []string) (string, bool) {
	value, ok := b[templateName(parts)]
	return value, ok
}

// Solve returns the template values that make r match a request for op on path. complete is false if there were too many combinations to
// try. Of the values with wildcards, it tries only "+" and "*".
func (r *Rule) Solve(op engine.Operation, path string) (solutions []Bindings, complete bool) {
	if r.template == nil || !r.Matches(op, path) {
		return nil, true
	}

	s := solver{options: r.options, op: op, path: path, segments: strings.Split(path, "/"), bound: Bindings{}}
	s.search("", r.template)
	return s.solutions, !s.exhausted()
}

// solver searches by backtracking. The segments of the filled part of the rule line up with the path's.
type solver struct {
	options   Options
	op        engine.Operation
	path      string
	segments  []string
	bound     Bindings
	steps     int
	solutions []Bindings
}

func (s *solver) exhausted() bool { return s.steps > maxSolveSteps || len(s.solutions) >= maxSolutions }

// search extends filled, the start of the rule's path, by the remaining pieces.
func (s *solver) search(filled string, rest []piece) {
	s.steps++
	if s.exhausted() {
		return
	}

	if len(rest) == 0 {
		if (&Rule{Path: filled}).Matches(s.op, s.path) {
			s.solutions = append(s.solutions, maps.Clone(s.bound))
		}
		return
	}

	next, rest := rest[0], rest[1:]
	if next.parts == nil { // literal text
		s.search(filled+next.text, rest)
		return
	}

	name := templateName(next.parts)
	if value, isBound := s.bound[name]; isBound { // a repeated template keeps its value
		s.search(filled+next.text+value, rest)
		return
	}

	endsSegment := len(rest) == 0 || strings.HasPrefix(rest[0].text, "/")
	for _, value := range s.candidates(filled, endsSegment) {
		s.bound[name] = value
		s.search(filled+value, rest)
	}
	delete(s.bound, name)
}

// candidates returns the values to try for the template that follows filled, longest first.
func (s *solver) candidates(filled string, endsSegment bool) (values []string) {
	index := strings.Count(filled, "/")
	if index >= len(s.segments) {
		return nil
	}

	// tail is the part of the path after filled. A value is a prefix of tail without forbidden characters.
	segmentStart := filled[strings.LastIndexByte(filled, '/')+1:]
	tail, startMatches := strings.CutPrefix(strings.Join(s.segments[index:], "/"), segmentStart)
	if !startMatches {
		tail = ""
	}
	longest := strings.IndexFunc(tail, s.options.forbids)
	if longest < 0 {
		longest = len(tail)
	}

	for n := longest; n > 0; n-- {
		atSegmentEnd := n == len(tail) || tail[n] == '/'
		mayEndInside := !atSegmentEnd && !endsSegment && utf8.RuneStart(tail[n])
		if atSegmentEnd || mayEndInside {
			values = append(values, tail[:n])
		}
	}

	if s.options.Wildcards {
		values = append(values, "+", "*")
	}
	return values
}
