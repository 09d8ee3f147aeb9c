package identity

import (
	"context"
	"slices"
	"strings"

	"github.com/strongroom/strongroom/internal/engine"
	"github.com/strongroom/strongroom/internal/storage"
)

// maxAncestors bounds the groups above one group: every request of a member looks
// at them all.
const maxAncestors = 256

// Groups are the groups of one namespace, with their aliases.
type Groups struct {
	index
	records *storage.Cache[*Group]
	ns      string
}

// gone is where the deleted groups of all namespaces wait to be tidied up after:
// those at rest cost nothing.
const gone = "ns/root/identity/group/gone/"

func (s *Groups) goneKey(group string) string {
	if s.ns == "root" {
		return gone + group
	}
	return gone + group + "." + s.ns
}

// Group returns the group with that ID; nil for none.
func (s *Groups) Group(ctx context.Context, tx *storage.Tx, id string) (*Group, error) {
	g, _, err := s.group(ctx, tx, id)
	return g, err
}

func (s *Groups) group(ctx context.Context, tx *storage.Tx, id string) (*Group, uint64, error) {
	if id == "" {
		return nil, 0, nil
	}
	key := s.idKey(id)
	return s.records.Get(ctx, tx, key, key, decode[Group])
}

// GroupByName returns the group of that name; nil for none.
func (s *Groups) GroupByName(ctx context.Context, tx *storage.Tx, name string) (*Group, error) {
	g, err := s.pointedGroup(ctx, tx, s.nameKey(name))
	if err != nil || g == nil || !sameName(g.Name, name) { // see checkNameFree
		return nil, err
	}
	return g, nil
}

// GroupByAlias returns the group that has the alias with that ID; nil for none.
func (s *Groups) GroupByAlias(ctx context.Context, tx *storage.Tx, id string) (*Group, error) {
	return s.pointedGroup(ctx, tx, s.aliasKey(id))
}

// GroupByLogin returns the group that is called name in the mount with that
// accessor; nil for none.
func (s *Groups) GroupByLogin(ctx context.Context, tx *storage.Tx, accessor, name string) (*Group, error) {
	id, err := s.aliasOwner(ctx, tx, accessor, name)
	if err != nil {
		return nil, err
	}
	return s.Group(ctx, tx, id)
}

func (s *Groups) aliases(ctx context.Context, tx *storage.Tx, id string) ([]Alias, error) {
	g, err := s.Group(ctx, tx, id)
	if g == nil || g.Alias == nil {
		return nil, err
	}
	return []Alias{*g.Alias}, err
}

func (s *Groups) pointedGroup(ctx context.Context, tx *storage.Tx, key string) (*Group, error) {
	id, err := s.readID(ctx, tx, key)
	if err != nil {
		return nil, err
	}
	return s.Group(ctx, tx, id)
}

// NewGroup is a group to fill and put. Without a name it gets one.
func NewGroup(name string, external bool) *Group {
	g := &Group{ID: newID(), Name: name, External: external, Created: now()}
	if name == "" {
		g.Name = "group_" + g.ID[:8]
	}
	return g
}

// PutGroup stores g, which was old before; nil: it is new. It refuses a name that
// another group has, members that do not exist, a circle of groups, and too many ancestors.
func (s *Groups) PutGroup(ctx context.Context, tx *storage.Tx, old, g *Group) error {
	if err := CheckName(g.Name); err != nil {
		return err
	}
	if old == nil || Fold(old.Name) != Fold(g.Name) {
		other, err := s.pointedGroup(ctx, tx, s.nameKey(g.Name))
		if other != nil {
			err = checkNameFree("group", g.Name, other.Name)
		}
		if err != nil {
			return err
		}
		if old != nil {
			tx.Delete(s.nameKey(old.Name))
		}
		tx.Put(s.nameKey(g.Name), []byte(g.ID))
	}
	slices.Sort(g.Children)
	g.Children = slices.Compact(g.Children)
	var before []string
	if old != nil {
		before, g.ModifyIndex = old.Children, old.nextIndex()
	}
	if err := s.adopt(ctx, tx, g, before); err != nil {
		return err
	}
	if err := s.saveGroup(tx, g); err != nil {
		return err
	}

	added := slices.DeleteFunc(slices.Clone(g.Children), func(id string) bool { return slices.Contains(before, id) })
	return s.checkAncestors(ctx, tx, added)
}

func (g *Group) nextIndex() uint64 { return max(g.ModifyIndex, 1) + 1 }

func (s *Groups) saveGroup(tx *storage.Tx, g *Group) error {
	g.Updated = now()
	return storage.PutJSON(tx, s.idKey(g.ID), g)
}

// adopt writes g's place into the groups that have become, or are no longer, its
// members. All that says that no circle arises is read here, so that of two
// requests which would close one together, one conflicts and runs again.
func (s *Groups) adopt(ctx context.Context, tx *storage.Tx, g *Group, before []string) error {
	above, err := s.above(ctx, tx, []string{g.ID})
	if err != nil {
		return err
	}
	for _, id := range before {
		if slices.Contains(g.Children, id) {
			continue
		}
		if err := s.relate(ctx, tx, id, func(c *Group) { c.Parents = without(c.Parents, g.ID) }); err != nil {
			return err
		}
	}
	for _, id := range g.Children {
		if id == g.ID || slices.ContainsFunc(above, func(x *Group) bool { return x.ID == id }) {
			return engine.Invalidf("cyclic relationship detected for group ID %q: it would be a member of itself", id)
		}
		if slices.Contains(before, id) {
			continue
		}
		child, err := s.Group(ctx, tx, id)
		if err != nil {
			return err
		}
		if child == nil {
			return engine.Invalidf("invalid group ID %q", id)
		}
		if err := s.relate(ctx, tx, id, func(c *Group) { c.Parents = append(c.Parents, g.ID) }); err != nil {
			return err
		}
	}
	return nil
}

// relate changes the record of a group, if there is one.
func (s *Groups) relate(ctx context.Context, tx *storage.Tx, id string, change func(*Group)) error {
	g, err := s.Group(ctx, tx, id)
	if err != nil || g == nil {
		return err
	}
	next := g.Clone()
	change(next)
	next.ModifyIndex = g.nextIndex()
	return s.saveGroup(tx, next)
}

func without(ids []string, id string) []string {
	return slices.DeleteFunc(slices.Clone(ids), func(x string) bool { return x == id })
}

// appendNew appends those of ids that list does not have yet.
func appendNew(list, ids []string) []string {
	for _, id := range ids {
		if !slices.Contains(list, id) {
			list = append(list, id)
		}
	}
	return list
}

// checkAncestors fails if one of these groups, or a group below them, has too many ancestors. Its members could send no request.
func (s *Groups) checkAncestors(ctx context.Context, tx *storage.Tx, ids []string) error {
	queue := slices.Clone(ids)
	for i := 0; i < len(queue); i++ {
		g, err := s.Group(ctx, tx, queue[i])
		if err != nil {
			return err
		}
		if g == nil {
			continue
		}

		queue = appendNew(queue, g.Children)
		if len(g.Children) > 0 { // they have more ancestors than g
			continue
		}
		if _, err := s.above(ctx, tx, []string{g.ID}); err != nil {
			return err
		}
	}
	return nil
}

// above returns the groups with these IDs and all that they are members of, each
// once, by ID. IDs of no group are passed over.
func (s *Groups) above(ctx context.Context, tx *storage.Tx, ids []string) ([]*Group, error) {
	groups, _, err := s.aboveAt(ctx, tx, ids)
	return groups, err
}

// aboveAt is above with the versions that the answer depends on, in an order that
// depends on these and ids alone.
func (s *Groups) aboveAt(ctx context.Context, tx *storage.Tx, ids []string) (groups []*Group, versions []uint64, err error) {
	queue := appendNew(nil, ids)
	limit := len(queue) + maxAncestors
	for i := 0; i < len(queue); i++ {
		g, version, err := s.group(ctx, tx, queue[i])
		if err != nil {
			return nil, nil, err
		}

		versions = append(versions, version)
		if g == nil {
			continue
		}

		groups = append(groups, g)
		queue = appendNew(queue, g.Parents)
		if len(queue) > limit {
			return nil, nil, engine.Invalidf("too many nested groups: a group can have at most %d ancestors", maxAncestors)
		}
	}

	slices.SortFunc(groups, func(a, b *Group) int { return strings.Compare(a.ID, b.ID) })
	return groups, versions, nil
}

// DeleteGroup deletes g. It is gone for everybody at once; its members' records
// are tidied by Sweep.
func (s *Groups) DeleteGroup(ctx context.Context, tx *storage.Tx, g *Group) error {
	for _, id := range g.Parents {
		if err := s.relate(ctx, tx, id, func(p *Group) { p.Children = without(p.Children, g.ID) }); err != nil {
			return err
		}
	}
	for _, id := range g.Children {
		if err := s.relate(ctx, tx, id, func(c *Group) { c.Parents = without(c.Parents, g.ID) }); err != nil {
			return err
		}
	}
	if g.Alias != nil {
		if err := s.unindexAlias(ctx, tx, *g.Alias, g.ID); err != nil {
			return err
		}
	}
	tx.Delete(s.nameKey(g.Name))
	tx.Delete(s.idKey(g.ID))
	tx.Put(s.goneKey(g.ID), nil)
	return nil
}

// PutGroupAlias gives the external group with the ID owner the alias a in place of
// what it has, and takes it from who has the alias with that ID.
func (s *Groups) PutGroupAlias(ctx context.Context, tx *storage.Tx, owner string, a Alias) error {
	if err := checkAlias(a.Name); err != nil {
		return err
	}
	g, err := s.Group(ctx, tx, owner)
	switch {
	case err != nil:
		return err
	case g == nil:
		return engine.Invalidf("invalid group ID given in 'canonical_id'")
	case !g.External:
		return engine.Invalidf("alias can't be set on an internal group")
	}
	if err := s.DeleteGroupAlias(ctx, tx, a.ID); err != nil {
		return err
	}
	if g.Alias != nil {
		if err := s.unindexAlias(ctx, tx, *g.Alias, g.ID); err != nil {
			return err
		}
	}
	if taken, err := s.aliasOwner(ctx, tx, a.Accessor, a.Name); err != nil {
		return err
	} else if taken != "" && taken != g.ID { // g's record still has the alias that a replaces
		return engine.Invalidf("group alias name %q is already in use in this mount", a.Name)
	}
	a.Updated = now()
	if err := s.indexAlias(ctx, tx, a, g.ID); err != nil {
		return err
	}
	return s.relate(ctx, tx, g.ID, func(next *Group) { next.Alias = &a })
}

// DeleteGroupAlias deletes the alias with that ID; one that is not there is no error.
func (s *Groups) DeleteGroupAlias(ctx context.Context, tx *storage.Tx, id string) error {
	g, err := s.GroupByAlias(ctx, tx, id)
	if err != nil || g == nil {
		return err
	}
	if err := s.unindexAlias(ctx, tx, *g.Alias, g.ID); err != nil {
		return err
	}
	return s.relate(ctx, tx, g.ID, func(next *Group) { next.Alias = nil })
}

// GroupIDs lists all groups.
func (s *Groups) GroupIDs(ctx context.Context, tx *storage.Tx) ([]string, error) {
	return s.list(ctx, tx, "id/")
}

// GroupNames lists the names of all groups.
func (s *Groups) GroupNames(ctx context.Context, tx *storage.Tx) ([]string, error) {
	return s.listNames(ctx, tx, func(id string) (string, error) {
		g, err := s.Group(ctx, tx, id)
		if err != nil || g == nil {
			return "", err
		}
		return g.Name, nil
	})
}

// GroupAliasIDs lists all aliases of groups.
func (s *Groups) GroupAliasIDs(ctx context.Context, tx *storage.Tx) ([]string, error) {
	return s.list(ctx, tx, "alias/")
}
