// Package identity owns who callers are beyond their tokens: entities, the
// aliases by which auth methods know them, and groups, all in one namespace. It
// says which policies an entity has by itself and by its groups; it judges none,
// and knows no token. The rules are those of
// https://developer.hashicorp.com/vault/docs/concepts/identity; ADR 16 says where
// they are narrower.
package identity

import (
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"time"
	"unicode"
	"unicode/utf8"
	"uuid"

	"github.com/strongroom/strongroom/internal/engine"
	"github.com/strongroom/strongroom/internal/storage"
)

// Entity is one caller, by whichever method it logs in. A read Entity is shared
// and never changed; see Clone. Times are Unix, in nanoseconds.
type Entity struct {
	ID       string            `json:"id"`
	Name     string            `json:"name"` // unique whatever its case
	Metadata map[string]string `json:"metadata,omitempty"`
	Policies []string          `json:"policies,omitempty"`
	Disabled bool              `json:"disabled,omitempty"` // its tokens are refused, but live on
	Created  int64             `json:"created"`
	Updated  int64             `json:"updated"`
	Aliases  []Alias           `json:"aliases,omitempty"` // at most one a mount
	// Groups are the IDs of the groups it is a member of itself. A group that is
	// gone may still stand here.
	Groups []string `json:"groups,omitempty"`
	Merged []string `json:"merged,omitempty"` // IDs of the entities that became this one
	// ExternalID is its unique ID in another system, by which a write can find it.
	ExternalID string `json:"external_id,omitempty"`
	// Written is Policies as the caller spelled them, if that differs. It is only shown.
	Written []string `json:"written_policies,omitempty"`
}

// Alias is an entity's name in an auth method, or a group's.
type Alias struct {
	ID         string            `json:"id"`
	Accessor   string            `json:"accessor"` // of the mount
	Name       string            `json:"name"`     // unique in its mount, by SameAlias
	Metadata   map[string]string `json:"metadata,omitempty"`
	Custom     map[string]string `json:"custom,omitempty"`
	Created    int64             `json:"created"`
	Updated    int64             `json:"updated"`
	MergedFrom []string          `json:"merged_from,omitempty"` // entities it belonged to
	// ExternalID and Issuer name the caller in another system. They are set at creation, and only shown.
	ExternalID string `json:"external_id,omitempty"`
	Issuer     string `json:"issuer,omitempty"`
}

// Group is a set of entities and groups. Its members by entity are keys of their
// own (see docs/format/identity.md): a large group costs a login nothing.
type Group struct {
	ID       string            `json:"id"`
	Name     string            `json:"name"`
	External bool              `json:"external,omitempty"` // auth methods say who is a member
	Metadata map[string]string `json:"metadata,omitempty"`
	Policies []string          `json:"policies,omitempty"`
	Created  int64             `json:"created"`
	Updated  int64             `json:"updated"`
	Children []string          `json:"children,omitempty"` // IDs of the groups that are members
	Parents  []string          `json:"parents,omitempty"`  // IDs of the groups it is a member of
	Alias    *Alias            `json:"alias,omitempty"`    // of an external one
	// ModifyIndex counts the writes of the record; 0 stands for 1. It is only shown.
	ModifyIndex uint64 `json:"modify_index,omitempty"`
	// Written is Policies as the caller spelled them, if that differs. It is only shown.
	Written []string `json:"written_policies,omitempty"`
}

// Clone is a copy of e to change and put.
func (e *Entity) Clone() *Entity {
	c := *e
	c.Policies, c.Aliases, c.Groups, c.Merged = slices.Clone(e.Policies), slices.Clone(e.Aliases), slices.Clone(e.Groups), slices.Clone(e.Merged)
	return &c
}

// Clone is a copy of g to change and put.
func (g *Group) Clone() *Group {
	c := *g
	c.Policies, c.Children, c.Parents = slices.Clone(g.Policies), slices.Clone(g.Children), slices.Clone(g.Parents)
	return &c
}

// Store keeps the identities of one namespace. Safe for concurrent use.
type Store struct {
	*Entities
	*Groups
	members memberKeys
}

// How many are kept decoded, up to twice as many.
const (
	cachedEntities = 10_000
	cachedGroups   = 1_000
	cachedNames    = 10_000
)

// Open returns the identities of namespace ns.
func Open(ns string) *Store {
	names := storage.NewCache[string](cachedNames)
	return open(ns, storage.NewCache[*Entity](cachedEntities), storage.NewCache[*Group](cachedGroups), names)
}

// In returns the identities of namespace ns, which share the memory of s.
func (s *Store) In(ns string) *Store {
	return open(ns, s.Entities.records, s.Groups.records, s.Entities.names)
}

func open(ns string, entities *storage.Cache[*Entity], groups *storage.Cache[*Group], names *storage.Cache[string]) *Store {
	below := "ns/" + ns + "/identity/"
	members := memberKeys(below + "group/member/")
	e, g := &Entities{records: entities, members: members}, &Groups{records: groups, ns: ns}
	e.index, g.index = index{below + "entity/", names, e.aliases}, index{below + "group/", names, g.aliases}
	return &Store{Entities: e, Groups: g, members: members}
}

// Fold trims and lowercases a name. That is the form of policy names, and of entity and group names in storage keys.
// It must not decide whether two logins are the same: see SameAlias.
func Fold(name string) string { return strings.ToLower(strings.TrimSpace(name)) }

// sameName reports whether two names refer to the same entity or group.
func sameName(a, b string) bool {
	a, b = strings.ToLower(a), strings.ToLower(b) // as in storage keys: strings.EqualFold would also match "ſ" with "s"
	return a == b
}

const maxName = 512 // bytes

// CheckName refuses what cannot be the name of an entity or a group.
func CheckName(name string) error {
	switch {
	case Fold(name) == "":
		return engine.Invalidf("the name is empty")
	case len(name) > maxName:
		return engine.Invalidf("the name is longer than %d bytes", maxName)
	case !utf8.ValidString(name) || strings.ContainsFunc(name, func(r rune) bool { return !unicode.IsPrint(r) }):
		return engine.Invalidf("a name must consist of printable characters")
	case strings.HasSuffix(Fold(name), "/"):
		return engine.Invalidf("a name cannot end with a slash")
	case Fold(name) == "." || Fold(name) == "..":
		return engine.Invalidf("the name cannot be %q", name)
	}
	return nil
}

// CheckPolicies brings names of policies to the form that tokens have them in,
// and refuses those that no entity or group may have.
func CheckPolicies(names []string) ([]string, error) {
	out := make([]string, 0, len(names))
	for _, n := range names {
		switch n = Fold(n); n {
		case "":
			continue
		case "root", "response-wrapping":
			return nil, engine.Invalidf("policies cannot contain %s", n)
		}
		out = append(out, n)
	}
	slices.Sort(out)
	return slices.Compact(out), nil
}

// Spelling returns the value of Written for policies that were given as names and are stored as folded.
func Spelling(names, folded []string) []string {
	written := slices.DeleteFunc(slices.Compact(slices.Sorted(slices.Values(names))), func(n string) bool { return Fold(n) == "" })
	if slices.Equal(written, slices.Compact(slices.Sorted(slices.Values(folded)))) {
		return nil
	}
	return written
}

func newID() string { return uuid.NewV4().String() }

func now() int64 { return time.Now().UnixNano() }

func decode[T any](b []byte) (*T, error) {
	v := new(T)
	if err := json.Unmarshal(b, v); err != nil {
		return nil, fmt.Errorf("identity: decode a record: %w", err)
	}
	return v, nil
}
