// Package changes tracks which changes the data has, so that two copies of a cluster can be compared without a clock.
//
// Each active node makes its changes on a new, random branch. A branch is one line of a Raft log, so the index of its last change
// stands for all earlier ones, as in MySQL's GTID sets. docs/format/snapshot.md specifies the records.
package changes

import (
	"slices"
	"strconv"
	"time"
)

// Change is the last change of a branch.
type Change struct {
	Branch string    `json:"branch"`
	Index  uint64    `json:"index"`
	Time   time.Time `json:"time"` // for people only
}

// Untracked stands for all changes in a snapshot from before changes were marked.
func Untracked(created time.Time, index uint64) Change {
	return Change{Branch: "at" + strconv.FormatInt(created.UnixMilli(), 10), Index: index, Time: created.UTC().Truncate(time.Second)}
}

// Set has the changes that the data contains, or that the owner has discarded, oldest first.
// Data that has the last change has all the others, so a Set may omit old ones.
type Set []Change

// Last returns the zero Change if s is empty.
func (s Set) Last() Change {
	if len(s) == 0 {
		return Change{}
	}
	return s[len(s)-1]
}

// Has reports whether s has c, or a later change of its branch.
func (s Set) Has(c Change) bool {
	return slices.ContainsFunc(s, func(own Change) bool { return own.Branch == c.Branch && own.Index >= c.Index })
}

// Newest returns the last n changes.
func (s Set) Newest(n int) Set { return s[max(0, len(s)-n):] }

// LastShared returns the last change that both have, or the zero Change if that is unknown.
func (s Set) LastShared(other Set) Change {
	for _, own := range slices.Backward(s) {
		i := slices.IndexFunc(other, func(c Change) bool { return c.Branch == own.Branch })
		if i < 0 {
			continue
		}

		if other[i].Index < own.Index {
			return other[i]
		}
		return own
	}
	return Change{}
}

// with returns s, followed by the changes that it lacks.
func (s Set) with(changes ...Change) Set {
	s = slices.Clone(s)
	for _, c := range changes {
		if !s.Has(c) {
			s = slices.DeleteFunc(s, func(own Change) bool { return own.Branch == c.Branch })
			s = append(s, c)
		}
	}
	return s
}
