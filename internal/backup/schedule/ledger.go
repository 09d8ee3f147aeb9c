package schedule

import (
	"math"
	"slices"
	"time"

	"github.com/strongroom/strongroom/internal/backup/offsite"
)

// ledger records the uploads that one plan of a writer has started, oldest first. An index alone identifies no upload,
// because a volume that was reverted or cloned uses indexes and terms again. So the ledger also has each snapshot's time.
//
// To stay small, it merges the older uploads of a Raft term into one span. A reverted cluster starts with an election,
// so the uploads that it has forgotten lie between two spans.
type ledger []span

const (
	// exactUploads are never merged. A clone that runs at the same time can upload between two of them.
	exactUploads = 8
	maxSpans     = 64
)

// span covers consecutive uploads. Its bounds are inclusive.
type span struct {
	Term    uint64    `json:"term"`
	Indexes [2]uint64 `json:"indexes"`
	Times   [2]int64  `json:"times"` // Unix milliseconds

	SHA256 string `json:"sha256,omitempty"` // of a single upload; a merged span has none
}

// ledgerUpTo returns a ledger that has every upload up to index.
func ledgerUpTo(index uint64) ledger {
	return ledger{{Indexes: [2]uint64{0, index}, Times: [2]int64{0, math.MaxInt64}}}
}

func (l ledger) indexes() (ranges [][2]uint64) {
	for _, p := range l {
		ranges = append(ranges, p.Indexes)
	}
	return ranges
}

// termEndsSince returns the last index of each Raft term whose successor first uploaded after since.
func (l ledger) termEndsSince(since time.Time) []uint64 {
	var indexes []uint64
	for i := 1; i < len(l); i++ {
		if l[i].Term != l[i-1].Term && l[i].Times[0] > since.UnixMilli() {
			indexes = append(indexes, l[i-1].Indexes[1])
		}
	}
	return indexes
}

// has reports whether s was recorded. If its receipt was read, the content must match too.
func (l ledger) has(s offsite.Snapshot) bool {
	created := s.Created.UnixMilli()
	return slices.ContainsFunc(l, func(p span) bool {
		if s.Receipt != nil && p.SHA256 != "" && s.Receipt.SHA256 != p.SHA256 {
			return false
		}

		coversIndex := p.Indexes[0] <= s.Index && s.Index <= p.Indexes[1]
		coversTime := p.Times[0] <= created && created <= p.Times[1]
		return coversIndex && coversTime
	})
}

// add returns the ledger with u, whose SHA-256 is sum. Like append, it may modify l.
func (l ledger) add(u offsite.Upload, sum string) ledger {
	created := u.Created.UnixMilli()
	l = append(l, span{
		Term:    u.Term,
		Indexes: [2]uint64{u.Index, u.Index},
		Times:   [2]int64{created, created},
		SHA256:  sum,
	})

	agedOut := len(l) - exactUploads - 1 // this upload has just left the exactUploads newest
	if agedOut > 0 && l[agedOut-1].Term == l[agedOut].Term {
		return l.mergeWithNext(agedOut - 1)
	}
	if len(l) > maxSpans {
		return l.mergeWithNext(0)
	}
	return l
}

func (l ledger) mergeWithNext(i int) ledger {
	a, b := l[i], l[i+1]
	return slices.Replace(l, i, i+2, span{
		Term:    b.Term,
		Indexes: [2]uint64{min(a.Indexes[0], b.Indexes[0]), max(a.Indexes[1], b.Indexes[1])},
		Times:   [2]int64{min(a.Times[0], b.Times[0]), max(a.Times[1], b.Times[1])},
	})
}
