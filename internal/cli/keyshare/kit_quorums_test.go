package keyshare

import (
	"fmt"
	"slices"
	"testing"
)

func TestCandidateQuorums(t *testing.T) {
	for _, c := range []struct{ shares, threshold, want int }{
		{2, 3, 0}, {5, 1, 5}, {5, 2, 10}, {5, 3, 10}, {5, 5, 1}, {10, 3, 120}, {255, 100, 156 + maxGappedQuorums},
	} {
		var shares []string
		for i := range c.shares {
			shares = append(shares, fmt.Sprintf("%02x", i))
		}

		quorums := CandidateQuorums(shares, c.threshold)
		if len(quorums) != c.want {
			t.Fatalf("%+v: got %d", c, len(quorums))
		}
		if c.want > 0 && !slices.Equal(quorums[0], shares[c.shares-c.threshold:]) {
			t.Errorf("%+v: the first is %v", c, quorums[0])
		}

		seen := map[string]bool{}
		for _, q := range quorums {
			if seen[fmt.Sprint(q)] || len(slices.Compact(slices.Clone(q))) != c.threshold {
				t.Errorf("%+v: %v is repeated, or has the wrong size", c, q)
			}
			seen[fmt.Sprint(q)] = true
		}
	}
}
