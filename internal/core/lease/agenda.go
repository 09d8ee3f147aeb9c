package lease

import (
	"context"
	"sync"
	"time"

	"github.com/strongroom/strongroom/internal/storage"
)

// Agenda finds the mounts' queues that have due items. It follows the changes of the due index, so that it need not read
// the other queues every second. Safe for concurrent use.
type Agenda struct {
	store storage.Store
	kind  string

	mu      sync.Mutex
	version uint64 // of the due index; 0: unknown
	// notBefore has every queue that had items at that version. None of them is due before this Unix time.
	notBefore map[MountQueue]int64
}

// NewLeaseAgenda returns an Agenda of the queues that [Queues] lists.
func NewLeaseAgenda(store storage.Store) *Agenda { return &Agenda{store: store, kind: queueKind} }

// NewWorkAgenda returns an Agenda of the queues that [WorkQueues] lists.
func NewWorkAgenda(store storage.Store) *Agenda { return &Agenda{store: store, kind: workKind} }

// Due returns the queues that have an item that is due at now, in no particular order.
func (a *Agenda) Due(ctx context.Context, now time.Time) ([]MountQueue, error) {
	a.mu.Lock()
	defer a.mu.Unlock()
	if err := a.update(ctx); err != nil {
		return nil, err
	}

	var due []MountQueue
	for q, notBefore := range a.notBefore {
		if notBefore > now.Unix() {
			continue
		}

		first, found, err := firstItem(ctx, a.store, q.Kind)
		if err != nil {
			return nil, err
		}
		if !found {
			delete(a.notBefore, q)
			continue
		}

		a.notBefore[q] = first.At
		if first.At <= now.Unix() {
			due = append(due, q)
		}
	}
	return due, nil
}

// update takes the version before it reads any queue, so the next update sees every item that this one misses.
func (a *Agenda) update(ctx context.Context) error {
	changes, err := a.store.FolderChanges(ctx, duePrefix, a.version)
	if err != nil {
		return err
	}

	bothKnown := a.version != 0 && changes.Version != 0
	switch {
	case bothKnown && changes.Version == a.version:
		return nil
	case bothKnown && changes.Complete:
		err = a.follow(changes.Moves)
	default:
		err = a.reload(ctx)
	}
	if err != nil {
		a.version = 0
		return err
	}

	a.version = changes.Version
	return nil
}

// follow notes the new items. A deleted item only makes Due read its queue too early.
func (a *Agenda) follow(moves []storage.Move) error {
	for _, move := range moves {
		if move.Gone {
			continue
		}

		it, err := parseDue(move.Key)
		if err != nil {
			return err
		}
		q, ok := parseQueue(it.Kind, a.kind)
		if !ok {
			continue
		}

		if notBefore, known := a.notBefore[q]; !known || it.At < notBefore {
			a.notBefore[q] = it.At
		}
	}
	return nil
}

// reload lists the queues, and has Due read each.
func (a *Agenda) reload(ctx context.Context) error {
	all, err := queues(ctx, a.store, a.kind)
	if err != nil {
		return err
	}

	a.notBefore = make(map[MountQueue]int64, len(all))
	for _, q := range all {
		a.notBefore[q] = 0
	}
	return nil
}

func firstItem(ctx context.Context, store storage.Store, kind string) (first Item, found bool, err error) {
	for it, err := range Queue(ctx, store, kind) {
		return it, err == nil, err
	}
	return Item{}, false, nil
}
