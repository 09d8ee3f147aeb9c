package offsite

import (
	"maps"
	"slices"
	"time"

	"github.com/strongroom/strongroom/internal/backup/changes"
)

// This file has the rule: a snapshot is obsolete only if another has all its changes. To discard a snapshot is to add its changes.

// maxSuperseded keeps a receipt below its size limit.
const maxSuperseded = 100

// Verdict compares a running cluster with the stored snapshots.
type Verdict struct {
	// Rivals are the snapshots that a restore could choose, and that may have changes which the cluster lacks.
	Rivals []Snapshot
	// Behind means that one of them has all changes of the cluster. Otherwise the owner must choose.
	Behind bool
	// Obsolete has the newest snapshot of each other installation whose changes the cluster has.
	Obsolete
}

// Judge compares the cluster that writes as w, and has the changes own.
func (l Lineage) Judge(w Writer, own changes.Set) Verdict {
	obsolete := l.obsoleteBeside(w.asSnapshot(own))
	others := slices.DeleteFunc(slices.Clone(l), func(h head) bool { return obsolete[h.Key] })

	v := Verdict{Rivals: others.Contenders()}
	v.Behind = slices.ContainsFunc(others, func(h head) bool { return h.Changes().Has(own.Last()) })

	for _, h := range l {
		isRival := slices.ContainsFunc(others, func(other head) bool { return other.Installation() == h.Installation() })
		isOwn := h.Installation() == InstallationOf(w.ID)
		if isRival || isOwn {
			continue
		}
		if len(v.Supersedes) < maxSuperseded {
			v.Record(h.newest)
		}
	}
	return v
}

// All returns what a cluster must add to its own changes and to [Writer.Obsolete], to discard every snapshot in l.
func (l Lineage) All() (all changes.Set, obsolete Obsolete) {
	for _, h := range slices.Backward(l) {
		obsolete.Record(h.newest)
		if isUnreadMarker := h.Move != nil && h.Receipt == nil; !isUnreadMarker { // it has no time or index to stand for it
			all = append(all, h.Changes()...)
		}
	}
	return all, obsolete
}

// Contenders returns the snapshots that are not obsolete. A restore needs exactly one.
func (l Lineage) Contenders() []Snapshot {
	// Of two with the same changes, the first stays. One that has seen the other has later logins, whatever the clocks say.
	var unseen, seen Lineage
	for _, h := range l {
		if slices.ContainsFunc(l, func(other head) bool { return other.names(h.newest) }) {
			seen = append(seen, h)
		} else {
			unseen = append(unseen, h)
		}
	}

	var contenders []Snapshot
	isObsolete := map[string]bool{}
	for _, h := range slices.Concat(unseen, seen) {
		if isObsolete[h.Key] {
			continue
		}

		obsolete := l.obsoleteBeside(h.Snapshot)
		maps.Copy(isObsolete, obsolete)
		contenders = slices.DeleteFunc(contenders, func(s Snapshot) bool { return obsolete[s.Key] })
		contenders = append(contenders, h.Snapshot)
	}
	return contenders
}

// obsoleteBeside returns the keys of the snapshots whose changes s has. A receipt may prove that only through another.
func (l Lineage) obsoleteBeside(s Snapshot) map[string]bool {
	obsolete := map[string]bool{}
	for proofs := []Snapshot{s}; len(proofs) > 0; proofs = proofs[1:] {
		for _, h := range l {
			if !obsolete[h.Key] && proofs[0].hasChangesOf(h) {
				obsolete[h.Key] = true
				proofs = append(proofs, h.Snapshot)
			}
		}
	}
	return obsolete
}

// hasChangesOf reports whether the receipts prove that s has all changes of h.
func (s Snapshot) hasChangesOf(h head) bool {
	if s.Receipt != nil && s.Receipt.Changes.Has(h.Changes().Last()) {
		return true
	}
	if h.Receipt == nil || len(h.Receipt.Changes) > 0 {
		return s.names(h.newest)
	}

	// An old receipt has only indexes. If each claims the other, a reverted volume has used an index twice.
	isAfterRevert := s.Receipt != nil && s.Receipt.showsRevert(h.Snapshot)
	if s.reach(h.Installation()) >= h.Index && !isAfterRevert {
		return s.Installation() == h.Installation() || h.reach(s.Installation()) < s.Index
	}

	origin := h.Receipt.Origin
	isUnchangedCopy := h.Receipt.Unchanged && InstallationOf(h.Receipt.Revision) != h.Installation()
	return isUnchangedCopy && origin != nil && origin.Index != 0 && s.reach(InstallationOf(origin.Writer)) >= origin.Index
}

// names reports whether the writer of s has found other obsolete.
func (s Snapshot) names(other Snapshot) bool { return s.Receipt != nil && s.Receipt.Names(other) }

// reach returns the index up to which s continues or supersedes an installation, or 0.
func (s Snapshot) reach(installation string) uint64 {
	if s.Installation() == installation {
		return s.Index
	}
	if s.Receipt == nil {
		return 0
	}
	return s.Receipt.Supersedes[installation]
}

// Changes returns the newest changes of s. If its receipt has none, one change stands for the whole snapshot.
func (s Snapshot) Changes() changes.Set {
	if s.Receipt == nil || len(s.Receipt.Changes) == 0 {
		return changes.Set{changes.Untracked(s.Created, s.Index)}
	}
	return s.Receipt.Changes
}

// LastChange returns the time of the last change in s, or zero if that is unknown.
func (s Snapshot) LastChange() time.Time {
	if s.Receipt == nil {
		return time.Time{}
	}
	return s.Receipt.Changes.Last().Time
}

// asSnapshot describes what the cluster would upload now.
func (w Writer) asSnapshot(own changes.Set) Snapshot {
	return Snapshot{WriterID: w.ID, Index: ^uint64(0), Receipt: &Receipt{Obsolete: w.Obsolete, Changes: own}}
}
