package offsite

import (
	"slices"
	"time"
)

// This file has all rules for which installation's snapshot takes precedence. They read no bucket, store or clock.
// verdict_test.go has the table of cases.

// abandonedAfter is how long an installation must outlast another to make it obsolete.
// Nothing deletes the snapshots of a copy, so without a limit a forgotten one would block every later restore.
const abandonedAfter = 7 * 24 * time.Hour

// Self is what a running schedule knows about its own cluster. A restore uses the zero value.
type Self struct {
	Writer   Writer
	Revision string // of its data; see [Receipt.Revision]

	// RestoredTerm is the Raft term of the snapshot that created this copy, or 0.
	RestoredTerm uint64
	// Seen is the original's last index when this copy first listed the snapshots.
	Seen uint64

	// Unrecorded has the snapshots with this installation's ID that the cluster did not upload. Receipts are optional.
	Unrecorded []Snapshot
	// LastTerm and LastIndex are those of the schedule's last upload.
	LastTerm, LastIndex uint64
	// Uploaded means that the schedule has stored a snapshot since this node became active.
	Uploaded bool
}

// Fork says which side of a cloned or reverted volume a cluster is on. Every side starts a new installation.
type Fork int

const (
	NoFork Fork = iota
	// ForkOriginal has run without a break since its last upload.
	ForkOriginal
	// ForkCopy has restarted since its last upload, and the other side has not.
	ForkCopy
	// ForkUnknown means that both sides have restarted, so either may be production.
	ForkUnknown
)

// Verdict says which installations' snapshots a restore may choose.
type Verdict struct {
	// Contenders has the newest snapshot of each installation that is not obsolete, newest first. A restore needs exactly one.
	Contenders []Snapshot

	// Rival is another installation's contender, or nil. While there is one, a restore does not choose this cluster by itself.
	Rival *Snapshot
	// Behind means that this cluster may be a copy, and that Rival continues past the point at which it was copied.
	Behind bool
	// RunningOriginal proves that this cluster is a copy beside its original, so it must pause. It is otherwise nil.
	RunningOriginal *Snapshot
	// Fork is set if there are unrecorded snapshots.
	Fork Fork
	// UnchangedClone means that the original has already declared this cluster's revision obsolete.
	UnchangedClone bool
	// ObsoleteUpTo is the highest index of this installation that another one supersedes.
	ObsoleteUpTo uint64
	// LastIndexes has the newest index of every other installation. A resume supersedes them.
	LastIndexes map[string]uint64
}

// Judge decides which snapshots a restore may choose, and what the cluster self must do.
func (l Lineage) Judge(self Self) Verdict {
	v := Verdict{Contenders: l.contenders(), Fork: self.fork(), LastIndexes: map[string]uint64{}}

	own := self.nextSnapshot()
	for _, s := range v.Contenders {
		if s.Installation() != own.Installation() {
			v.Rival = &s
			isCopy := self.Writer.Copy && len(self.Writer.Cloned) == 0
			v.Behind = isCopy && s.isAheadOf(own)
			break
		}
	}

	for _, other := range l {
		if other.Installation() == own.Installation() {
			continue
		}

		v.LastIndexes[other.Installation()] = other.Index
		v.ObsoleteUpTo = max(v.ObsoleteUpTo, other.reach(own.Installation()))
		v.UnchangedClone = v.UnchangedClone || other.hasUnchangedClone(own)
		if self.runsBeside(other.Snapshot) {
			v.RunningOriginal = &other.Snapshot
		}
	}
	return v
}

// contenders applies the rules in order. An installation that one rule removes has no say in the later ones.
func (l Lineage) contenders() []Snapshot {
	l = l.without(func(h, other head) bool {
		isForgottenCopy := other.hasUnchangedClone(h.Snapshot) || other.displaces(h.Snapshot)
		return h.outlasts(other) && !isForgottenCopy
	})
	l = l.without(func(h, other head) bool { return h.hasUnchangedClone(other.Snapshot) })
	l = l.without(func(h, other head) bool { return h.displaces(other.Snapshot) })
	l = l.without(func(h, other head) bool { return h.supersedes(other.Snapshot) || h.legacy.supersedes(other.Snapshot) })
	l = l.without(head.winsTie)

	var snapshots []Snapshot
	for _, h := range l {
		snapshots = append(snapshots, h.Snapshot)
	}
	return snapshots
}

// without drops each installation that another one removes. If none would remain, the receipts form a cycle, and prove nothing.
func (l Lineage) without(removes func(h, other head) bool) Lineage {
	isRemoved := func(other head) bool {
		return slices.ContainsFunc(l, func(h head) bool { return h.Installation() != other.Installation() && removes(h, other) })
	}

	kept := slices.DeleteFunc(slices.Clone(l), isRemoved)
	if len(kept) == 0 {
		return l
	}
	return kept
}

// winsTie breaks the tie between two snapshots of one revision. An unchanged copy loses, and otherwise the older snapshot.
func (h head) winsTie(other head) bool {
	a, b := h.receipt(), other.receipt()
	if a.Revision == "" || a.Revision != b.Revision {
		return false
	}
	if a.Unchanged != b.Unchanged {
		return b.Unchanged
	}
	return compareNewestFirst(h, other) < 0
}

// outlasts reports whether h kept uploading for abandonedAfter after other stopped, by both the writers' clocks and the bucket's.
// A writer's clock can be wrong, and copying a bucket resets its timestamps. A directory has none, so there it is never true.
func (h head) outlasts(other head) bool {
	return h.Created.Sub(other.Created) >= abandonedAfter && h.lastStored.Sub(other.lastStored) >= abandonedAfter
}

// supersedes reports whether a restore or a resume in the history of s has made other obsolete.
func (s Snapshot) supersedes(other Snapshot) bool {
	if s.Receipt == nil {
		return false
	}
	if index, ok := s.Receipt.Supersedes[other.Installation()]; ok {
		return index >= other.Index
	}

	// Earlier releases recorded only the time of a restore.
	origin := s.Receipt.Origin
	if origin == nil || origin.Index != 0 {
		return false
	}
	return other.Created.Before(origin.Restored) && !other.storedAt.After(s.storedAt)
}

// displaces reports whether other is an unchanged copy of data that s continues. A restore then acts as if that copy had never started.
//
// It is not enough that s has more changes. other may be a new production cluster, and s a drill from the same snapshot.
func (s Snapshot) displaces(other Snapshot) bool {
	if !other.receipt().Unchanged {
		return false
	}

	author := InstallationOf(other.Receipt.Revision)
	hasItsData := other.reach(author) > 0 && s.reach(author) >= other.reach(author)
	isMutual := s.receipt().Unchanged && other.isAheadOf(s)
	return hasItsData && s.isAheadOf(other) && !isMutual
}

// hasUnchangedClone reports whether other still has the data with which it was cloned from s.
func (s Snapshot) hasUnchangedClone(other Snapshot) bool {
	revision := other.receipt().Revision
	if revision == "" || !slices.Contains(s.receipt().Cloned, revision) {
		return false
	}

	isDescendant := other.reach(s.Installation()) > 0
	isSibling := s.reach(other.Installation()) == 0
	isMutual := isSibling && slices.Contains(other.receipt().Cloned, revision) // each calls the other its clone
	return !isDescendant && !isMutual
}

// isAheadOf reports whether s continues one of other's ancestors past the point at which other left it.
func (s Snapshot) isAheadOf(other Snapshot) bool {
	for ancestor, index := range other.receipt().Supersedes {
		if s.reach(ancestor) > index {
			return true
		}
	}
	return false
}

// reach returns the index up to which s continues or supersedes an installation, or 0.
func (s Snapshot) reach(installation string) uint64 {
	if s.Installation() == installation {
		return s.Index
	}
	return s.receipt().Supersedes[installation]
}

// receipt returns an empty receipt if s has none.
func (s Snapshot) receipt() Receipt {
	if s.Receipt == nil {
		return Receipt{}
	}
	return *s.Receipt
}

// nextSnapshot describes what the cluster would upload now.
func (s Self) nextSnapshot() Snapshot {
	receipt := &Receipt{Supersedes: s.Writer.Supersedes, Cloned: s.Writer.Cloned, Revision: s.Revision}
	return Snapshot{WriterID: s.Writer.ID, Receipt: receipt}
}

// runsBeside reports whether other is a new snapshot of the cluster that s was restored from, and that cluster never stopped.
// One that has since lost power or quorum is in a later Raft term.
func (s Self) runsBeside(other Snapshot) bool {
	if s.Writer.Origin == nil || !s.Writer.Copy || s.RestoredTerm == 0 {
		return false
	}

	isOriginal := other.Installation() == InstallationOf(s.Writer.Origin.Writer) && !other.receipt().Copy
	return isOriginal && other.Index > s.Seen && other.receipt().Term == s.RestoredTerm
}

// fork relies on the one difference between a volume and its copy: the copy has restarted, so it is in a later Raft term.
func (s Self) fork() Fork {
	if len(s.Unrecorded) == 0 {
		return NoFork
	}

	otherKeptItsTerm := slices.ContainsFunc(s.Unrecorded, func(other Snapshot) bool {
		r := other.receipt()
		isOfThatTerm := r.Term != 0 && r.Term <= s.LastTerm
		continuedThatTerm := s.Writer.Owns(other) && r.Terms[s.LastTerm] > s.LastIndex
		return isOfThatTerm || continuedThatTerm
	})
	switch {
	case s.Uploaded && !otherKeptItsTerm:
		return ForkOriginal
	case !s.Uploaded && otherKeptItsTerm:
		return ForkCopy
	}
	return ForkUnknown
}
