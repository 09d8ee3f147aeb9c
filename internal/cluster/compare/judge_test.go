package compare

import (
	"fmt"
	"testing"

	"github.com/strongroom/strongroom/internal/cluster/member"
	"github.com/strongroom/strongroom/internal/storage/raftstore"
)

// round returns the input of one comparison at index 7. Each character describes a node, starting with this one, n0:
// a letter is its hash, and the others are in the switch. An upper-case letter is a non-voter's hash, and x that of a diverged node.
func round(nodes string) (servers []raftstore.Server, own []raftstore.Digest, reports map[string]*member.DataState) {
	reports = map[string]*member.DataState{}
	for i, c := range nodes {
		id := fmt.Sprint("n", i)
		voter := c < 'A' || c > 'Z'
		servers = append(servers, raftstore.Server{ID: id, Voter: voter})
		if !voter {
			c += 'a' - 'A'
		}

		digests := []raftstore.Digest{{Index: 7, Marker: "m", Hash: string(c)}}
		switch c {
		case '-': // unreachable
			continue
		case '<': // an earlier release
			reports[id] = nil
			continue
		case '.', '_', '0': // still hashing, behind the marker, or empty
			digests = nil
		case '!': // a read error
			digests[0].Hash = ""
		case '#': // another marker at the same index
			digests[0].Marker = "other"
		}

		if i == 0 {
			own = digests
		} else {
			reports[id] = &member.DataState{Digests: digests, Hashing: c == '.', Diverged: c == 'x', Empty: c == '0'}
		}
	}
	return servers, own, reports
}

func TestVerdicts(t *testing.T) {
	type verdict = raftstore.Verdict
	diverged := verdict{Differs: []string{"n1", "n2"}, Diverged: true, SuspectSince: 3}
	disputed := verdict{Differs: []string{"n2"}, SuspectSince: 3}
	for _, c := range []struct {
		nodes        string
		before, want verdict
	}{
		{nodes: "aaa"},
		{nodes: "a<<"},
		{nodes: "a-."},
		{nodes: "a!!"},
		{nodes: "!aa"},
		{nodes: "a##"},
		{nodes: "aab", want: verdict{Differs: []string{"n2"}}},
		{nodes: "abb", want: verdict{Differs: []string{"n1", "n2"}, Diverged: true, SuspectSince: 7}},
		{nodes: "Abb", want: verdict{Differs: []string{"n1", "n2"}, Diverged: true, SuspectSince: 7}},
		{nodes: "abc", want: verdict{Differs: []string{"n1", "n2"}, SuspectSince: 7}},
		{nodes: "ab", want: verdict{Differs: []string{"n1"}, SuspectSince: 7}},
		{nodes: "ab<", want: verdict{Differs: []string{"n1"}, SuspectSince: 7}},
		{nodes: "ab.", want: verdict{Differs: []string{"n1"}}},
		{nodes: "ab_", want: verdict{Differs: []string{"n1"}, SuspectSince: 7}},
		{nodes: "abb--", want: verdict{Differs: []string{"n1", "n2"}, SuspectSince: 7}},
		{nodes: "ab-BB", want: verdict{Differs: []string{"n1", "n3", "n4"}, SuspectSince: 7}},
		{nodes: "ax-", want: verdict{Differs: []string{"n1"}}},
		{nodes: "abb", before: verdict{Differs: []string{"n1"}, SuspectSince: 3}, want: verdict{Differs: []string{"n1", "n2"}, Diverged: true, SuspectSince: 7}},
		{nodes: "abb", before: diverged, want: diverged},
		{nodes: "a--", before: diverged, want: diverged},
		{nodes: "ab-", before: diverged, want: diverged},
		{nodes: "aa-", before: diverged, want: verdict{Differs: []string{"n2"}}},
		{nodes: "a__", before: diverged, want: diverged},
		{nodes: "a<0", before: disputed, want: verdict{SuspectSince: 3}},
		{nodes: "a<", before: disputed, want: verdict{SuspectSince: 3}},
		{nodes: "aa0", before: disputed},
		{nodes: "aa", before: disputed},
		{nodes: "a", before: disputed},
		{nodes: "a00", before: diverged, want: verdict{Diverged: true, SuspectSince: 3}},
		{nodes: "aaa", before: diverged},
		{nodes: "a", before: diverged},
		{nodes: "aa", before: verdict{Differs: []string{"n2"}}},
	} {
		j := judge{self: "n0"}
		servers, own, reports := round(c.nodes)
		if got := j.update(j.dropRemovedMembers(c.before, servers), servers, own, reports, 7); !got.Equal(c.want) {
			t.Errorf("%s after %+v: got %+v, want %+v", c.nodes, c.before, got, c.want)
		}
	}
}
