package quota

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/strongroom/strongroom/internal/storage"
)

// ConflictError means that a move would give two quotas the same path and role.
type ConflictError struct {
	Type     string
	Moved    string
	Existing string
}

func (e *ConflictError) Error() string {
	return fmt.Sprintf("the %s quota %q would move to the path of the quota %q", e.Type, e.Moved, e.Existing)
}

// Move makes the quotas and exempt paths inside a mount follow it. Both paths include the namespace, and end in a slash.
// The quotas keep their IDs, so that a move does not reset what they have counted.
func (s *Store) Move(ctx context.Context, tx *storage.Tx, from, to string) error {
	current, err := s.Rules(ctx, tx)
	if err != nil {
		return err
	}

	isInside := func(path string) bool { return strings.HasPrefix(path, from) }
	hasQuota := slices.ContainsFunc(current.All, func(rule Rule) bool { return isInside(rule.Path) })
	hasExemption := slices.ContainsFunc(current.Config.ExemptPaths, isInside)
	if !hasQuota && !hasExemption {
		return nil
	}

	return s.Change(ctx, tx, func(r *Rules) error { return r.move(from, to) })
}

func (r *Rules) move(from, to string) error {
	for i, path := range r.Config.ExemptPaths {
		if rest, isInside := strings.CutPrefix(path, from); isInside {
			r.Config.ExemptPaths[i] = to + rest
		}
	}

	var moved []*Rule
	for i, rule := range r.All {
		if rest, isInside := strings.CutPrefix(rule.Path, from); isInside {
			r.All[i].Path = to + rest
			moved = append(moved, &r.All[i])
		}
	}

	// A disabled mount may have left a quota at the new path.
	for _, rule := range moved {
		for _, other := range r.All {
			coversSame := other.Type == rule.Type && other.Path == rule.Path && other.Role == rule.Role
			if coversSame && other.Name != rule.Name {
				return &ConflictError{Type: rule.Type, Moved: rule.Name, Existing: other.Name}
			}
		}
	}
	return nil
}
