package lease

import (
	"context"
	"iter"
	"strings"

	"github.com/strongroom/strongroom/internal/storage"
)

const movedPrefix = "lease/moved/"

// Moved is a queued revocation of the leases and tokens under a mount's former path. It identifies the mount, because another mount may
// already issue leases at that path.
type Moved struct {
	Namespace string
	ID        string // of the move
	Mount     string // UUID
	Path      string
}

func (m Moved) key() string {
	return movedPrefix + m.Namespace + "/" + m.ID + "/" + m.Mount + "/" + m.Path
}

// Add queues the revocation.
func (m Moved) Add(tx *storage.Tx) { tx.Put(m.key(), nil) }

func (m Moved) Remove(tx *storage.Tx) { tx.Delete(m.key()) }

func (m Moved) Pending(ctx context.Context, tx *storage.Tx) (bool, error) {
	e, err := tx.Get(ctx, m.key())
	return e.Exists(), err
}

// AllMoved yields the queue of all namespaces.
func AllMoved(ctx context.Context, store storage.Store) iter.Seq2[Moved, error] {
	return func(yield func(Moved, error) bool) {
		for key, err := range store.Keys(ctx, movedPrefix, "") {
			ns, rest, _ := strings.Cut(strings.TrimPrefix(key, movedPrefix), "/")
			id, rest, _ := strings.Cut(rest, "/")
			mount, path, _ := strings.Cut(rest, "/")
			if !yield(Moved{ns, id, mount, path}, err) {
				return
			}
		}
	}
}
