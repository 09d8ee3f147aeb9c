package policy

import (
	"maps"
	"strings"

	"github.com/strongroom/strongroom/engine"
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
// try.
func (r *Rule) Solve(op engine.Operation, path string) (solutions []Bindings, complete bool) {
	if r.template == nil || !r.Matches(op, path) {
		return nil, true
	}
	s := solver{op: op, path: path, segments: strings.Split(path, "/"), bound: Bindings{}}
	s.search("", r.template)
	return s.solutions, !s.exhausted()
}

// solver searches by backtracking. A value that grants anything has no slash, so the rule's segments line up with the path's.
type solver struct {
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
	if s.steps++; s.exhausted() {
		return
	}
	if len(rest) == 0 {
		if (&Rule{Path: filled}).Matches(s.op, s.path) {
			s.solutions = append(s.solutions, maps.Clone(s.bound))
		}
		return
	}
	next, rest := rest[0], rest[1:]
	name := templateName(next.parts)
	if value, ok := s.bound[name]; ok || next.parts == nil {
		s.search(filled+next.text+value, rest)
		return
	}
	index := strings.Count(filled, "/")
	if index >= len(s.segments) {
		return
	}
	value, ok := strings.CutPrefix(s.segments[index], filled[strings.LastIndexByte(filled, '/')+1:])
	endsSegment := len(rest) == 0 || strings.HasPrefix(rest[0].text, "/")
	for ; ok && value != "" && !s.exhausted(); value, ok = value[:len(value)-1], !endsSegment {
		if !strings.ContainsFunc(value, special) {
			s.bound[name] = value
			s.search(filled+value, rest)
		}
	}
	delete(s.bound, name)
}
