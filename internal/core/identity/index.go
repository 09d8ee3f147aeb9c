package identity

import (
	"context"
	"crypto/sha256"
	"encoding/base64"
	"slices"
	"strings"

	"github.com/strongroom/strongroom/engine"
	"github.com/strongroom/strongroom/internal/storage"
)

// index finds the records of a kind. What entities and groups have alike is stored
// alike, below its prefix.
type index struct {
	prefix string                 // "ns/root/identity/entity/"
	names  *storage.Cache[string] // of keys whose value is an ID
	// aliasesOf returns the aliases in the record with that ID.
	aliasesOf func(ctx context.Context, tx *storage.Tx, id string) ([]Alias, error)
}

func (x index) idKey(id string) string    { return x.prefix + "id/" + id }
func (x index) aliasKey(id string) string { return x.prefix + "alias/" + id }

// nameKey holds the ID of the record with that name. A name with a slash is hashed, so that it adds no folders to the storage.
func (x index) nameKey(name string) string {
	if strings.Contains(name, "/") {
		return x.prefix + "hashed-name/" + digest(Fold(name))
	}
	return x.prefix + "name/" + Fold(name)
}

// checkNameFree refuses a name whose key belongs to the record that is called holder.
func checkNameFree(kind, name, holder string) error {
	switch {
	case Fold(holder) != Fold(name): // an earlier release leaves the key of a name with a slash behind
		return nil
	case sameName(holder, name):
		return engine.Invalidf("%s name is already in use", kind)
	}
	return engine.Invalidf("%s name is already in use, as %q: names must differ in more than case and surrounding spaces", kind, holder)
}

// externalKey holds the ID of the entity with that external ID.
func (x index) externalKey(id string) string { return x.prefix + "external/" + digest(id) }

func digest(text string) string {
	sum := sha256.Sum256([]byte(text))
	return base64.RawURLEncoding.EncodeToString(sum[:])
}

// pointer reads a key whose value is an ID; "" if there is none.
func (x index) pointer(ctx context.Context, tx *storage.Tx, key string) (string, error) {
	id, _, err := x.names.Get(ctx, tx, key, key, func(b []byte) (string, error) { return string(b), nil })
	return id, err
}

// list lists what is stored by ID, by name or by alias.
func (x index) list(ctx context.Context, tx *storage.Tx, by string) ([]string, error) {
	return tx.View(x.prefix+by).List(ctx, "", "", 0)
}

// listNames returns the sorted names of all records, as name reads them.
func (x index) listNames(ctx context.Context, tx *storage.Tx, name func(id string) (string, error)) ([]string, error) {
	names, err := x.list(ctx, tx, "id/")
	for i := 0; err == nil && i < len(names); i++ {
		names[i], err = name(names[i])
	}
	slices.SortFunc(names, func(a, b string) int { return strings.Compare(Fold(a), Fold(b)) })
	return slices.DeleteFunc(names, func(n string) bool { return n == "" }), err // deleted since the listing
}
