package storage

import (
	"fmt"
	"testing"
)

// An update reserves room for the old names. The cache must not keep that memory uncounted when they are gone.
func TestEmptiedListingsStayWithinTheLimit(t *testing.T) {
	const limit, folders = 64 << 10, 50
	full, gone := beginNames(0, 0), map[string]bool{}
	for i := range 1000 {
		name := fmt.Sprintf("customer-%04d", i)
		full.add(name)
		gone[name] = false
	}
	names, l := full.finish(), NewListings(limit)
	for i := range folders {
		l.put(Folder{Path: fmt.Sprint(i, "/")}, cachedListing{1, names.withChanges(gone)})
	}
	held := 0
	for _, one := range l.young {
		held += cap(one.names.text) + 4*cap(one.names.starts)
	}
	if len(l.young) != folders || held > l.size || l.size > limit {
		t.Errorf("%d listings hold %d bytes and count as %d; the limit is %d", len(l.young), held, l.size, limit)
	}
}
