package accessapi

import (
	"context"
	"slices"
	"strings"

	"github.com/strongroom/strongroom/internal/core/mount"
	"github.com/strongroom/strongroom/internal/engine"
	"github.com/strongroom/strongroom/internal/request/call"
)

// visibleMount is a mount that policies in the request's namespace can refer to.
type visibleMount struct {
	*mount.Mounted // nil for a whole namespace that is locked, or that the caller may not inspect
	place          *call.Place
	path           string // relative to the request's namespace
}

// mountsBelow returns the mounts of the request's namespace and of those below it, sorted by path.
func mountsBelow(ctx context.Context, c *call.Call, req *engine.Request) ([]visibleMount, error) {
	var all []visibleMount
	for _, n := range append(c.Tree.Below(c.Here, false), c.Here) {
		prefix := n.Path[len(c.Here.Path):]
		place, err := authorizeNamespace(ctx, c, req, n)
		if err != nil {
			return nil, err
		}
		if place == nil {
			all = append(all, visibleMount{path: prefix})
			continue
		}

		for path, m := range place.Routing.All() {
			all = append(all, visibleMount{m, place, prefix + path})
		}
	}

	slices.SortFunc(all, func(a, b visibleMount) int { return strings.Compare(a.path, b.path) })
	return all, nil
}

// overlaps reports whether some path starts with both prefixes.
func overlaps(a, b string) bool { return strings.HasPrefix(a, b) || strings.HasPrefix(b, a) }

// prefixSet is a sorted list of prefixes, none of which starts with another.
type prefixSet []string

func newPrefixSet(prefixes []string) (set prefixSet) {
	for _, p := range slices.Sorted(slices.Values(prefixes)) {
		if len(set) == 0 || !strings.HasPrefix(p, set[len(set)-1]) {
			set = append(set, p)
		}
	}
	return set
}

func (s prefixSet) overlaps(prefix string) bool {
	i, _ := slices.BinarySearch(s, prefix)
	overlapsNext := i < len(s) && overlaps(s[i], prefix)
	overlapsPrevious := i > 0 && overlaps(s[i-1], prefix)
	return overlapsNext || overlapsPrevious
}
