package identity

import (
	"context"
	"slices"
	"unicode/utf8"

	"github.com/strongroom/strongroom/internal/engine"
	"github.com/strongroom/strongroom/internal/storage"
)

// SameAlias reports whether two names in an auth method are the same alias. As in Vault, they may differ only in case.
func SameAlias(a, b string) bool {
	return utf8.ValidString(a) && utf8.ValidString(b) && engine.FoldCase(a) == engine.FoldCase(b)
}

// loginKey holds the ID of the alias's owner. The name is hashed, because it can have any length and any character.
func (x index) loginKey(accessor, name string) string {
	return x.prefix + "login/" + accessor + "/" + digest(engine.FoldCase(name))
}

// legacyLoginKey is the only key of an alias from the time when names were trimmed. For most names, it equals loginKey. But "mira " has
// the legacy key of "mira", so a key proves nothing until the owner's record confirms the name.
func (x index) legacyLoginKey(accessor, name string) string { return x.loginKey(accessor, Fold(name)) }

// aliasOwner returns the ID of the entity or group that has the alias, or "".
func (x index) aliasOwner(ctx context.Context, tx *storage.Tx, accessor, name string) (string, error) {
	for _, key := range slices.Compact([]string{x.loginKey(accessor, name), x.legacyLoginKey(accessor, name)}) {
		owner, aliases, err := x.aliasesAt(ctx, tx, key)
		if err != nil {
			return "", err
		}
		if slices.ContainsFunc(aliases, func(a Alias) bool { return a.Accessor == accessor && SameAlias(a.Name, name) }) {
			return owner, nil
		}
	}
	return "", nil
}

// aliasesAt returns the owner ID stored at key, and those of the owner's aliases that map to key, in its current or legacy form.
func (x index) aliasesAt(ctx context.Context, tx *storage.Tx, key string) (owner string, found []Alias, err error) {
	owner, err = x.readID(ctx, tx, key)
	if err != nil {
		return "", nil, err
	}
	if owner == "" {
		return "", nil, nil
	}

	aliases, err := x.aliasesOf(ctx, tx, owner)
	found = slices.DeleteFunc(slices.Clone(aliases), func(a Alias) bool {
		return x.loginKey(a.Accessor, a.Name) != key && x.legacyLoginKey(a.Accessor, a.Name) != key
	})
	return owner, found, err
}

// indexAlias writes the keys of a. The caller has checked that no other alias has its name.
func (x index) indexAlias(ctx context.Context, tx *storage.Tx, a Alias, owner string) error {
	key := x.loginKey(a.Accessor, a.Name)
	holder, held, err := x.aliasesAt(ctx, tx, key)
	if err != nil {
		return err
	}

	// The key of "mira" may be the legacy key of "mira ", which then needs its own.
	for _, other := range held {
		if !SameAlias(other.Name, a.Name) {
			tx.Put(x.loginKey(other.Accessor, other.Name), []byte(holder))
		}
	}

	tx.Put(key, []byte(owner))
	tx.Put(x.aliasKey(a.ID), []byte(owner))
	return nil
}

// unindexAlias deletes the keys of a. It keeps a legacy key that another alias uses.
func (x index) unindexAlias(ctx context.Context, tx *storage.Tx, a Alias, owner string) error {
	legacy := x.legacyLoginKey(a.Accessor, a.Name)
	legacyOwner, legacyAliases, err := x.aliasesAt(ctx, tx, legacy)
	if err != nil {
		return err
	}

	// An imported entity can have several aliases in one mount.
	needsLegacyKey := func(other Alias) bool { return other.ID != a.ID && x.loginKey(other.Accessor, other.Name) == legacy }
	if legacyOwner == owner && !slices.ContainsFunc(legacyAliases, needsLegacyKey) {
		tx.Delete(legacy)
	}

	tx.Delete(x.loginKey(a.Accessor, a.Name))
	tx.Delete(x.aliasKey(a.ID))
	return nil
}
