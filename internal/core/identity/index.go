package identity

import (
	"context"
	"crypto/sha256"
	"encoding/base64"
	"slices"
	"strings"

	"github.com/strongroom/strongroom/internal/engine"
	"github.com/strongroom/strongroom/internal/storage"
)

// index looks up entities or groups by ID, name or alias. Both use the same key layout under their own prefix.
type index struct {
	prefix string                 // "ns/root/identity/entity/"
	names  *storage.Cache[string] // caches the keys whose value is an ID
	// aliasesOf returns the aliases in the record with that ID.
	aliasesOf func(ctx context.Context, tx *storage.Tx, id string) ([]Alias, error)
}

func (x index) idKey(id string) string    { return x.prefix + "id/" + id }
func (x index) aliasKey(id string) string { return x.prefix + "alias/" + id }

// nameKey holds the ID of the record with that name. A name with a slash is hashed, so that it adds no path segments to the key.
func (x index) nameKey(name string) string {
	if strings.Contains(name, "/") {
		return x.prefix + "hashed-name/" + digest(Fold(name))
	}
	return x.prefix + "name/" + Fold(name)
}

// checkNameFree rejects name if its key belongs to the record named holder.
func checkNameFree(kind, name, holder string) error {
	switch {
	case Fold(holder) != Fold(name): // old data may have a stale key for a name with a slash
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

// readID reads a key whose value is an ID; "" if there is none.
func (x index) readID(ctx context.Context, tx *storage.Tx, key string) (string, error) {
	id, _, err := x.names.Get(ctx, tx, key, key, func(b []byte) (string, error) { return string(b), nil })
	return id, err
}

func (x index) list(ctx context.Context, tx *storage.Tx, subPrefix string) ([]string, error) {
	return tx.View(x.prefix+subPrefix).List(ctx, "", "", 0)
}

// listNames returns the sorted names of all records. name maps an ID to its name.
func (x index) listNames(ctx context.Context, tx *storage.Tx, name func(id string) (string, error)) ([]string, error) {
	names, err := x.list(ctx, tx, "id/") // the loop replaces each ID with its name
	for i := 0; err == nil && i < len(names); i++ {
		names[i], err = name(names[i])
	}

	slices.SortFunc(names, func(a, b string) int { return strings.Compare(Fold(a), Fold(b)) })
	return slices.DeleteFunc(names, func(n string) bool { return n == "" }), err // deleted since the listing
}
