package activetest

import (
	"context"
	"iter"
	"slices"
	"strings"
	"sync"

	"github.com/strongroom/strongroom/internal/storage"
)

// LazyStore is an in-memory storage.Store for very many keys. It sorts new keys only for a listing, so writes take constant time.
type LazyStore struct {
	mu      sync.Mutex
	entries map[string]storage.Entry
	sorted  []string // copy-on-write; may contain deleted keys
	added   []string // not yet in sorted
	deleted int      // number of deleted keys in sorted
	version uint64
}

func NewLazy() *LazyStore { return &LazyStore{entries: map[string]storage.Entry{}} }

// Get implements storage.Store.
func (l *LazyStore) Get(_ context.Context, key string) (storage.Entry, error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	e := l.entries[key]
	e.Value = slices.Clone(e.Value)
	return e, nil
}

// Version implements storage.Store.
func (l *LazyStore) Version(_ context.Context, key string) (uint64, error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.entries[key].Version, nil
}

// FolderChanges implements storage.Store.
func (l *LazyStore) FolderChanges(context.Context, string, uint64) (storage.Changes, error) {
	return storage.Changes{}, nil
}

// Keys implements storage.Store.
func (l *LazyStore) Keys(_ context.Context, prefix, after string) iter.Seq2[string, error] {
	return func(yield func(string, error) bool) {
		keys := l.mergeKeys()
		at, found := slices.BinarySearch(keys, max(prefix, after))
		if found && after >= prefix {
			at++
		}
		for _, k := range keys[at:] {
			if !strings.HasPrefix(k, prefix) || l.has(k) && !yield(k, nil) {
				return
			}
		}
	}
}

func (l *LazyStore) has(key string) bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	_, ok := l.entries[key]
	return ok
}

// mergeKeys sorts the added keys into the others, and drops the deleted ones once they are many.
func (l *LazyStore) mergeKeys() []string {
	l.mu.Lock()
	defer l.mu.Unlock()
	if len(l.added) == 0 && l.deleted <= len(l.sorted)/8 {
		return l.sorted
	}
	slices.Sort(l.added)
	all, old := make([]string, 0, len(l.sorted)+len(l.added)), l.sorted
	add := func(k string) {
		if _, ok := l.entries[k]; ok && (len(all) == 0 || all[len(all)-1] != k) { // a recreated key is in both lists
			all = append(all, k)
		}
	}
	for _, k := range l.added {
		for len(old) > 0 && old[0] <= k {
			add(old[0])
			old = old[1:]
		}
		add(k)
	}
	for _, k := range old {
		add(k)
	}
	l.sorted, l.added, l.deleted = all, nil, 0
	return all
}

// Apply implements storage.Store.
func (l *LazyStore) Apply(_ context.Context, b storage.Batch) error {
	l.mu.Lock()
	defer l.mu.Unlock()
	for _, c := range b.Checks {
		if l.entries[c.Key].Version != c.Version {
			return storage.ErrConflict
		}
	}
	l.version++
	for _, w := range b.Writes {
		switch _, had := l.entries[w.Key]; {
		case had && w.Delete:
			l.deleted++
		case !had && !w.Delete:
			l.added = append(l.added, w.Key)
		}
		if w.Delete {
			delete(l.entries, w.Key)
		} else {
			l.entries[w.Key] = storage.Entry{Value: w.Value, Version: l.version}
		}
	}
	if b.Applied != nil {
		b.Applied(l.version)
	}
	return nil
}
