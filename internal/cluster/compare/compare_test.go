package compare

import (
	"testing"
	"time"

	"github.com/strongroom/strongroom/internal/storage/raftstore"
)

func TestWhenMarkersAreDue(t *testing.T) {
	for name, c := range map[string]struct {
		term, applied uint64
		age           time.Duration // of the last marker, at index 10 in term 1
		requested     bool
		want          bool
	}{
		"idle for a day":      {term: 1, applied: 10, age: 24 * time.Hour},
		"changed in a minute": {term: 1, applied: 11, age: time.Minute},
		"changed in an hour":  {term: 1, applied: 11, age: time.Hour, want: true},
		"elected":             {term: 2, applied: 10, want: true},
		"a member rejoined":   {term: 1, applied: 10, requested: true, want: true},
	} {
		l := leading{term: 1, markerIndex: 10, markedAt: time.Now().Add(-c.age)}
		if due := l.advance(c.term, c.applied, c.requested); due {
			t.Errorf("%s: a marker is due without a delay", name)
		}
		if due := l.advance(c.term, c.applied, c.requested); due != c.want {
			t.Errorf("%s: due is %v", name, due)
		}
	}
}

func TestPollingContinuesDuringADispute(t *testing.T) {
	var p polling
	servers, own, reports := round("ab<")
	p.record(own[0], reports, len(servers)-1)

	if p.isDue(own, raftstore.Verdict{}) {
		t.Error("a poll is due without a dispute")
	}
	if !p.isDue(own, raftstore.Verdict{SuspectSince: 7}) {
		t.Error("no poll is due during a dispute")
	}
}

// A member publishes its digest just before it stops hashing. The judge waits for that, so it needs another poll.
func TestPollingContinuesWhileAMemberHashes(t *testing.T) {
	var p polling
	servers, own, reports := round("ab")
	reports["n1"].Hashing = true

	p.record(own[0], reports, len(servers)-1)
	if p.done {
		t.Error("polling is done")
	}
}

func TestPollingStopsWhenNothingMoreWillArrive(t *testing.T) {
	for nodes, want := range map[string]bool{"aab": true, "a<!": true, "aa.": false, "aa-": false} {
		var p polling
		servers, own, reports := round(nodes)
		p.record(own[0], reports, len(servers)-1)
		if p.done != want {
			t.Errorf("%s: done is %v", nodes, p.done)
		}
	}
}
