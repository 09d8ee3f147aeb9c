package storage

import (
	"context"
	"strings"
	"sync"
)

// Listings caches folder listings, and updates them with the changes that the store reports. Safe for concurrent use.
type Listings struct {
	limit int // bytes per generation

	mu         sync.Mutex
	young, old map[Folder]cachedListing // by full path; two generations, as in Cache
	size       int                      // bytes in young
}

// cachedListing includes every change of a folder up to version. It may include later ones, which are safe to apply again.
type cachedListing struct {
	version uint64
	names   Names
}

// NewListings returns a cache of at most limit bytes.
func NewListings(limit int) *Listings {
	return &Listings{limit: limit / 2, young: map[Folder]cachedListing{}} // half for each generation
}

// Get returns all names of f, as v.Names does.
func (l *Listings) Get(ctx context.Context, v View, f Folder) (Names, error) {
	f.Path = v.prefix + f.Path
	cached := l.find(f) // before FolderChanges, so that the changes are at least as new as the listing
	changes, err := v.tx.FolderChanges(ctx, f.Path, cached.version)
	if err != nil {
		return Names{}, err
	}
	isCacheable := changes.Version != 0
	if isCacheable && changes.Version == cached.version {
		return cached.names, nil
	}

	names, err := refreshListing(ctx, v.tx, f, cached.names, changes)
	if err != nil {
		return Names{}, err
	}
	if isCacheable {
		l.put(f, cachedListing{changes.Version, names})
	}
	return names, nil
}

// refreshListing applies changes to old. If they do not determine the result, it lists the folder again.
func refreshListing(ctx context.Context, tx *Tx, f Folder, old Names, changes Changes) (Names, error) {
	if changes.Complete && !old.lossy {
		present, isReliable, err := resolveChanges(ctx, tx, f, changes)
		if err != nil {
			return Names{}, err
		}
		if isReliable {
			return old.withChanges(present), nil
		}
	}
	return tx.View("").Names(ctx, f, "", 0)
}

// resolveChanges reports whether each changed name exists at changes.Version. It must ask the store whether a subfolder has lost
// its last key. If the folder changes meanwhile, isReliable is false.
func resolveChanges(ctx context.Context, tx *Tx, f Folder, changes Changes) (present map[string]bool, isReliable bool, err error) {
	present = make(map[string]bool, len(changes.Moves))
	for _, move := range changes.Moves {
		present[f.name(move.Key)] = !move.Gone
	}

	queriedStore := false
	for name, exists := range present {
		isSubfolder := !f.Deep && strings.HasSuffix(name, "/")
		if exists || !isSubfolder {
			continue
		}
		remaining, err := tx.View(f.Path).List(ctx, name, "", 1)
		if err != nil {
			return nil, false, err
		}
		present[name] = len(remaining) > 0
		queriedStore = true
	}
	if !queriedStore {
		return present, true, nil
	}

	now, err := tx.FolderChanges(ctx, f.Path, 0)
	return present, now.Version == changes.Version, err
}

// find returns version 0 if f is not cached. It promotes a listing of the old generation.
func (l *Listings) find(f Folder) cachedListing {
	l.mu.Lock()
	defer l.mu.Unlock()

	if found, ok := l.young[f]; ok {
		return found
	}
	found, ok := l.old[f]
	if ok {
		l.add(f, found)
	}
	return found
}

// put caches a listing if it fits.
func (l *Listings) put(f Folder, listing cachedListing) {
	if len(listing.names.text) > l.limit {
		return // not worth a copy
	}
	listing.names = listing.names.trimmed()

	l.mu.Lock()
	defer l.mu.Unlock()
	l.add(f, listing)
}

// listingOverhead estimates the bytes of an entry besides its strings.
const listingOverhead = 128

// add inserts into the young generation, and first rotates the generations if it is full.
func (l *Listings) add(f Folder, listing cachedListing) {
	size := func(m cachedListing) int { return listingOverhead + len(f.Path) + m.names.size() }
	if size(listing) > l.limit {
		return
	}

	if before, ok := l.young[f]; ok {
		l.size -= size(before)
	}
	if l.size+size(listing) > l.limit {
		l.old = l.young
		l.young = map[Folder]cachedListing{}
		l.size = 0
	}

	delete(l.old, f)
	l.young[f] = listing
	l.size += size(listing)
}
