package identity

import (
	"context"
	"math/rand/v2"
	"strings"
	"testing"

	"github.com/strongroom/strongroom/internal/storage"
)

// releasedKey is the only key of an alias that was stored when names were trimmed.
func releasedKey(kind, name string) string {
	return "ns/root/identity/" + kind + "/login/a/" + digest(strings.ToLower(strings.TrimSpace(name)))
}

// aliasOps are the operations on the aliases of one kind of owner.
type aliasOps struct {
	// storeReleased stores an owner with an alias, except for the alias's login key.
	storeReleased func(ctx context.Context, tx *storage.Tx, a Alias) (string, error)
	create        func(ctx context.Context, tx *storage.Tx, a Alias) (string, error)
	remove        func(ctx context.Context, tx *storage.Tx, id string) error
	index         index
}

func opsOf(s *Store, kind string) aliasOps {
	if kind == "group" {
		return aliasOps{func(_ context.Context, tx *storage.Tx, a Alias) (string, error) {
			g := NewGroup("", true)
			g.Alias = &a
			return g.ID, s.saveGroup(tx, g)
		}, func(ctx context.Context, tx *storage.Tx, a Alias) (string, error) {
			g := NewGroup("", true)
			if err := s.PutGroup(ctx, tx, nil, g); err != nil {
				return "", err
			}
			return g.ID, s.PutGroupAlias(ctx, tx, g.ID, a)
		}, s.DeleteGroupAlias, s.Groups.index}
	}
	return aliasOps{func(_ context.Context, tx *storage.Tx, a Alias) (string, error) {
		e := NewEntity("")
		e.Aliases = []Alias{a}
		return e.ID, s.save(tx, e)
	}, func(ctx context.Context, tx *storage.Tx, a Alias) (string, error) { // as an import does
		e := NewEntity("")
		e.Aliases = []Alias{a}
		return e.ID, s.Entities.Adopt(ctx, tx, e)
	}, s.DeleteAlias, s.Entities.index}
}

// One of several similar names is stored under its legacy key. That alias keeps its owner, while the others come and go.
func TestStoredAliasesKeepTheirOwners(t *testing.T) {
	names := []string{"kit", "kit ", " kit", "kit\u00a0", "\u212ait", "k\u0130t"}
	for seed := range uint64(24) {
		kind, stored := []string{"entity", "group"}[seed%2], names[int(seed/2)%len(names)]
		b := &bench{T: t, r: rand.New(rand.NewPCG(seed, 62)), mem: storage.NewMem(), s: Open("root")}
		ops, owners, ids := opsOf(b.s, kind), map[string]string{}, map[string]string{}
		for step := range 30 {
			name := names[b.r.IntN(len(names))]
			if step == 0 {
				name = stored
			}
			if err := b.tx(func(ctx context.Context, tx *storage.Tx) (err error) {
				if owners[name] != "" {
					delete(owners, name)
					return ops.remove(ctx, tx, ids[name])
				}
				a := NewAlias("a", name)
				if ids[name] = a.ID; step > 0 {
					owners[name], err = ops.create(ctx, tx, a)
					return err
				}
				owners[name], err = ops.storeReleased(ctx, tx, a)
				tx.Put(ops.index.aliasKey(a.ID), []byte(owners[name]))
				tx.Put(releasedKey(kind, name), []byte(owners[name]))
				return err
			}); err != nil {
				t.Fatalf("seed %d, step %d, %q: %v", seed, step, name, err)
			}
			tx := storage.Begin(b.mem)
			for _, name := range names {
				if got, err := ops.index.aliasOwner(t.Context(), tx, "a", name); err != nil || got != owners[name] {
					t.Fatalf("seed %d, step %d: %q belongs to %q, want %q: %v", seed, step, name, got, owners[name], err)
				}
			}
		}
	}
}

func TestInvalidUnicodeNamesNobody(t *testing.T) {
	b := &bench{T: t, mem: storage.NewMem(), s: Open("root")}
	ctx, tx, name := t.Context(), storage.Begin(b.mem), "j\ufffdrg"
	if _, err := b.s.Bind(ctx, tx, Login{Accessor: "a", Name: name}); err == nil || !strings.Contains(err.Error(), "U+FFFD") {
		t.Errorf("a first login: %v", err)
	}
	owner, err := opsOf(b.s, "entity").create(ctx, tx, NewAlias("a", name))
	if err != nil {
		t.Fatal(err)
	}
	if e, err := b.s.Bind(ctx, tx, Login{Accessor: "a", Name: name}); err != nil || e.ID != owner {
		t.Errorf("a stored alias: %v, %v", e, err)
	}
	if SameAlias(name, "j\xf6rg") {
		t.Error("an invalid byte matches U+FFFD")
	}
}
