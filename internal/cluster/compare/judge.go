package compare

import (
	"cmp"
	"slices"

	"github.com/strongroom/strongroom/internal/cluster/member"
	"github.com/strongroom/strongroom/internal/storage/raftstore"
)

// judge derives a node's verdict from digests. Missing digests never change a verdict.
type judge struct {
	self         string
	decidedIndex uint64 // index of the last marker at which a majority agreed; earlier markers no longer matter
}

// dropRemovedMembers drops what v says about nodes that were removed. Suspect data stays suspect, because such a node may have been right.
func (j *judge) dropRemovedMembers(v raftstore.Verdict, servers []raftstore.Server) raftstore.Verdict {
	var differs []string
	for _, id := range v.Differs {
		if slices.ContainsFunc(servers, func(s raftstore.Server) bool { return s.ID == id }) {
			differs = append(differs, id)
		}
	}
	v.Differs = differs

	// The only voter is the majority. It may be all that a recovery with peers.json has left.
	if voters := voterIDs(servers); len(voters) == 1 && voters[0] == j.self {
		v.Diverged = false
		v.SuspectSince = 0
	}
	return v
}

// update updates v with this node's digests, of which there is at least one, and those of the members that responded.
func (j *judge) update(
	v raftstore.Verdict, servers []raftstore.Server, own []raftstore.Digest, reports map[string]*member.DataState, applied uint64,
) raftstore.Verdict {
	v.Differs = differingMembers(v.Differs, servers, own, reports)

	if own[0].Index < j.decidedIndex { // this node has taken a shorter history
		j.decidedIndex = 0
	}

	for _, d := range own {
		if d.Hash == "" || d.Index <= j.decidedIndex {
			continue
		}
		if hash, ok := j.majorityHash(d, voterIDs(servers), reports); ok {
			j.decidedIndex = d.Index
			diverged := hash != d.Hash
			if diverged && !v.Diverged { // save the data again: it may have acknowledged writes while there was no majority
				v.SuspectSince = applied
			}
			if !diverged {
				v.SuspectSince = 0
			}
			v.Diverged = diverged
			break
		}
	}

	// Without a majority, any node's data may be the wrong one. A member that is hashing may still decide.
	undecided := j.decidedIndex < own[0].Index && !anyHashing(reports)
	if undecided && anyDiffers(own[0], reports) {
		v.SuspectSince = cmp.Or(v.SuspectSince, applied)
	}
	return v
}

// differingMembers returns the sorted IDs of the members whose data differs from this node's.
// A member that cannot be compared is listed only if it is in previous.
func differingMembers(
	previous []string, servers []raftstore.Server, own []raftstore.Digest, reports map[string]*member.DataState,
) (ids []string) {
	for _, s := range servers {
		report := reports[s.ID]
		if report != nil && report.Empty { // a new disk
			continue
		}

		equal, compared := Equal(own, report)
		if !compared {
			equal = !slices.Contains(previous, s.ID)
		}
		if !equal {
			ids = append(ids, s.ID)
		}
	}

	slices.Sort(ids)
	return ids
}

// majorityHash returns the hash on which a majority of all voters agrees at the marker of own.
func (j *judge) majorityHash(own raftstore.Digest, voters []string, reports map[string]*member.DataState) (hash string, ok bool) {
	votes := map[string]int{}
	for _, id := range voters {
		hash := own.Hash
		if id != j.self {
			hash = hashAt(own, reports[id])
		}

		votes[hash]++
		if hash != "" && votes[hash] > len(voters)/2 {
			return hash, true
		}
	}
	return "", false
}

// Equal compares own with another member's digests, at the newest marker that both nodes have hashed.
// compared is false if there is none.
func Equal(own []raftstore.Digest, other *member.DataState) (equal, compared bool) {
	for _, d := range own {
		if hash := hashAt(d, other); hash != "" && d.Hash != "" {
			return hash == d.Hash, true
		}
	}
	return false, false
}

// hashAt returns the other member's hash at the marker of own, or "".
func hashAt(own raftstore.Digest, other *member.DataState) string {
	if other == nil {
		return ""
	}
	for _, d := range other.Digests {
		if d.Index == own.Index && d.Marker == own.Marker {
			return d.Hash
		}
	}
	return ""
}

// anyDiffers reports whether a member has another hash at the marker of own. It ignores those that know that they have diverged.
func anyDiffers(own raftstore.Digest, reports map[string]*member.DataState) bool {
	if own.Hash == "" {
		return false
	}

	for _, other := range reports {
		if other == nil || other.Diverged {
			continue
		}
		if hash := hashAt(own, other); hash != "" && hash != own.Hash {
			return true
		}
	}
	return false
}

// anyHashing reports whether a member is computing a digest. One that still needs a snapshot is not.
func anyHashing(reports map[string]*member.DataState) bool {
	for _, other := range reports {
		if other != nil && other.Hashing {
			return true
		}
	}
	return false
}

// anyPending reports whether a member that computes digests has not reached the marker of own yet.
func anyPending(own raftstore.Digest, reports map[string]*member.DataState) bool {
	for _, other := range reports {
		if other == nil {
			continue
		}
		if len(other.Digests) == 0 || other.Digests[0].Index < own.Index {
			return true
		}
	}
	return false
}

func voterIDs(servers []raftstore.Server) (ids []string) {
	for _, s := range servers {
		if s.Voter {
			ids = append(ids, s.ID)
		}
	}
	return ids
}
