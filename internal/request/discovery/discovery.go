// Package discovery tells a token which secrets, roles and keys it can use, and searches their names (ADR 41).
// It reveals only names that the token's own rules contain, or that the token could list.
package discovery

import (
	"maps"
	"slices"

	"github.com/strongroom/strongroom/internal/core/mount"
	"github.com/strongroom/strongroom/internal/engine"
	"github.com/strongroom/strongroom/internal/request/call"
)

// Item is a secret, a folder, or a named record such as a role.
type Item struct {
	Mount      string `json:"mount" help:"Mount path, such as secret/ or auth/approle/."`
	Type       string `json:"type" help:"The mount's type."`
	Collection string `json:"collection" help:"Path that lists items of this kind, relative to the mount. Empty for KV."`
	Kind       string `json:"kind" help:"Kind of item, such as secret, folder, role, key or policy."`
	Name       string `json:"name"`
}

// Routes returns the routes below sys/.
func Routes() []engine.Route {
	return []engine.Route{{
		Path:    "internal/ui/usable",
		Help:    "List the folders, secrets, roles and keys that appear in the calling token's policies.",
		Self:    true,
		AnyNode: true,
		Answers: engine.Answers{engine.Read: UsableItems{}},
		Read:    call.Handle(readUsable),
	}, {
		// This is a POST, to keep a secret pasted into the search field out of URLs and access logs.
		Path:    "internal/ui/search",
		Help:    "Search the names of secrets, policies, roles and keys. Results include only what the calling token can see.",
		Self:    true,
		AnyNode: true,
		Fields: []engine.Field{
			{
				Name: "query",
				Help: "Words to search for. Each word must occur in a result's path or kind (such as secret or role). Case is ignored.",
			},
			{
				Name: "keys",
				Type: engine.Bool,
				Help: "Also search the key names of KV secrets whose data or subkeys the token may read. Values are never searched.",
			},
			{Name: "limit", Type: engine.Int, Default: int64(defaultLimit), Help: "Maximum number of results, up to 1000."},
		},
		Answers: engine.Answers{engine.Update: SearchResults{}},
		Write:   call.Handle(make(searchSlots, maxSearches).search),
	}}
}

// visibleMounts returns the mounts in which the caller's policies grant something, sorted by path.
func visibleMounts(c *call.Call) (mounts []*mount.Mounted) {
	all := c.Routing.All()
	for _, path := range slices.Sorted(maps.Keys(all)) {
		if c.ACL.AllowsUnder(c.Prefix + path) {
			mounts = append(mounts, all[path])
		}
	}
	return mounts
}
