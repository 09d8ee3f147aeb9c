package discovery

import (
	"context"
	"maps"
	"slices"
	"strings"

	"github.com/strongroom/strongroom/internal/core/mount"
	"github.com/strongroom/strongroom/internal/core/policy"
	"github.com/strongroom/strongroom/internal/engine"
	"github.com/strongroom/strongroom/internal/request/call"
)

const maxUsable = 5000

// UsableItem is an item that the token's rules name. It need not exist.
type UsableItem struct {
	Item
	Wildcard bool     `json:"wildcard" help:"Whether the name is a pattern that contains + or ends in *."`
	Literal  string   `json:"literal" help:"The part of the name before its first wildcard."`
	Actions  []string `json:"actions" help:"Actions that the token may perform on the item."`
}

// UsableItems is the response of sys/internal/ui/usable.
type UsableItems struct {
	Items     []UsableItem `json:"items" help:"Items that the token can use. The list is empty for a root token, because a root token has no policy rules."`
	Truncated bool         `json:"truncated" help:"Whether the list was truncated because there are more than 5000 items."`
}

func readUsable(ctx context.Context, c *call.Call, _ *engine.Request) (*engine.Response, error) {
	out := UsableItems{Items: []UsableItem{}}
	rules, _ := c.ACL.Rules()
	for _, m := range visibleMounts(c) {
		for _, coll := range collectionsOf(m) {
			items, err := usableItems(ctx, c, rules, m, coll)
			if err != nil {
				return nil, err
			}

			out.Items = append(out.Items, items...)
			if len(out.Items) > maxUsable {
				return &engine.Response{Data: UsableItems{out.Items[:maxUsable], true}}, nil
			}
		}
	}
	return &engine.Response{Data: out}, nil
}

// usableItems takes candidates from single rules, and checks each against the whole ACL: another rule may deny it.
func usableItems(ctx context.Context, c *call.Call, rules []policy.Rule, m *mount.Mounted, coll collection) (items []UsableItem, _ error) {
	for _, name := range candidates(rules, c.Prefix+m.Entry.Path, coll) {
		item := UsableItem{Item: coll.item(m, string(name)), Literal: name.literal()}
		item.Wildcard = item.Literal != item.Name

		for _, a := range coll.actions {
			path := m.Entry.Path + a.prefix + name.sample() + a.suffix
			isFolder := item.Kind == "folder"
			isList := a.op == engine.List
			switch {
			case isList && !isFolder && strings.HasSuffix(item.Name, "*"): // the wildcard matches folders too
				path += "/"
			case isList != isFolder: // only folders can be listed, and they have no other action
				continue
			}

			target, err := c.Places.Target(ctx, &c.Place, a.op, path)
			if err != nil {
				return nil, err
			}
			if target.Grants(c.ACL, c.Prefix).Allowed {
				item.Actions = append(item.Actions, a.name)
			}
		}

		if len(item.Actions) > 0 {
			items = append(items, item)
		}
	}
	return items, ctx.Err()
}

// candidates returns the sorted names for which some rule grants an action. mountPath includes the namespace prefix.
func candidates(rules []policy.Rule, mountPath string, coll collection) []pattern {
	names := map[pattern]bool{}
	for _, a := range coll.actions {
		patterns := grantedPatterns(rules, a.op, mountPath+a.prefix)
		if a.op == engine.Create { // on some routes, update creates too
			patterns = append(patterns, grantedPatterns(rules, engine.Update, mountPath+a.prefix)...)
		}

		for _, name := range patterns {
			if !coll.nested { // a name is one segment, so "+" and "*" mean the same
				first, _, _ := strings.Cut(string(name), "/")
				name = pattern(first)
				if name == "+" {
					name = "*"
				}
			}
			if name != "" || a.op == engine.List { // "" is the top folder, which can only be listed
				names[name] = true
			}
		}
	}
	return slices.Sorted(maps.Keys(names))
}

// grantedPatterns returns the patterns below folder of the rules that grant op.
func grantedPatterns(rules []policy.Rule, op engine.Operation, folder string) (patterns []pattern) {
	for i := range rules {
		if !rules[i].Allows(op) {
			continue
		}

		path := pattern(rules[i].Path)
		if op.Lists() {
			path = path.asFolder()
		}
		if rest, ok := path.below(folder); ok {
			patterns = append(patterns, rest)
		}
	}
	return patterns
}
