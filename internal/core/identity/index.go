package identity

import (
	"context"
	"crypto/sha256"
	"encoding/base64"
	"slices"
	"strings"

	"github.com/strongroom/strongroom/internal/storage"
)

// index finds the records of a kind. What entities and groups have alike is stored
// alike, below its prefix.
type index struct {
	prefix string                 // "ns/root/identity/entity/"
	names  *storage.Cache[string] // of keys whose value is an ID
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

// externalKey holds the ID of the entity with that external ID.
func (x index) externalKey(id string) string { return x.prefix + "external/" + digest(id) }

func digest(text string) string {
	sum := sha256.Sum256([]byte(text))
	return base64.RawURLEncoding.EncodeToString(sum[:])
}

// loginKey is where the owner of a name in a mount stands. Names are hashed: they
// come from outside, of any length and with any character.
func (x index) loginKey(accessor, name string) string {
	return x.prefix + "login/" + accessor + "/" + digest(Fold(name))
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

// dropAlias deletes the keys of a.
func (x index) dropAlias(tx *storage.Tx, a Alias) {
	tx.Delete(x.aliasKey(a.ID))
	tx.Delete(x.loginKey(a.Accessor, a.Name))
}

// pointAlias writes the keys of a, which belongs to owner.
func (x index) pointAlias(tx *storage.Tx, a Alias, owner string) {
	tx.Put(x.aliasKey(a.ID), []byte(owner))
	tx.Put(x.loginKey(a.Accessor, a.Name), []byte(owner))
}
