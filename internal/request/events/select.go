package events

import (
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/hashicorp/go-bexpr"
	"github.com/hashicorp/go-bexpr/grammar"
	"github.com/ryanuber/go-glob"

	"github.com/strongroom/strongroom/internal/base/templatelimit"
)

// The limits of what a subscriber may ask.
const (
	maxFilter     = 4096 // bytes
	maxNamespaces = 64
	// maxSteps bounds the work of reading a filter, which tries alternatives.
	maxSteps = 200_000
)

// Selection is which events a subscriber asks for.
type Selection struct {
	types      string   // pattern
	namespaces []string // patterns, without outer slashes
	filter     *bexpr.Evaluator
}

// subject is an event as filters see it.
type subject struct {
	EventType           string `bexpr:"event_type"`
	Operation           string `bexpr:"operation"`
	SourcePluginMount   string `bexpr:"source_plugin_mount"`
	DataPath            string `bexpr:"data_path"`
	Namespace           string `bexpr:"namespace"`
	SourcePluginIsLocal bool   `bexpr:"source_plugin_is_local"`
}

// selectors are the names in a filter.
var selectors = [...]string{"event_type", "operation", "source_plugin_mount", "data_path", "namespace", "source_plugin_is_local"}

// Select reads what a subscriber in namespace (a path) asks for: the types of
// events, a pattern in which "*" stands for any text; in which namespaces below
// its own, besides that, patterns too; and a filter, "" for none. The error says
// what is wrong.
func Select(types, namespace string, below []string, filter string) (*Selection, error) {
	s := &Selection{types: types, namespaces: []string{strings.Trim(namespace, "/")}}
	if types == "" {
		return nil, fmt.Errorf("the event type is empty: specify a type such as kv-v2/data-write, or * for all")
	}
	if len(below) > maxNamespaces {
		return nil, fmt.Errorf("%d namespaces were given, but the limit is %d: use the wildcard * to match several namespaces", len(below), maxNamespaces)
	}
	for _, pattern := range below {
		s.namespaces = append(s.namespaces, strings.Trim(s.namespaces[0]+"/"+strings.Trim(pattern, "/"), "/"))
	}
	if strings.TrimSpace(filter) == "" {
		return s, nil
	}
	if len(filter) > maxFilter {
		return nil, fmt.Errorf("the filter is %d bytes long, but the limit is %d", len(filter), maxFilter)
	}
	if err := checkFilter(filter); err != nil {
		return nil, err
	}
	var err error
	if s.filter, err = bexpr.CreateEvaluator(filter, bexpr.WithMaxExpressions(maxSteps)); err != nil {
		return nil, fmt.Errorf("cannot parse the filter: %w", err)
	}
	return s, nil
}

// checkFilter finds now what would fail with every event, and so hide them all:
// a name that no event has, an operator that its value does not take.
func checkFilter(filter string) error {
	tree, err := grammar.Parse("", []byte(filter), grammar.MaxExpressions(maxSteps))
	if err != nil {
		return fmt.Errorf("cannot parse the filter: %w", err)
	}
	return check(tree, new(templatelimit.RegexpBudget))
}

func check(node any, regexps *templatelimit.RegexpBudget) error {
	switch n := node.(type) {
	case *grammar.UnaryExpression:
		return check(n.Operand, regexps)
	case *grammar.BinaryExpression:
		if err := check(n.Left, regexps); err != nil {
			return err
		}
		return check(n.Right, regexps)
	case *grammar.MatchExpression:
		return checkMatch(n, regexps)
	}
	return fmt.Errorf("the filter uses a list operator (any, all), but events contain no lists")
}

func checkMatch(n *grammar.MatchExpression, regexps *templatelimit.RegexpBudget) error {
	name := n.Selector.String()
	if p := n.Selector.Path; len(p) != 1 || !slices.Contains(selectors[:], p[0]) {
		return fmt.Errorf("the filter refers to %q, which is not an event field: the fields are %s", name, strings.Join(selectors[:], ", "))
	}
	switch op := n.Operator; {
	case n.Selector.Path[0] == "source_plugin_is_local":
		if op != grammar.MatchEqual && op != grammar.MatchNotEqual {
			return fmt.Errorf("the filter must use == or != to compare %s with true or false", name)
		}
		if _, err := strconv.ParseBool(n.Value.Raw); err != nil {
			return fmt.Errorf("the filter compares the boolean field %s with %q: use true or false", name, n.Value.Raw)
		}
	case op == grammar.MatchIsNil || op == grammar.MatchIsNotNil:
		return fmt.Errorf("the filter checks whether %s is nil, but a string is never nil: use the operator 'is empty' instead", name)
	case op == grammar.MatchMatches || op == grammar.MatchNotMatches:
		if _, err := regexps.Compile(n.Value.Raw); err != nil {
			return fmt.Errorf("cannot parse the filter's regular expression for the field %s: %w", name, err)
		}
	}
	return nil
}

// Wants says whether e is among what was asked for.
func (s *Selection) Wants(e *Event) bool {
	if !glob.Glob(s.types, e.Type) {
		return false
	}
	namespace := strings.Trim(e.Namespace, "/")
	if !slices.ContainsFunc(s.namespaces, func(pattern string) bool { return glob.Glob(pattern, namespace) }) {
		return false
	}
	if s.filter == nil {
		return true
	}
	ok, err := s.filter.Evaluate(subject{e.Type, e.Operation(), e.Mount.Path, e.path(e.DataPath), e.Namespace, e.Local})
	return ok && err == nil // Select has refused what could fail
}
