package raftfix

import (
	"cmp"
	"encoding/binary"
	"slices"
	"strings"

	"github.com/hashicorp/raft"
)

const (
	// timelineMagic starts an encoded timeline. No address starts with it.
	timelineMagic = "\x00\x01"
	// maxEpochs bounds a timeline to a few KiB. Nothing is known about the entries of earlier epochs.
	maxEpochs = 256
)

// epoch is the entries of one leader in one term. Nodes with reverted disks use a term again, but at another time.
type epoch struct {
	first uint64 // index of its first known entry
	term  uint64
	began uint64 // when its first entry was created, in Unix nanoseconds; 0 if unknown
}

func (e epoch) differsFrom(other epoch) bool {
	if e.term != other.term {
		return true
	}
	return e.began != 0 && other.began != 0 && e.began != other.began
}

// timeline identifies the entries of a node's history, including those that its log no longer has. Its epochs never change in place.
type timeline struct {
	epochs    []epoch
	last      uint64 // index of the last entry
	committed uint64 // the node has applied the entries up to here, or is about to
	voters    uint64 // how many the node knows; set only to compare a leader with a follower
}

// startingAt returns a timeline that knows only the term of its last entry.
func startingAt(p position) timeline {
	if p.index == 0 {
		return timeline{}
	}
	return timeline{epochs: []epoch{{first: p.index, term: p.term}}, last: p.index}
}

// at returns the epoch of an entry, if it is known.
func (t timeline) at(index uint64) (epoch, bool) {
	epochs := t.upTo(index).epochs
	if index > t.last || len(epochs) == 0 {
		return epoch{}, false
	}
	return epochs[len(epochs)-1], true
}

// newest returns the last epoch, or zeros.
func (t timeline) newest() epoch {
	e, _ := t.at(t.last)
	return e
}

// canConfirm reports whether t knows the leader's oldest entry, and so would notice any fork that the leader can.
// An empty node has no history that could differ.
func (t timeline) canConfirm(leader timeline) bool {
	if len(leader.epochs) == 0 {
		return false
	}

	_, knowsOldest := t.at(leader.epochs[0].first)
	return knowsOldest || t.last == 0
}

// upTo drops the entries after index.
func (t timeline) upTo(index uint64) timeline {
	for len(t.epochs) > 0 && t.epochs[len(t.epochs)-1].first > index {
		t.epochs = t.epochs[:len(t.epochs)-1]
	}

	t.last = min(t.last, index)
	t.committed = min(t.committed, index)
	return t
}

// since drops the epochs that end before index.
func (t timeline) since(index uint64) timeline {
	if begun := len(t.upTo(index).epochs); begun > 0 {
		t.epochs = t.epochs[begun-1:] // the last of those includes index
	}
	return t
}

// with adds the entries that t does not have yet.
func (t timeline) with(entries ...*raft.Log) timeline {
	for _, entry := range entries {
		switch {
		case entry.Index <= t.last: // already known
		case entry.Index > t.last+1 || len(t.epochs) == 0: // it need not be the first of its term
			t = startingAt(position{entry.Index, entry.Term})
		case entry.Term == t.newest().term:
			t.last = entry.Index
		default: // it begins an epoch
			next := epoch{first: entry.Index, term: entry.Term}
			if !entry.AppendedAt.IsZero() {
				next.began = uint64(entry.AppendedAt.UnixNano())
			}

			kept := t.epochs[max(len(t.epochs)+1-maxEpochs, 0):] // drop the oldest, to leave room for next
			t.epochs = append(slices.Clip(kept), next)
			t.last = entry.Index
		}
	}
	return t
}

// find returns the epoch of a term.
func (t timeline) find(term uint64) (epoch, bool) {
	i, found := slices.BinarySearchFunc(t.epochs, term, func(e epoch, term uint64) int { return cmp.Compare(e.term, term) })
	if !found {
		return epoch{}, false
	}
	return t.epochs[i], true
}

// forksFrom reports whether the two have committed different entries, or have different leaders for one term.
// Raft allows neither, so some node's disk was reverted, or a quorum was recovered.
func (t timeline) forksFrom(other timeline) bool {
	for _, theirs := range other.epochs {
		if ours, ok := t.find(theirs.term); ok && ours.differsFrom(theirs) {
			return true
		}
	}

	index := min(t.committed, other.committed)
	ours, knowsOurs := t.at(index)
	theirs, knowsTheirs := other.at(index)
	return knowsOurs && knowsTheirs && ours.differsFrom(theirs)
}

// supersedes reports whether other contradicts what t has committed, and t had a leader more recently. Clients have then last used t.
//
// A wrong clock costs Raft no safety. Without a revert, other can never be elected, and t has all that other could still commit.
func (t timeline) supersedes(other timeline) bool {
	other.committed = other.last // compare its uncommitted entries too
	if !t.forksFrom(other) {
		return false
	}

	ours, theirs := t.newest(), other.newest()
	if t.includes(theirs) || other.includes(ours) { // this needs no clock
		return ours.term > theirs.term
	}
	return theirs.began != 0 && ours.began > theirs.began
}

// outnumbers reports whether a quorum of another history's voters is a minority of t's. Disks from before the cluster grew
// can then elect a leader, although most nodes were not reverted. A quorum recovery before term has overruled that majority.
//
// Voters ignore this. A real majority needs no votes from the other history, and a single old disk must not win them.
func (t timeline) outnumbers(voters, term uint64) bool {
	if voters == 0 || predatesRecovery(t.newest().term, term) {
		return false
	}

	quorum := voters/2 + 1
	return 2*quorum < t.voters
}

func (t timeline) includes(e epoch) bool {
	own, ok := t.find(e.term)
	return ok && !own.differsFrom(e)
}

// encode writes the format of docs/format/raft-entry.md.
func (t timeline) encode() []byte {
	b := append(make([]byte, 0, 16+16*len(t.epochs)), timelineMagic...)
	b = binary.AppendUvarint(b, t.last)
	b = binary.AppendUvarint(b, t.committed)
	b = binary.AppendUvarint(b, t.voters)

	for _, e := range t.epochs {
		b = binary.AppendUvarint(b, e.first)
		b = binary.AppendUvarint(b, e.term)
		b = binary.AppendUvarint(b, e.began)
	}
	return b
}

// decodeTimeline returns the empty timeline for anything but an encoded one, such as the address that an earlier release sends.
func decodeTimeline(b []byte) timeline {
	if !strings.HasPrefix(string(b), timelineMagic) {
		return timeline{}
	}

	numbers := make([]uint64, 0, 8)
	for rest := b[len(timelineMagic):]; len(rest) > 0; {
		n, size := binary.Uvarint(rest)
		if size <= 0 {
			return timeline{}
		}
		numbers = append(numbers, n)
		rest = rest[size:]
	}
	if len(numbers) == 0 || len(numbers)%3 != 0 { // the header and each epoch have three numbers
		return timeline{}
	}

	t := timeline{last: numbers[0], committed: numbers[1], voters: numbers[2]}
	for e := range slices.Chunk(numbers[3:], 3) {
		t.epochs = append(t.epochs, epoch{first: e[0], term: e[1], began: e[2]})
	}
	return t
}

// leaderField returns the field that carries a leader's timeline.
func leaderField(req *raft.AppendEntriesRequest) *[]byte {
	//lint:ignore SA1019 the field is free because it is deprecated: Raft reads it only if Addr is empty
	return &req.Leader
}

// candidateField returns the field that carries a candidate's timeline.
func candidateField(req *raft.RequestVoteRequest) *[]byte {
	//lint:ignore SA1019 as in leaderField
	return &req.Candidate
}
