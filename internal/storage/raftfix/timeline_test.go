package raftfix

import (
	"encoding/hex"
	"reflect"
	"testing"
	"time"

	"github.com/hashicorp/raft"
)

// The example of docs/format/raft-entry.md.
func TestTimelineVector(t *testing.T) {
	got := timeline{}.with(
		&raft.Log{Index: 1, Term: 1},
		&raft.Log{Index: 2, Term: 2, AppendedAt: time.Unix(0, 300)},
		&raft.Log{Index: 3, Term: 2, AppendedAt: time.Unix(0, 400)},
	)
	got.committed = 2

	const want = "00010302000101000202ac02"
	if encoded := hex.EncodeToString(got.encode()); encoded != want {
		t.Errorf("got %s, want %s", encoded, want)
	}
}

func TestWhichHistorySupersedes(t *testing.T) {
	after := func(committed, last uint64, later ...epoch) timeline {
		return timeline{epochs: append([]epoch{{first: 2, term: 2, began: 100}}, later...), committed: committed, last: last}
	}

	for name, c := range map[string]struct {
		newer, older timeline
		want         bool
	}{
		"a prefix":                    {after(9, 9, epoch{6, 3, 200}), after(5, 5), false},
		"two uncommitted ends":        {after(5, 9, epoch{6, 3, 300}), after(5, 9, epoch{6, 4, 200}), false},
		"a longer first term":         {after(7, 7, epoch{6, 3, 200}), after(9, 9), true},
		"the same, with a bad clock":  {after(7, 7, epoch{6, 3, 1}), after(9, 9), true},
		"a term that was used twice":  {after(5, 7, epoch{6, 3, 300}), after(5, 7, epoch{6, 3, 200}), true},
		"a higher term in the past":   {after(7, 7, epoch{6, 3, 300}), after(5, 9, epoch{6, 8, 200}), true},
		"an unknown time":             {after(7, 7, epoch{6, 3, 300}), startingAt(position{7, 3}), false},
		"a later term without a time": {after(9, 9), startingAt(position{7, 4}), false},
		"an earlier release":          {after(7, 7), decodeTimeline([]byte("10.0.0.1:8201")), false},
	} {
		if got := c.newer.supersedes(c.older); got != c.want {
			t.Errorf("%s: got %t, want %t", name, got, c.want)
		}
		if c.older.supersedes(c.newer) {
			t.Errorf("%s: the older history wins", name)
		}
	}
}

func TestTimelineIsBounded(t *testing.T) {
	var all timeline
	for i := uint64(1); i <= 2*maxEpochs; i++ {
		all = all.with(&raft.Log{Index: i, Term: i})
	}

	if _, known := all.at(maxEpochs); known || len(all.epochs) != maxEpochs {
		t.Errorf("%d epochs are left", len(all.epochs))
	}
}

// A leader of an earlier release sends no timeline, so its entries must show the fork.
func TestForkFromAnEarlierRelease(t *testing.T) {
	n := newNode(t)
	request := func(term uint64, entries ...*raft.Log) raft.AppendEntriesRequest {
		header := raft.RPCHeader{ProtocolVersion: raft.ProtocolVersionMax, ID: []byte("old"), Addr: []byte("old")}
		return raft.AppendEntriesRequest{RPCHeader: header, Term: term, Entries: entries, LeaderCommitIndex: 2}
	}
	first := &raft.Log{Index: 1, Term: 1}

	resp, err := n.transport.inbox.append(request(1, first, &raft.Log{Index: 2, Term: 1}))
	if err != nil || !resp.Success || !n.Follows(n.Epoch()) {
		t.Fatalf("the first leader's entries: %+v, %v", resp, err)
	}

	resp, err = n.transport.inbox.append(request(2, first, &raft.Log{Index: 2, Term: 2}))
	if err != nil || resp.Success || n.Follows(n.Epoch()) {
		t.Errorf("a committed entry was replaced: %+v, %v", resp, err)
	}
}

// A new leader may have applied less than a follower's snapshot includes. Its repair must not delete that follower's log.
func TestRepairFromBeforeTheSnapshotIsIgnored(t *testing.T) {
	n := newNode(t)
	in := n.transport.inbox
	header := raft.RPCHeader{ProtocolVersion: raft.ProtocolVersionMax, ID: []byte("leader"), Addr: []byte("leader")}
	leader := timeline{epochs: []epoch{{first: 1, term: 1}}, last: 10}

	install := func(term, index uint64) {
		_, err := in.install(raft.InstallSnapshotRequest{
			RPCHeader:       header,
			SnapshotVersion: raft.SnapshotVersionMax,
			Term:            term,
			LastLogIndex:    index,
			LastLogTerm:     1,
			Configuration:   raft.EncodeConfiguration(raft.Configuration{}),
			Peers:           leader.encode(),
		}, testReceived{n.snapshots, nil})
		if err != nil {
			t.Fatal(err)
		}
	}

	install(1, 9)
	_, err := in.append(raft.AppendEntriesRequest{RPCHeader: header, Term: 1, PrevLogEntry: 9, PrevLogTerm: 1, Entries: []*raft.Log{{Index: 10, Term: 1}}})
	if err != nil {
		t.Fatal(err)
	}

	install(2, 5)
	if last, err := n.log.LastIndex(); last != 10 || err != nil {
		t.Errorf("the log ends at %d, want 10: %v", last, err)
	}
}

func FuzzTimeline(f *testing.F) {
	f.Add([]byte("\x00\x01\x03\x02\x01\x01\x00\x02\x02\xac\x02"), uint64(2))

	f.Fuzz(func(t *testing.T, encoded []byte, index uint64) {
		decoded := decodeTimeline(encoded)
		if again := decodeTimeline(decoded.encode()); !reflect.DeepEqual(again, decoded) {
			t.Errorf("got %+v, want %+v", again, decoded)
		}

		other := decoded.since(index).with(&raft.Log{Index: index, Term: index})
		if decoded.supersedes(other) && other.supersedes(decoded) {
			t.Errorf("%+v and %+v supersede each other", decoded, other)
		}
	})
}
