package namespace

import (
	"context"

	"github.com/strongroom/strongroom/internal/engine"
	"github.com/strongroom/strongroom/internal/storage"
)

// Adopted is a namespace imported from another server.
type Adopted struct {
	Namespace
	Record
}

// Adopt adds imported namespaces, keeping their IDs. t must have been loaded in tx.
func (t *Tree) Adopt(ctx context.Context, tx *storage.Tx, adopted []Adopted) error {
	if len(adopted) == 0 {
		return nil
	}

	var change entry
	seen := map[string]bool{}
	for _, a := range adopted {
		isDuplicate := seen[a.ID] || seen[a.Path]
		exists := t.ByID(a.ID) != nil || t.byPath.get(a.Path) != nil
		if isDuplicate || exists {
			return engine.Invalidf("the namespace %q already exists: delete it first", a.Path)
		}
		seen[a.ID], seen[a.Path] = true, true

		change.Namespaces = append(change.Namespaces, a.Namespace)
		if err := storage.PutJSON(tx, recordPrefix+a.ID, a.Record); err != nil {
			return err
		}
	}

	if total := t.byID.count + len(adopted); total > MaxNumber {
		return engine.Invalidf("there would be %d namespaces, but the limit is %d", total, MaxNumber)
	}
	return t.save(ctx, tx, change)
}
