package member

import "testing"

// A node that still receives the cluster's data is not offered leadership. The cluster would take no write until the
// node had everything.
func TestOnlyWhoIsNearMayLead(t *testing.T) {
	for _, c := range []struct {
		has, last uint64
		want      bool
	}{{0, 0, true}, {0, lagLimit, true}, {5000, 5000, true}, {5001, 5000, true}, {5000, 5000 + lagLimit, true}, {5000, 5001 + lagLimit, false}, {0, 100_000, false}} {
		if got := isCaughtUp(PeerState{LastIndex: c.has}, c.last); got != c.want {
			t.Errorf("a log that ends at %d of %d: %v, want %v", c.has, c.last, got, c.want)
		}
	}
}
