package lockout

import (
	"context"
	"time"

	"github.com/strongroom/strongroom/internal/storage"
)

// importedKey is the storage key of the imported lockouts. They stay in storage until the active node loads them.
const importedKey = "core/imported-lockouts"

// Lock is a user lockout imported from another server.
type Lock struct {
	Namespace string    `json:"namespace"`
	Accessor  string    `json:"accessor"`
	Alias     string    `json:"alias"`
	Until     time.Time `json:"until"`
}

func PutImported(ctx context.Context, tx *storage.Tx, locks []Lock) error {
	var existing []Lock
	if _, err := storage.GetJSON(ctx, tx, importedKey, &existing); err != nil {
		return err
	}
	return storage.PutJSON(tx, importedKey, append(existing, locks...))
}

// LoadImported moves imported lockouts from storage into g. They then behave like any other lockout.
func (g *Guard) LoadImported(ctx context.Context, store storage.Store) error {
	tx := storage.Begin(store)
	var locks []Lock
	found, err := storage.GetJSON(ctx, tx, importedKey, &locks)
	if err != nil {
		return err
	}
	if !found {
		return nil
	}

	for _, l := range locks {
		if remaining := time.Until(l.Until); remaining > 0 {
			// With a threshold of 1, this one failure locks the user out for the remaining time.
			g.Failed(Name{Namespace: l.Namespace, Accessor: l.Accessor, Alias: l.Alias}, Config{Threshold: 1, Duration: remaining})
		}
	}

	tx.Delete(importedKey)
	return tx.Commit(ctx)
}
