package namespace

import (
	"maps"

	"github.com/strongroom/strongroom/engine"
	"github.com/strongroom/strongroom/internal/storage"
)

// Adopted is a namespace imported from another server.
type Adopted struct {
	Namespace
	Record
}

// Adopt adds imported namespaces, keeping their IDs. t must have been loaded in tx.
func (t *Tree) Adopt(tx *storage.Tx, adopted []Adopted) error {
	if len(adopted) == 0 {
		return nil
	}
	all := maps.Clone(t.byID)
	for _, a := range adopted {
		if all[a.ID] != nil || t.byPath[a.Path] != nil {
			return engine.Invalidf("the namespace %q already exists: delete it first", a.Path)
		}
		n := a.Namespace
		all[a.ID] = &n
		if err := storage.PutJSON(tx, recordPrefix+a.ID, a.Record); err != nil {
			return err
		}
	}
	if len(all) > MaxNumber {
		return engine.Invalidf("there would be %d namespaces, but the limit is %d", len(all), MaxNumber)
	}
	return save(tx, all)
}
