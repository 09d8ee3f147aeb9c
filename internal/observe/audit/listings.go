package audit

import (
	"bytes"
	"slices"
	"sync"
)

// listings caches the audit form of recent long LIST responses. A response stays the same until a key is added or removed, and each key
// needs a hash. For 10,000 keys, hashing costs forty times as much as the response.
type listings struct {
	mu      sync.Mutex
	entries [4]cachedListing
	next    int // the one to be replaced
}

// cachedListing is an immutable response and its audit form.
type cachedListing struct {
	data, text  []byte
	plain       []string
	keepNumbers bool // numbers are not hashed
}

// Size limits of the cache, in bytes. The upper limit applies to both a response and its audit form.
const (
	minCachedListing = 1 << 10
	maxCachedListing = 2 << 20
)

// append appends the audit form of data, as w produces it.
func (l *listings) append(dst, data []byte, w *walker) []byte {
	if len(data) < minCachedListing {
		return w.append(dst, data)
	}
	if text := l.find(data, w); text != nil {
		return append(slices.Grow(dst, len(text)+1<<10), text...) // with room for the rest of the record
	}

	begin := len(dst)
	dst = w.append(dst, data)
	if text := dst[begin:]; max(len(text), len(data)) <= maxCachedListing {
		l.put(cachedListing{data, bytes.Clone(text), w.plain, w.keepNumbers})
	}
	return dst
}

func (l *listings) find(data []byte, w *walker) []byte {
	l.mu.Lock()
	entries := l.entries
	l.mu.Unlock()

	for _, k := range entries {
		if bytes.Equal(k.data, data) && slices.Equal(k.plain, w.plain) && k.keepNumbers == w.keepNumbers { // O(1) for the same slice
			return k.text
		}
	}
	return nil
}

func (l *listings) put(r cachedListing) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.entries[l.next] = r
	l.next = (l.next + 1) % len(l.entries)
}
