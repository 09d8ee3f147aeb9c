package namespace

import (
	"context"
	"crypto/rand"
	"encoding/json"
	"fmt"
	"slices"

	"github.com/strongroom/strongroom/internal/storage"
)

// Key stores the whole tree, or the head of its log (docs/format/namespace.md). Every change to the tree writes it.
const Key = "core/namespaces"

const (
	logPrefix = "core/namespace/log/"
	// logThreshold is the most namespaces that are always stored as a single value.
	logThreshold = 256
	// compactionRatio limits a log to one entry for so many namespaces. This bounds the cost of loading it,
	// and spreads the cost of compaction equally over the changes, whatever the size of the tree.
	compactionRatio = 8
	// maxOverhead bounds the size of a namespace's JSON, without its path.
	maxOverhead = 64
)

// entry is a change to a tree. The single value and a log's first entry are changes to the empty tree.
type entry struct {
	Namespaces []Namespace `json:"namespaces"`         // added or replaced, sorted by path
	Removed    string      `json:"removed,omitempty"`  // a namespace ID
	Previous   string      `json:"previous,omitempty"` // an entry ID
}

// position is the end of a log. Entry IDs are random, so equal positions mean equal trees, even across a rollback.
type position struct {
	Last   string `json:"last"`   // an entry ID; "" if there is no log
	Length int    `json:"length"` // in entries
}

// head is the value of Key while the tree is a log.
type head struct {
	// Guard is a string where the single value has an array, which tells the two forms apart.
	Guard string `json:"namespaces"`
	position
}

// decode returns the tree for a value of Key. get reads log entries, but only those that t does not have yet.
func (t *Tree) decode(value []byte, get func(key string) ([]byte, error)) (*Tree, error) {
	var whole entry
	err := json.Unmarshal(value, &whole)
	if err == nil {
		return emptyTree(t.forest).apply(whole), nil
	}

	var h head
	headErr := json.Unmarshal(value, &h)
	if headErr != nil || h.Guard != "log" || h.Last == "" {
		return nil, fmt.Errorf("namespace: decode the tree: %w", err)
	}

	// Read the log backwards, to t's position or to its first entry.
	var entries []entry
	at := h.position
	for at != t.log && at.Length > 0 {
		var e entry
		value, err := get(logPrefix + at.Last)
		if err != nil {
			return nil, err
		}
		if err := json.Unmarshal(value, &e); err != nil {
			return nil, fmt.Errorf("namespace: the record %s is missing or damaged: %w", logPrefix+at.Last, err)
		}
		entries = append(entries, e)
		at = position{e.Previous, at.Length - 1}
	}

	if readWholeLog := at == (position{}); readWholeLog {
		t = emptyTree(t.forest)
	} else if at != t.log {
		return nil, fmt.Errorf("namespace: the log is damaged: it has more than %d entries", h.Length)
	}

	slices.Reverse(entries)
	t = t.apply(entries...)
	t.log = h.position
	return t, nil
}

// apply returns a copy of t with the changes.
func (t *Tree) apply(changes ...entry) *Tree {
	next := &Tree{root: t.root, byPath: t.byPath.clone(), byID: t.byID.clone(), size: t.size, forest: t.forest}
	for _, e := range changes {
		if n := next.byID.get(e.Removed); n != nil {
			next.byID.set(n.ID, nil)
			next.byPath.set(n.Path, nil)
			next.size -= len(n.Path) + maxOverhead
		}

		for i := range e.Namespaces {
			n := &e.Namespaces[i]
			if n.Root() {
				next.root = n
				continue
			}
			if next.byID.get(n.ID) == nil {
				next.size += len(n.Path) + maxOverhead
			}
			next.byID.set(n.ID, n)
			next.byPath.set(n.Path, n)
		}
	}
	return next
}

// asEntry returns t as one entry. It includes the root only if that is locked.
func (t *Tree) asEntry() entry {
	var e entry
	if t.root.Locked {
		e.Namespaces = append(e.Namespaces, *t.root)
	}
	for _, n := range t.Below(t.root, false) {
		e.Namespaces = append(e.Namespaces, *n)
	}
	return e
}

// wantsLog reports whether changes to t go to a log. A tree near the size limit of a batch stays a single value,
// so that it never grows too large to compact.
func (t *Tree) wantsLog() bool {
	return t.byID.count > logThreshold && t.size < storage.MaxBatch/2
}

// save stores a change to t, which must have been loaded in tx. A transaction can save only one change.
func (t *Tree) save(ctx context.Context, tx *storage.Tx, change entry) error {
	useLog := t.wantsLog()
	at := t.log
	needsCompaction := at.Length > t.byID.count/compactionRatio
	if !useLog || at.Length == 0 || needsCompaction {
		// Write the whole tree, as the single value or as the first entry of a new log.
		if err := deleteLog(ctx, tx); err != nil {
			return err
		}
		change = t.apply(change).asEntry()
		at = position{}
	}

	if !useLog {
		return storage.PutJSON(tx, Key, change)
	}

	change.Previous = at.Last
	at = position{rand.Text(), at.Length + 1}
	if err := storage.PutJSON(tx, logPrefix+at.Last, change); err != nil {
		return err
	}
	return storage.PutJSON(tx, Key, head{"log", at})
}

func deleteLog(ctx context.Context, tx *storage.Tx) error {
	for key, err := range tx.Keys(ctx, logPrefix, "") {
		if err != nil {
			return err
		}
		if _, err := tx.Version(ctx, key); err != nil { // an import can delete only keys that it has read
			return err
		}
		tx.Delete(key)
	}
	return nil
}
